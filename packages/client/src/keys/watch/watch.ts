import { WatchCreateRequest, WatchCreateRequest_FilterType as FilterType } from '@quorate/protocol';
import { recognizeAcrossCopies } from '@quorate/protocol/runtime';
import type { Bytes } from '../../bytes.ts';
import type { Caller } from '../../calls/caller.ts';
import { type KeyRange, toKeyRange, toWireRange } from '../key-range.ts';
import { noOptions } from '../../options/option-names.ts';
import { LinkedSignal } from '../../linked-signal.ts';
import { keyOf } from '../../diagnostics/error-subjects.ts';
import { QuorateError, withSubject } from '../../quorate-error.ts';
import { natural } from '../read-options.ts';
import type { WatchBatch, WatchEvent } from './watch-event.ts';
import type { WatchSource } from './watch-pool.ts';
import type { Watcher } from './watcher.ts';

export type WatchOptions = {
  /**
   * The first revision to watch. It may be in the past or in the future. Default: the revision that follows the store's
   * current revision when the watch is opened.
   */
  readonly startRevision?: number;
  /** Include the state before each change. Default false. */
  readonly previous?: boolean;
  /** Watch only puts or only deletions. Default: both. */
  readonly only?: 'puts' | 'deletions';
  /** Let the server report progress from time to time, as batches without events. Default false. */
  readonly progress?: boolean;
  /**
   * The watch fails if no member serves it for this many milliseconds, for example during an outage. Default: no limit.
   */
  readonly patienceMs?: number;
  /** Ends the watch with `cancelled` when aborted. */
  readonly signal?: AbortSignal | undefined;
};

/**
 * Delivers every change in a range of keys exactly once, in revision order.
 *
 * Iterate either over the watch, for single events, or over `batches()`, for all events of a revision together. The
 * watch ends when you leave the loop, call `close`, or close the client.
 *
 * Without `startRevision`, the watch starts when it is opened, and buffers events until the iteration begins. It sees
 * every write that its own client makes from then on. Once `ready` has resolved, the watch also sees every later write
 * of any other client. With `startRevision`, the watch starts only when the iteration begins or you access `ready`.
 *
 * If the connection breaks, or the member fails or loses its leader, the watch moves to another endpoint. There it
 * resumes after the last event. The watches of a client share a few streams. Backpressure is per watch: a watch pauses
 * while 4 MiB of its events are unread, so a slow consumer does not delay other watches.
 *
 * If the client's TLS settings work with none of the members, the watch fails instead of retrying. This applies only
 * until a member has served the watch for the first time.
 *
 * The watch fails with `compacted` if the next changes have been compacted. The error's `compactedRevision` is then the
 * oldest revision at which a new watch can start. A member that has not applied a compaction yet still delivers the
 * older changes. A connected watch keeps up with the store's revision even if its keys do not change, so being idle
 * does not make it fall behind a compaction.
 *
 * The watch fails with `cluster-restored` if the cluster id or history id has changed, or the revision has gone back.
 * In that case, read the keys again and start a new watch.
 */
export class Watch implements AsyncIterable<WatchEvent>, AsyncDisposable {
  static {
    recognizeAcrossCopies(Watch, 'Watch');
  }

  readonly #caller: Caller;
  readonly #watcher: Watcher;
  readonly #signal: AbortSignal | undefined;
  readonly #batches: AsyncGenerator<WatchBatch, void, undefined>;
  readonly #target: Bytes | KeyRange;
  readonly #pool: WatchSource;
  /**
   * This watch's own signal, which is aborted when `#signal` is aborted. The watch adds its listener to this signal
   * because many watches may share `#signal`. Adding many listeners to one signal is slow and triggers a leak warning.
   */
  #link: LinkedSignal | null = null;
  #ready: Promise<void> | null = null;
  #revision: number;
  #isEnded = false;
  #endsWithClient = false;

  /** `QuorateClient.watch` calls this constructor. */
  constructor(pool: WatchSource, target: Bytes | KeyRange, options: WatchOptions) {
    const { only, patienceMs = Number.POSITIVE_INFINITY } = options;
    const startRevision = natural('startRevision', options.startRevision);
    const request = WatchCreateRequest.create({
      ...toWireRange(toKeyRange(target)),
      startRevision,
      prevKv: options.previous ?? false,
      progressNotify: options.progress ?? false,
      filters: only ? [only === 'puts' ? FilterType.NODELETE : FilterType.NOPUT] : [],
      fragment: true,
    });
    if (patienceMs !== Number.POSITIVE_INFINITY) natural('patienceMs', patienceMs);
    this.#caller = pool.caller;
    this.#revision = Math.max(0, startRevision - 1);
    // Record which cluster the client is using now, and assume that `startRevision` is a revision of that cluster. If
    // the cluster is restored from a backup later, the watch notices the change and fails with `cluster-restored`.
    const { cluster, endpoints } = this.#caller.sender;
    const { clusterId, revision } = endpoints.lastSeen;
    const seen = {
      clusterId: this.#revision === 0 ? 0n : clusterId,
      generation: cluster.generation,
      revision: Math.min(revision, this.#revision),
    };
    this.#watcher = pool.watcherFor(request, patienceMs, seen);
    this.#signal = options.signal ?? undefined;
    this.#target = target;
    this.#pool = pool;
    this.#batches = this.#run();
    // A watch with a start revision can start lazily, when its loop begins, without missing events.
    if (startRevision !== 0) return;
    pool.start(this.#watcher);
    this.#followSignal();
  }

  /**
   * Resolves when a member serves the watch. The watch then sees every write that starts later, from any client and at
   * any member. Waits through outages, up to `patienceMs`. Rejects with the watch's error if the watch fails first, and
   * with `cancelled` if it is closed first.
   */
  get ready(): Promise<void> {
    if (this.#ready === null) {
      this.#followSignal();
      this.#ready = this.#watcher.ready().catch((error: unknown) => this.#fail(error));
      // Prevent an unhandled rejection. A program need not await `ready`, because the iteration throws the same error.
      this.#ready.catch(() => undefined);
    }
    return this.#ready;
  }

  /**
   * The revision that the watch has reached. All changes up to this revision have been delivered, or are in the current
   * batch. The initial value is `startRevision - 1`. Without `startRevision`, the value is 0 until the client knows at
   * which revision the watch starts.
   */
  get revision(): number {
    return Math.max(this.#revision, this.#watcher.firstRevision - 1);
  }

  /** Yields the events of each revision together. Batches without events report progress. */
  batches(): AsyncIterableIterator<WatchBatch> {
    noOptions.check('watch.batches', arguments[0], arguments[1]);
    return this.#batches;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<WatchEvent, void, undefined> {
    for await (const { events } of this.#batches) yield* events;
  }

  /** Requests a progress report, which `batches` yields as a batch without events. The request may be lost. */
  requestProgress(): void {
    this.#watcher.group?.requestProgress(this.#watcher);
  }

  /**
   * Makes the iteration end normally, instead of throwing `client-closed`, when the client is closed.
   *
   * If the client is already closed when you call this method, the iteration still throws `client-closed`. That error
   * stops a loop that opens a new watch whenever the previous watch ends. Without the error, such a loop would run
   * forever.
   */
  endWithClient(): this {
    this.#endsWithClient ||= !this.#caller.isClosed;
    return this;
  }

  /** Ends the watch and its iteration. */
  async close(): Promise<void> {
    this.#isEnded = true;
    this.#link?.[Symbol.dispose]();
    this.#watcher.close();
    await this.#batches.return();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #followSignal(): void {
    if (this.#signal === undefined || this.#link !== null || this.#isEnded) return;
    const [pool, watcher] = [this.#pool, this.#watcher];
    this.#link = new LinkedSignal(this.#signal);
    if (this.#link.signal.aborted) watcher.close();
    else this.#link.signal.addEventListener('abort', () => pool.closeSoon(watcher));
  }

  async *#run(): AsyncGenerator<WatchBatch, void, undefined> {
    const watcher = this.#watcher;
    this.#followSignal();
    try {
      while (this.#checkActive()) {
        const batches = await watcher.take();
        for (const batch of batches) {
          if (!this.#checkActive()) return;
          this.#revision = batch.revision;
          yield batch;
        }
      }
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#link?.[Symbol.dispose]();
      watcher.close();
    }
  }

  #fail(error: unknown): never {
    throw withSubject(error, { operation: 'watch', ...keyOf(this.#target) });
  }

  /**
   * Returns true while the watch is active, and false if it has ended without an error. Throws `cancelled` if the
   * signal is aborted. Throws `client-closed` if the client is closed, unless `endWithClient` applies.
   */
  #checkActive(): boolean {
    if (this.#isEnded) return false;
    if (this.#signal?.aborted === true) {
      throw new QuorateError('cancelled', 'the watch was cancelled', { cause: this.#signal.reason });
    }
    if (!this.#caller.isClosed) return true;
    if (this.#endsWithClient) return false;
    throw new QuorateError('client-closed', 'the client was closed during the watch');
  }
}
