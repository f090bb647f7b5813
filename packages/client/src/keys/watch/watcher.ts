import { type Event, type WatchCreateRequest, WatchRequest } from '@quorate/protocol/internal';
import { QuorateError } from '../../quorate-error.ts';
import { toBatches, type WatchBatch } from './watch-event.ts';

/** A watcher leaves its stream when this much waits for its consumer, and returns when a quarter of it is left. */
const queueMaxBytes = 4 * 1024 * 1024;
/** What a watcher may queue before its loop, however much forgotten ones hold. */
const queueMinBytes = 4 * 1024;
/** The approximate memory for a response, and for each of its events, without keys and values. */
const overheadBytes = 384;

/** A revision that a cluster has had. Both are 0 if nothing is known. */
export type ClusterRevision = { clusterId: bigint; generation: number; revision: number };

/** Has all watchers of a client. */
export interface WatcherOwner {
  /** Whether the watchers that nobody waits for may queue more events. */
  readonly hasRoomForUnattended: boolean;
  /** Puts a watcher into a group, but not into `except`. */
  assign(watcher: Watcher, except?: WatcherGroup): void;
  /** The watcher's start is known, or no longer matters. */
  started(watcher: Watcher): void;
  /** Notes whether the client keeps a watcher that nobody waits for. */
  setUnattended(watcher: Watcher, isUnattended: boolean): void;
  /** Counts the bytes that a watcher's queue has gained, or lost if they are negative. */
  queued(watcher: Watcher, bytes: number): void;
}

/** Watchers that share a stream. */
export interface WatcherGroup {
  remove(watcher: Watcher): void;
  requestProgress(watcher: Watcher): void;
  /** Notes the watcher's `isAttended`. */
  attendanceChanged(watcher: Watcher): void;
}

/** The batches of one response, and the revision at which to receive them again. */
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
  /** Null before the start, while the queue is too full, while it is suspended because nobody waits for it, and after the end. */
  group: WatcherGroup | null = null;
  /** The next revision to receive. 0 means that it is not known yet, because the watch starts with the next change. */
  next: number;
  /** The revision at which the watch starts, or 0 likewise. */
  firstRevision: number;
  /** The timeline to which `next` belongs. */
  readonly seen: ClusterRevision;
  /** Since when it waits for a member. Null while one serves it. */
  unservedSinceMs: number | null = null;
  wasServed = false;
  /** Set by bookmarks, which only Quorate sends. etcd may keep its id in a restore, so an old key proves nothing there. */
  isAtQuorate = false;
  /** Whether a member has refused its token since it was last served, and how many logins that has caused. */
  needsNewToken = false;
  logins = 0;
  readonly #owner: WatcherOwner;
  /** Earlier events are duplicates. Progress does not raise it, because etcd 3.4 may report that ahead of the events. */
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

  /** Whether the consumer waits, so that the next response does not enter the queue. */
  get isAwaited(): boolean {
    return this.#consumer !== null;
  }

  /** Whether somebody iterates over the watch, or waits until it is ready. Only then it keeps the process alive. */
  get isAttended(): boolean {
    return this.#hasConsumer || this.#readiness !== null;
  }

  /** Asks a member for the watcher, unless that has happened. */
  open(): void {
    if (this.group === null && !this.#isEnded && !this.wasServed) this.#owner.assign(this);
  }

  /** Resolves when a member has created the watcher. Rejects if it ends before. Call it once. */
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

  /** Fixes the start, unless a member has created the watcher meanwhile. */
  startAfter(revision: number, clusterId: bigint, generation: number): void {
    if (this.next !== 0) return;
    this.next = revision + 1;
    this.firstRevision = this.next;
    Object.assign(this.seen, { clusterId, generation, revision });
  }

  /** The first revision that may have events for it. 0 while no member has confirmed that its start is in the history. */
  get firstUnseen(): number {
    const first = Math.max(this.next, this.#advancedTo + 1);
    return this.#wasUpToDate || first > this.firstRevision ? first : 0;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /**
   * Starts or continues the watcher, and returns the batches of the next response. Resolves to none if the watcher ends
   * meanwhile. After the last batches it throws the reason of the end, if there is one.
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

  /** A member has created the watcher at this revision. */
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

  /** Takes all events of a response, which had so many bytes. Without events it reports progress up to `revision`. */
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
      // A loop would fetch these events again.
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
   * Takes progress that the consumer has not asked for. The watcher would resume at `revision`, not after it, because a
   * member answers no request for progress while a watcher starts in the future.
   */
  advance(revision: number): void {
    this.next = Math.max(this.next, revision);
    this.#advancedTo = revision;
  }

  /** Empties the queue and leaves the stream. The watcher receives the same again when its consumer returns. */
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
   * Ends the watcher. The consumer gets what is queued, and then the error. One that was never served, and that nobody waits for,
   * is tried again when somebody does, because the program may first grant itself the permission.
   */
  fail(error: QuorateError): void {
    if (this.#isEnded) return;
    if (!this.wasServed && !this.isAttended) {
      // No write need wait for a watch that the cluster refuses.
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
