import { kvService, RangeRequest, type ResponseHeader } from '@quorate/protocol';
import { QuorateError } from '../quorate-error.ts';
import type { WriteTicket } from '../sessions/write-ticket.ts';
import { covers, hashOf, isRange, type Span } from '../sessions/written-keys.ts';
import { PreparedCall, type TimeLimit } from './prepared-call.ts';
import { tryUntilDone } from './retries.ts';
import type { Sender } from './sender.ts';

/** A watch that starts with the next change, and that no member has created yet. */
export interface StartingWatch {
  readonly request: Span;
  /** Makes the watch start with the first change after the revision of a read. */
  startAfter(revision: number, clusterId: ResponseHeader['clusterId'], generation: number): void;
}

/** With more watches than this, a write reads the revision without comparing its keys. One read serves them all. */
const comparedMax = 32;

/**
 * Keeps a client's writes from overtaking the watches that the client opened earlier.
 *
 * A watch may go to a distant member, which applies a later write before it gets the request for the watch. So a write
 * to a key of such a watch first reads the revision, and the watch starts there. The read takes the same route as the
 * write, so a hung member that got the watch does not delay the write. Other writes do not wait.
 */
export class WatchStarts {
  readonly #sender: Sender;
  /** The watches with their numbers, in the order in which they were opened. */
  readonly #watches = new Map<StartingWatch, number>();
  #opened = 0;

  constructor(sender: Sender) {
    this.#sender = sender;
  }

  add(watch: StartingWatch): void {
    this.#watches.set(watch, (this.#opened += 1));
  }

  delete(watch: StartingWatch): void {
    this.#watches.delete(watch);
  }

  /**
   * Resolves when no watch that is open now can miss the write. Returns null if there is no need to wait. Without a
   * ticket the write may change any key. The write must have its slot, which the read uses. Rejects like a read in an
   * outage.
   */
  before(
    ticket: WriteTicket | null,
    limit: TimeLimit,
    signal: AbortSignal | undefined,
  ): Promise<void> | null {
    if (this.#watches.size === 0 || this.#find(ticket, this.#opened) === null) return null;
    return this.#fixStarts(ticket, limit, signal);
  }

  async #fixStarts(
    ticket: WriteTicket | null,
    limit: TimeLimit,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const last = this.#opened;
    for (let watch = this.#find(ticket, last); watch !== null; watch = this.#find(ticket, last)) {
      const header = await this.#readRevision(watch, limit, signal);
      this.#watches.delete(watch);
      if (header === undefined) continue;
      const start = [header.revision, header.clusterId, this.#sender.cluster.generation] as const;
      watch.startAfter(...start);
      for (const [other, number] of this.#watches) {
        // The revision may be older than a watch that was opened during the read.
        if (number > last) break;
        this.#watches.delete(other);
        other.startAfter(...start);
      }
    }
  }

  /**
   * Resolves to undefined if the cluster refuses the key. The cluster then refuses the watch too, which is no reason to
   * fail the write.
   */
  async #readRevision(
    watch: StartingWatch,
    limit: TimeLimit,
    signal: AbortSignal | undefined,
  ): Promise<ResponseHeader | undefined> {
    const request = RangeRequest.create({ key: watch.request.key, countOnly: true });
    const read = { method: kvService.methods.range, request, kind: 'read', to: 'leader' } as const;
    try {
      return (await tryUntilDone(this.#sender, new PreparedCall(read, limit, signal, Infinity))).header;
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      if (error.isOutage || error.code === 'cancelled' || error.code === 'client-closed') throw error;
      return undefined;
    }
  }

  /** The first watch up to number `last` that may concern the write. */
  #find(ticket: WriteTicket | null, last: number): StartingWatch | null {
    for (const [watch, number] of this.#watches) {
      if (number > last) return null;
      if (ticket === null || this.#watches.size > comparedMax || mayChange(ticket, watch.request))
        return watch;
    }
    return null;
  }
}

function mayChange({ links, ranges }: WriteTicket, watched: Span): boolean {
  // A ticket has no keys if the client does not order its writes.
  if (ranges !== null || links === null) return true;
  for (let link: typeof links | null = links; link !== null; link = link.sibling) {
    if (isRange(watched) ? covers(watched, link.key) : link.hash === hashOf(watched.key)) return true;
  }
  return false;
}
