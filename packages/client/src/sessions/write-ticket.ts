import type { AdmissionQueue } from '../waiting/admission-queue.ts';
import type { Wait } from '../waiting/wait.ts';
import type { WriteId } from './client-session.ts';
import { covers, coversRange, hashOf, type Span } from './written-keys.ts';

/** Where writes are sent. */
export type Destination = { readonly connection: { readonly isReady: boolean } };

/** The entry of a write in the queue of one key. */
export class KeyLink {
  readonly ticket: WriteTicket;
  readonly key: Uint8Array;
  readonly hash: number;
  /** The entry of the same write for another key. */
  readonly sibling: KeyLink | null;
  /** The next link in `WriteTicket.behind`. */
  nextBehind: KeyLink | null = null;
  earlier: KeyLink | null = null;
  later: KeyLink | null = null;
  nextInBucket: KeyLink | null = null;
  isQueued = false;
  /** Whether the queue already had a write when this link was appended. */
  wasBehind = false;

  constructor(ticket: WriteTicket, key: Uint8Array) {
    this.ticket = ticket;
    this.key = key;
    this.hash = hashOf(key);
    this.sibling = ticket.links;
  }
}

/**
 * The state of a write. Later writes to its keys may follow it unless it is `unsent`.
 *
 * - `unsent`: the write waits for earlier writes, a slot, a connection or its retry. A nilext write that has gone to
 *   the voters also counts as unsent, and so does a write whose attempt is bound to be refused.
 * - `batched`: the write is in the batch of puts that is sent at the end of this iteration of the event loop.
 * - `sent`: an attempt is in flight.
 *
 * The transitions are `unsent` to `batched` or `sent`, `batched` to `sent`, `sent` to `sent` by a hedged copy, and both
 * back to `unsent`. A ticket can end in any state.
 */
export type WriteState = 'unsent' | 'batched' | 'sent';

/**
 * The position of a write among the unfinished writes of its client. Only `WriteOrder` and its queues change it. For
 * why this is a class, see `PreparedCall`.
 */
export class WriteTicket {
  links: KeyLink | null = null;
  /**
   * The links that were queued behind another write. No other link ever gets an `earlier` link. `findBlocker` drops the
   * links that no longer have one.
   */
  behind: KeyLink | null = null;
  /** The hashes of the links, cached by `has`, which runs for each call of a reservation. */
  hashes: Set<number> | null = null;
  ranges: Span[] | null = null;
  /** The neighbours in the list of all tickets. */
  earlier: WriteTicket | null = null;
  later: WriteTicket | null = null;
  /**
   * The nearest earlier write that this write must not overtake, because a range of either contains a key of the other.
   */
  barrier: WriteTicket | null = null;
  /** Whether `barrier` only delays the search for such a write. */
  isPostponed = false;
  /** The writes that have this write as their barrier. */
  barred: Set<WriteTicket> | null = null;
  /**
   * An unfinished write that this write must follow: any one, if there are several. If null, the order imposes no
   * limit.
   */
  blocker: WriteTicket | null = null;
  /** Whether a write has ever been queued right behind this write, or barred by it. */
  wasFollowed = false;

  state: WriteState = 'unsent';
  /** The write's id, route, batch and iteration of the event loop when it was last batched or sent. */
  id: WriteId | null = null;
  route: Destination | null = null;
  batch: object | null = null;
  iteration = 0;
  /** Orders the latest attempts of all tickets. 0 before the first one. */
  attempt = 0;

  /** Counts the call and any reservations that use this ticket. The ticket ends when the count reaches 0. */
  users = 1;
  /** Whether the ticket's reservations make no further call, unless this call fails because its `lease` has ended. */
  isLastCall = true;
  lease = 0n;
  /** Whether the write must wait until all earlier writes have ended, because its reservation reads the keys first. */
  readsFirst = false;

  /** The queue in which the write waits or has waited. `releasedMs` is when its latest wait ended. */
  backlog: AdmissionQueue | null = null;
  wait: Wait | null = null;
  releasedMs = 0;
  /** When the `WriteWindow` admitted the write. */
  admittedMs = 0;

  /** Computes `blocker` after the barrier, or the predecessor of a link, has changed. */
  findBlocker(): WriteTicket | null {
    for (; this.behind !== null; this.behind = this.behind.nextBehind)
      if (this.behind.earlier !== null) return this.behind.earlier.ticket;
    return this.barrier;
  }

  /** Whether a range of this write contains a key of the other write, or the start of one of the other's ranges. */
  covers(other: WriteTicket): boolean {
    if (this.ranges === null) return false;
    for (const range of this.ranges) {
      // Keys are not copied. If the hash differs, the caller has reused the array, so assume an overlap.
      for (let link = other.links; link !== null; link = link.sibling)
        if (covers(range, link.key) || hashOf(link.key) !== link.hash) return true;
      if (other.ranges?.some(({ key }) => covers(range, key)) === true) return true;
    }
    return false;
  }

  /** Whether this write's ranges contain all keys of the other write. */
  contains(other: WriteTicket): boolean {
    const { ranges } = this;
    if (ranges === null) return false;
    for (let link = other.links; link !== null; link = link.sibling) {
      const { key, hash } = link;
      if (hashOf(key) !== hash || !ranges.some((range) => covers(range, key))) return false;
    }
    return (other.ranges ?? []).every((each) => ranges.some((range) => coversRange(range, each)));
  }

  /** Whether the ticket was created for this key. */
  has(key: Uint8Array): boolean {
    const hash = hashOf(key);
    if (this.links?.hash === hash) return true;
    if (this.links !== null && (this.hashes ??= hashesOf(this.links)).has(hash)) return true;
    return this.ranges?.some((range) => covers(range, key)) === true;
  }
}

function hashesOf(links: KeyLink): Set<number> {
  const hashes = new Set<number>();
  for (let link: KeyLink | null = links; link !== null; link = link.sibling) hashes.add(link.hash);
  return hashes;
}
