import { type Event, type WatchCreateRequest, WatchRequest } from '@quorate/protocol';
import { QuorateError } from '../../quorate-error.ts';
import { toBatches, type WatchBatch } from './watch-event.ts';

/**
 * A watcher leaves its stream when its queue reaches this size, and rejoins when the queue has drained to a quarter.
 */
const queueMaxBytes = 4 * 1024 * 1024;
/** The bytes that a watcher may always queue before its loop begins, however much other unattended watchers hold. */
const queueMinBytes = 4 * 1024;
/** The approximate memory for a response, and for each of its events, without keys and values. */
const overheadBytes = 384;

/** A revision of a cluster, with the `ClusterGuard` generation. `clusterId` and `revision` are 0 if unknown. */
export type ClusterRevision = { clusterId: bigint; generation: number; revision: number };

/** Owns all watchers of a client. */
export interface WatcherOwner {
  /** Whether the watchers that nobody waits for may queue more events. */
  readonly hasRoomForUnattended: boolean;
  /** Puts a watcher into a group, but not into `except`. */
  assign(watcher: Watcher, except?: WatcherGroup): void;
  /** Called when the watcher's start revision is known, or no longer matters. */
  started(watcher: Watcher): void;
  /** Adds a watcher to, or removes it from, those that the client keeps although nobody waits for them. */
  setUnattended(watcher: Watcher, isUnattended: boolean): void;
  /** Counts the bytes that a watcher's queue has gained, or lost if they are negative. */
  queued(watcher: Watcher, bytes: number): void;
}

/** Watchers that share a stream. */
export interface WatcherGroup {
  remove(watcher: Watcher): void;
  requestProgress(watcher: Watcher): void;
  /** Called when the watcher's `isAttended` may have changed. */
  attendanceChanged(watcher: Watcher): void;
}

/** The batches of one response. `from` is the revision at which to resume if they are dropped from the queue. */
type Queued = { readonly batches: readonly WatchBatch[]; readonly bytes: number; readonly from: number };

/**
 * The position of one watch, and the queue between its stream and its consumer.
 *
 * A stream never waits for a consumer, because other watchers share it. A watcher whose queue is full leaves the stream,
 * and later continues at `next`.
 */
export class Watcher {
  readonly request: WatchCreateRequest;
  readonly patienceMs: number;
  /**
   * Null before the start, while the queue is too full, while an unattended watcher is suspended, and after the end.
   */
  group: WatcherGroup | null = null;
  /** The next revision to receive. 0 means that it is not known yet, because the watch starts with the next change. */
  next: number;
  /** The revision at which the watch starts, or 0 if that is not known yet. */
  firstRevision: number;
  /** The timeline to which `next` belongs. */
  readonly seen: ClusterRevision;
  /** When the watcher began to wait for a member. Null while a member serves it. */
  unservedSinceMs: number | null = null;
  wasServed = false;
  /**
   * Whether the server is Quorate, as its bookmarks show. `findSafeStart` is safe only there: etcd may keep its cluster
   * id in a restore, so an unchanged key proves nothing.
   */
  isAtQuorate = false;
  /** Whether a member has refused the token since the watcher was last served, and how many logins that has caused. */
  needsNewToken = false;
  logins = 0;
  readonly #owner: WatcherOwner;
  /**
   * Events before this revision are duplicates. A progress report does not raise it, because etcd 3.4 may send the
   * report ahead of the events.
   */
  #eventsFrom = 0;
  /** The last revision that `advance` was given. */
  #advancedTo = 0;
  #wasUpToDate = false;
  #queue: Queued[] = [];
  #queuedBytes = 0;
  #consumer: ((batches: readonly WatchBatch[]) => void) | null = null;
  #failure: QuorateError | null = null;
  #isEnded = false;
  #hasConsumer = false;
  /** Whether the program has neither begun a loop nor asked for `ready`. */
  #mayBeForgotten = true;
  #readiness: { readonly resolve: () => void; readonly reject: (error: QuorateError) => void } | null = null;

  constructor(owner: WatcherOwner, request: WatchCreateRequest, patienceMs: number, seen: ClusterRevision) {
    this.#owner = owner;
    this.request = request;
    this.patienceMs = patienceMs;
    this.next = request.startRevision;
    this.firstRevision = request.startRevision;
    this.seen = seen;
  }

  /** Whether the consumer is waiting, so that the next response bypasses the queue. */
  get isAwaited(): boolean {
    return this.#consumer !== null;
  }

  /** Whether the program iterates over the watch or awaits `ready`. Only then does the watch keep the process alive. */
  get isAttended(): boolean {
    return this.#hasConsumer || this.#readiness !== null;
  }

  /** Requests the watcher from a member, unless it has been requested already or has ended. */
  open(): void {
    if (this.group === null && !this.#isEnded && !this.wasServed) this.#owner.assign(this);
  }

  /** Resolves when a member has created the watcher. Rejects if the watcher ends first. Call this method only once. */
  ready(): Promise<void> {
    this.#mayBeForgotten = false;
    if (this.wasServed) return Promise.resolve();
    if (this.#isEnded) return Promise.reject(this.#failure ?? closedEarly());
    return new Promise((resolve, reject) => {
      this.#readiness = { resolve, reject };
      this.#noteAttendance();
      this.open();
    });
  }

  /** Makes the watch start after `revision`, unless its start revision is already known. */
  startAfter(revision: number, clusterId: bigint, generation: number): void {
    if (this.next !== 0) return;
    this.next = revision + 1;
    this.firstRevision = this.next;
    Object.assign(this.seen, { clusterId, generation, revision });
  }

  /**
   * The first revision whose events the watcher may not have received. 0 until a member has confirmed that the start
   * revision is in its history.
   */
  get firstUnseen(): number {
    const first = Math.max(this.next, this.#advancedTo + 1);
    return this.#wasUpToDate || first > this.firstRevision ? first : 0;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /**
   * Starts or resumes the watcher, and returns the batches of the next response. Resolves to an empty list if the
   * watcher ends meanwhile. If the watcher has failed, throws its error once the queue is empty.
   */
  take(): readonly WatchBatch[] | Promise<readonly WatchBatch[]> {
    if (!this.#hasConsumer) {
      this.#hasConsumer = true;
      this.#mayBeForgotten = false;
      this.#noteAttendance();
    }
    const first = this.#queue.shift();
    if (first !== undefined) this.#count(-first.bytes);
    if (this.group === null && !this.#isEnded && this.#queuedBytes <= queueMaxBytes / 4)
      this.#owner.assign(this);
    if (first !== undefined) return first.batches;
    if (this.#failure !== null) throw this.#failure;
    return new Promise((resolve) => {
      this.#consumer = resolve;
    });
  }

  /** The request that creates the watcher at `next`. It always asks for progress, to stay ahead of compactions. */
  createRequest(watchId: bigint): Uint8Array {
    const createRequest = { ...this.request, progressNotify: true, watchId, startRevision: this.next };
    return WatchRequest.encode({ requestUnion: { $case: 'createRequest', createRequest } }).finish();
  }

  /** Called when a member has created the watcher. `revision` is that member's current revision. */
  created(revision: number): void {
    this.unservedSinceMs = null;
    this.wasServed = true;
    this.needsNewToken = false;
    this.logins = 0;
    this.next ||= revision + 1;
    this.firstRevision ||= this.next;
    this.#wasUpToDate ||= this.next === revision + 1;
    this.#eventsFrom = this.next;
    this.#owner.started(this);
    this.#readiness?.resolve();
    this.#readiness = null;
    if (this.#hasConsumer) return;
    this.group?.attendanceChanged(this);
    this.#owner.setUnattended(this, true);
  }

  /** Receives all events of a response of size `bytes`. A response without events reports progress up to `revision`. */
  receive(events: readonly Event[], revision: number, bytes: number): void {
    // Ignore progress before the start of the watch: a member that lags behind may report it, and so does etcd before
    // 3.6 if the start is in the future.
    if (events.length === 0 && revision < this.next - 1) return;
    const batches =
      events.length === 0
        ? [{ revision, events: [] }]
        : toBatches(events).filter((batch) => batch.revision >= this.#eventsFrom);
    const last = batches.at(-1);
    if (last === undefined) return;
    const from = Math.min(this.next, (batches[0] ?? last).revision);
    const queued = { batches, from, bytes: bytes + (events.length + 1) * overheadBytes };
    if (
      this.#mayBeForgotten &&
      this.#queuedBytes + queued.bytes > queueMinBytes &&
      !this.#owner.hasRoomForUnattended
    ) {
      // Drop the events and leave the stream. If a loop begins later, it fetches them again.
      this.next = from;
      this.#advancedTo = 0;
      return this.group?.remove(this);
    }
    this.next = last.revision + 1;
    if (events.length > 0) this.#eventsFrom = this.next;
    if (this.#wake(batches)) return;
    this.#queue.push(queued);
    this.#count(queued.bytes);
    if (this.#queuedBytes >= queueMaxBytes) this.group?.remove(this);
  }

  /**
   * Records progress that the consumer has not asked for. The watcher resumes at `revision` rather than after it,
   * because a member answers no progress request while a watcher starts in the future.
   */
  advance(revision: number): void {
    this.next = Math.max(this.next, revision);
    this.#advancedTo = revision;
  }

  /** Empties the queue and leaves the stream. The dropped events are fetched again when the consumer asks for more. */
  rewind(): void {
    this.group?.remove(this);
    this.next = this.#queue[0]?.from ?? this.next;
    this.#advancedTo = 0;
    this.#queue = [];
    this.#count(-this.#queuedBytes);
  }

  /** Leaves the stream until somebody waits for the watcher. */
  setAside(): void {
    this.group?.remove(this);
    this.logins = 0;
    this.#owner.setUnattended(this, true);
  }

  /**
   * Ends the watcher. The consumer receives the queued events, and then the error.
   *
   * An unattended watcher that was never served is only suspended, and is retried when the program waits for it. The
   * program may have granted itself a missing permission by then.
   */
  fail(error: QuorateError): void {
    if (this.#isEnded) return;
    if (!this.wasServed && !this.isAttended) {
      // The client's writes need not wait for the start of a watch that the cluster refuses.
      if (!error.isOutage) this.#owner.started(this);
      return this.setAside();
    }
    this.#isEnded = true;
    this.#failure = error;
    this.group?.remove(this);
    this.#end();
  }

  /** Ends the watcher, and drops what is queued. */
  close(): void {
    this.#isEnded = true;
    this.rewind();
    this.#end();
  }

  #end(): void {
    this.#owner.started(this);
    this.#owner.setUnattended(this, false);
    this.#readiness?.reject(this.#failure ?? closedEarly());
    this.#readiness = null;
    this.#wake([]);
  }

  #noteAttendance(): void {
    this.#owner.setUnattended(this, false);
    this.group?.attendanceChanged(this);
  }

  #wake(batches: readonly WatchBatch[]): boolean {
    const consumer = this.#consumer;
    this.#consumer = null;
    consumer?.(batches);
    return consumer !== null;
  }

  #count(bytes: number): void {
    this.#queuedBytes += bytes;
    this.#owner.queued(this, bytes);
  }
}

function closedEarly(): QuorateError {
  return new QuorateError('cancelled', 'the watch was closed or cancelled before it was ready');
}
