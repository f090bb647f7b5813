import type { MemberId, MonotonicMs } from '@quorate/raft';
import { type IncomingSnapshot, type SnapshotOffer, StorageError } from '@quorate/storage';
import { PeerCallError, type PeerRequest, type ResponseTo } from '../peers/peer-call.ts';
import { sleep } from '../pause.ts';
import type { Clock } from '../ports.ts';
import { ReplicaError } from '../replica-error.ts';
import type { SnapshotOptions, TransferLimits } from '../options/snapshot-options.ts';
import type { SnapshotDriver } from './snapshot-driver.ts';
import { TransferProgress } from './transfer-progress.ts';

/** What a receiver needs of its member, which may not have a core yet. */
export type ReceiverDriver = Pick<SnapshotDriver, 'clock' | 'logger' | 'callPeer' | 'nameOf' | 'fail'> & {
  readonly options: { readonly snapshots: Pick<SnapshotOptions, 'directory' | 'transfer'> };
};

/** Takes the snapshots that a receiver fetches. */
export interface SnapshotDemand {
  /** Whether the member still needs a snapshot of this entry. */
  isNeeded(index: number): boolean;
  /** Takes a fully received snapshot: verifies it, and installs it if it is still needed. */
  receive(incoming: IncomingSnapshot): Promise<void>;
}

/**
 * A source that is short of disk space keeps starting new drafts. That looks like progress, so their number is limited.
 */
const draftsMax = 3;

type Fetch = { readonly from: MemberId; readonly abort: AbortController; readonly done: Promise<void> };

/**
 * Fetches snapshots from other members, one at a time. Received bytes stay on the disk. After a broken connection or a
 * restart, the next attempt resumes the transfer if it is offered the same file.
 */
export class SnapshotReceiver {
  readonly #driver: ReceiverDriver;
  readonly #demand: SnapshotDemand;
  #current: Fetch | null = null;
  #closed = false;

  constructor(driver: ReceiverDriver, demand: SnapshotDemand) {
    this.#driver = driver;
    this.#demand = demand;
  }

  /** Starts to fetch a snapshot of entry `index` or a later one, unless one is being fetched from this member already. */
  fetch(from: MemberId, index: number): void {
    const previous = this.#current;
    if (this.#closed || previous?.from === from) {
      return;
    }
    previous?.abort.abort();
    const abort = new AbortController();
    const done = (previous?.done ?? Promise.resolve())
      .then(async () => this.#run(from, index, abort.signal))
      .catch((error: unknown) => this.#driver.fail(error))
      .finally(() => {
        if (this.#current?.abort === abort) {
          this.#current = null;
        }
      });
    this.#current = { from, abort, done };
  }

  /** Resolves when nothing is being fetched. */
  async idle(): Promise<void> {
    await this.#current?.done;
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#current?.abort.abort();
    await this.#current?.done;
  }

  get #limits(): TransferLimits {
    return this.#driver.options.snapshots.transfer;
  }

  async #run(from: MemberId, index: number, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#driver;
    const limits = this.#limits;
    const name = this.#driver.nameOf(from);
    const progressTimeout = new ProgressTimeout(clock, limits.patienceMs);
    const drafts = new Set<number>();
    while (!signal.aborted && this.#demand.isNeeded(index)) {
      try {
        const offer = await this.#ask(from, { type: 'snapshot-open', index }, signal);
        if (offer.draft !== undefined) drafts.add(offer.draft);
        await this.#pull(from, offer, progressTimeout, signal);
        return;
      } catch (error) {
        if (signal.aborted || (error instanceof ReplicaError && error.code === 'stopped')) {
          return;
        }
        if (!(error instanceof PeerCallError || error instanceof StorageError)) {
          throw error;
        }
        if (error instanceof StorageError || progressTimeout.isOver || drafts.size >= draftsMax) {
          logger.warn({ err: error, from: name }, `got no snapshot from ${name}: ${error.message}`);
          return;
        }
        logger.debug({ err: error, from: name }, `a call for a snapshot failed: ${error.message}`);
        await sleep(clock, limits.retryMs, signal);
      }
    }
  }

  async #pull(
    from: MemberId,
    first: SnapshotOffer,
    progressTimeout: ProgressTimeout,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, logger, options } = this.#driver;
    let offer = first;
    const incoming = await options.snapshots.directory.receive(offer);
    try {
      const { index } = offer;
      const name = this.#driver.nameOf(from);
      const fields = { index, from: name };
      const progress = new TransferProgress(clock, offer, incoming.receivedBytes);
      logger.info(fields, `fetches the snapshot of entry ${index} from ${name}: ${progress.text()}`);
      for (;;) {
        for await (const bytes of this.#pieces(from, offer, incoming.receivedBytes, signal)) {
          await incoming.write(bytes);
          progressTimeout.renew();
          const report = progress.reached(incoming.receivedBytes, offer);
          if (report !== null) {
            logger.info(fields, `fetching the snapshot of entry ${index} from ${name}: ${report}`);
          }
        }
        if (offer.digest !== '') break;
        offer = await this.#awaitGrowth(from, offer, progressTimeout, signal);
        incoming.grow(offer);
      }
      progress.reached(incoming.receivedBytes, offer);
      logger.info(
        { ...fields, bytes: offer.sizeBytes },
        `has fetched the snapshot of entry ${index} from ${name}: ${progress.text()}`,
      );
      signal.throwIfAborted();
      await this.#demand.receive(incoming);
    } finally {
      await incoming.keep();
    }
  }

  /**
   * Polls a draft until it has grown or is complete. Rejects with a PeerCallError if the source has abandoned it, or if
   * the progress timeout passes.
   */
  async #awaitGrowth(
    from: MemberId,
    known: SnapshotOffer,
    progressTimeout: ProgressTimeout,
    signal: AbortSignal,
  ): Promise<SnapshotOffer> {
    while (!progressTimeout.isOver) {
      const offer = await this.#ask(from, { type: 'snapshot-open', index: known.index }, signal);
      if (offer.draft === undefined || offer.draft !== known.draft) break;
      if (offer.sizeBytes > known.sizeBytes || offer.digest !== '') return offer;
      await sleep(this.#driver.clock, this.#limits.retryMs / 4, signal);
    }
    const message = 'the snapshot is not being written any more';
    throw new PeerCallError('refused', message, { code: 'snapshot-gone', message });
  }

  /** Yields the missing chunks of the file in order, with several calls in flight. */
  async *#pieces(
    from: MemberId,
    { digest, draft, sizeBytes }: SnapshotOffer,
    start: number,
    signal: AbortSignal,
  ): AsyncIterable<Uint8Array> {
    const { chunkMaxBytes, windowChunks, callTimeoutMs } = this.#limits;
    const window: Promise<Uint8Array>[] = [];
    for (let next = start; next < sizeBytes || window.length > 0; ) {
      while (next < sizeBytes && window.length < windowChunks) {
        const length = Math.min(chunkMaxBytes, sizeBytes - next);
        // An answer queues behind those of the earlier calls. If a call timed out while its answer is queued, the
        // retry would queue behind that answer too, and a slow link would carry only answers that nobody waits for.
        const timeoutMs = callTimeoutMs * (window.length + 1);
        const piece = this.#readPiece(from, { digest, draft }, next, length, signal, timeoutMs);
        piece.catch(() => undefined); // If an earlier one fails nobody waits for it.
        window.push(piece);
        next += length;
      }
      const first = window.shift();
      if (first !== undefined) {
        yield await first;
      }
    }
  }

  async #readPiece(
    from: MemberId,
    file: Pick<SnapshotOffer, 'digest' | 'draft'>,
    offset: number,
    length: number,
    signal: AbortSignal,
    timeoutMs: number,
  ): Promise<Uint8Array> {
    const request = { type: 'snapshot-read', ...file, offset, maxBytes: length } as const;
    const { bytes } = await this.#ask(from, request, signal, timeoutMs);
    if (bytes.length !== length) {
      const message = `asked for ${length} bytes of the snapshot at ${offset}, and got ${bytes.length}`;
      throw new PeerCallError('refused', message, { code: 'short-read', message });
    }
    return bytes;
  }

  async #ask<Request extends PeerRequest>(
    from: MemberId,
    request: Request,
    signal: AbortSignal,
    timeoutMs: number = this.#limits.callTimeoutMs,
  ): Promise<ResponseTo<Request>> {
    const deadlineMs = this.#driver.clock.monotonicMs() + timeoutMs;
    return this.#driver.callPeer(from, request, { deadlineMs, signal });
  }
}

/** How long to try without any progress. */
class ProgressTimeout {
  readonly #clock: Clock;
  readonly #patienceMs: number;
  #sinceMs: MonotonicMs;

  constructor(clock: Clock, patienceMs: number) {
    this.#clock = clock;
    this.#patienceMs = patienceMs;
    this.#sinceMs = clock.monotonicMs();
  }

  get isOver(): boolean {
    return this.#clock.monotonicMs() - this.#sinceMs >= this.#patienceMs;
  }

  renew(): void {
    this.#sinceMs = this.#clock.monotonicMs();
  }
}
