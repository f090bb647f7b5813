import assert from 'node:assert/strict';
import type { Author, Event, WatchCreateRequest } from '@quorate/protocol';
import { allRights, type Rights } from '../auth/rights.ts';
import { ChangeSpan } from './change-span.ts';
import { type EventsNotice, NoticeQueue, type QueueHub } from './notice-queue.ts';
import { SharedEvents } from './shared-events.ts';
import type { WatchNotice, WatchRefusal } from './watch-notice.ts';
import { type EventRun, Watcher, type WatcherOutlet, watchedRange } from './watcher.ts';

/** The part of the hub that a stream uses. */
export type StreamHub = QueueHub & {
  /** The current revision. */
  readonly revision: number;
  /** Whether the limits allow another watcher whose range has `rangeBytes` bytes. */
  hasRoomFor(rangeBytes: number): boolean;
  end(watcher: Watcher): void;
  /** What a user may do now. Null if the user has to log in again. */
  rightsOf(author: Author | undefined): Rights | null;
  /** The stream has closed. */
  closed(stream: WatchStream): void;
};

/** The queue of a WatchStream. Unlike `WatchStream.take`, it lets the caller read a large revision page by page. */
export let queueOf: (stream: WatcherOutlet) => NoticeQueue;

/**
 * The watchers of one client, and the queue of notices for it. All notices go through the queue, so their order is
 * kept.
 *
 * The queue is bounded. While it is full, watchers with new events are held, and read those events from the store when
 * there is room again. The caller takes notices at the client's pace, and should accept requests only while the stream
 * has room.
 */
export class WatchStream implements WatcherOutlet {
  readonly #hub: StreamHub;
  readonly #queue: NoticeQueue;
  readonly #author: Author | undefined;
  readonly #watchers = new Map<bigint, Watcher>();
  #nextId = 0n;
  #isClosed = false;

  static {
    queueOf = (stream) => (stream as WatchStream).#queue;
  }

  /** `notify` is called when the queue is no longer empty. It must not call the stream. */
  constructor(hub: StreamHub, bufferMaxBytes: number, notify: () => void, author?: Author) {
    this.#hub = hub;
    this.#queue = new NoticeQueue(hub, bufferMaxBytes, notify);
    this.#author = author;
  }

  /** Whether there is room for more notices. An empty queue always has room. */
  get hasRoom(): boolean {
    return this.#queue.hasRoom;
  }

  /** Whether no notice waits, and no watcher waits for the next call of `take`. */
  get isEmpty(): boolean {
    return this.#queue.isEmpty;
  }

  /** The number of watchers. */
  get size(): number {
    return this.#watchers.size;
  }

  /** Takes the oldest notice from the queue, with all of its events; null if there is none. */
  take(): WatchNotice | null {
    for (;;) {
      const queued = this.#queue.take();
      if (queued?.type !== 'events') return queued;
      const notice = withEvents(queued);
      if (notice !== null) return notice;
      this.#queue.retry(queued);
    }
  }

  /** Creates or refuses a watcher, and adds a notice about that. */
  create(request: WatchCreateRequest): void {
    assert(!this.#isClosed, 'a closed stream takes no requests');
    const { revision } = this.#hub;
    const refusal = this.#reasonAgainst(request);
    if (refusal !== null) {
      this.#queue.push({ type: 'refused', reason: refusal, revision });
      return;
    }
    const id = request.watchId === 0n ? this.#unusedId() : request.watchId;
    const watcher = new Watcher(this, id, request);
    this.#watchers.set(id, watcher);
    this.#queue.bookmark &&= 0;
    this.#queue.push({ type: 'created', watcher, revision });
    this.#hub.begin(watcher, request.startRevision === 0 ? revision + 1 : request.startRevision);
  }

  /** Cancels a watcher and adds a notice. Does nothing if there is no such watcher. */
  cancel(id: bigint): void {
    const watcher = this.#watchers.get(id);
    if (watcher === undefined) return;
    this.#remove(watcher);
    this.#queue.push({ type: 'cancelled', watcher, revision: this.#hub.revision });
  }

  /**
   * For the hub: ends the watchers whose keys the user may no longer read, each with a notice. If the user has to log in
   * again, ends all of them with one notice.
   */
  permissionsChanged(): void {
    const rights = this.#hub.rightsOf(this.#author);
    if (rights === allRights) return;
    for (const watcher of this.#watchers.values()) {
      if (rights?.mayRead(watcher.range) === true) continue;
      this.#remove(watcher);
      if (rights !== null) this.#queue.push({ type: 'forbidden', watcher, revision: this.#hub.revision });
    }
    if (rights === null) this.#queue.push({ type: 'login-ended' });
  }

  /** Whether the user may watch these keys, as far as this member knows. */
  mayWatch(request: WatchCreateRequest): boolean {
    return this.#hub.rightsOf(this.#author)?.mayRead(watchedRange(request)) === true;
  }

  /** Adds a progress notice if all watchers are synced. Otherwise it does nothing, as in etcd. */
  requestProgress(): void {
    const { revision } = this.#hub;
    if (this.#watchers.size === 0) return;
    for (const watcher of this.#watchers.values()) {
      if (!hasSeen(watcher, revision)) return;
    }
    this.#queue.push({ type: 'progress', watcher: null, revision });
  }

  /** Adds progress notices for watchers that want them and had no events since the last call. */
  tellProgress(): void {
    const { revision } = this.#hub;
    for (const watcher of this.#watchers.values()) {
      if (watcher.wantsProgress && !watcher.hasRecentEvents && this.hasRoom && hasSeen(watcher, revision)) {
        this.#queue.push({ type: 'progress', watcher, revision });
      }
      watcher.hasRecentEvents = false;
    }
  }

  /**
   * Adds a bookmark if all watchers are synced and the last bookmark is out of date. After the first call, each
   * compaction adds a bookmark too. Returns whether the latest bookmark has the current revision.
   */
  tellBookmark(): boolean {
    const { revision } = this.#hub;
    this.#queue.bookmark ??= 0;
    if (this.#queue.bookmark === revision) return true;
    if (this.#watchers.size === 0 || !this.hasRoom) return false;
    for (const { state } of this.#watchers.values()) if (state.type !== 'synced') return false;
    this.#queue.bookmark = revision;
    this.#queue.push({ type: 'progress', watcher: null, revision, isBookmark: true });
    return true;
  }

  /** For the hub: reports progress, because the revision at which the client would resume a quiet watcher may be gone. */
  historyCompacted(): void {
    if (this.#queue.bookmark !== null && this.tellBookmark()) return;
    const { revision } = this.#hub;
    // Check for room only once. Otherwise the last of very many watchers would never get a notice.
    if (!this.hasRoom) return;
    for (const watcher of this.#watchers.values()) {
      if (watcher.wantsProgress && hasSeen(watcher, revision))
        this.#queue.push({ type: 'progress', watcher, revision });
    }
  }

  /** Ends all watchers and empties the queue. */
  close(): void {
    this.#isClosed = true;
    this.#hub.closed(this);
    for (const watcher of this.#watchers.values()) this.#hub.end(watcher);
    this.#watchers.clear();
    this.#queue.clear();
  }

  /** Adds a notice with events. This method and the next three implement `WatcherOutlet`. */
  tell(watcher: Watcher, events: readonly Event[], revision: number): void {
    assert(this.hasRoom && events.length > 0, 'a stream is told of events while it has room');
    const bytes = events.reduce((sum, { kv, prevKv }) => sum + bytesOf(kv) + bytesOf(prevKv), 0);
    this.#queue.tell(watcher, [new SharedEvents(events, bytes, this.#hub)], revision);
  }

  tellRuns(watcher: Watcher, runs: readonly EventRun[], revision: number): void {
    this.tell(
      watcher,
      runs.flatMap((run) => run.events(watcher.wantsPrevious)),
      revision,
    );
  }

  hold(watcher: Watcher, next: number): void {
    this.#queue.hold(watcher, next);
  }

  compacted(watcher: Watcher, compactedRevision: number): void {
    this.#remove(watcher);
    this.#queue.push({ type: 'compacted', watcher, compactedRevision });
  }

  #reasonAgainst(request: WatchCreateRequest): WatchRefusal | null {
    if (request.startRevision < 0) return 'negative-revision';
    const range = watchedRange(request);
    if (range.end !== null && range.start >= range.end) return 'empty-range';
    if (!this.mayWatch(request)) return 'forbidden';
    if (request.watchId !== 0n && this.#watchers.has(request.watchId)) return 'duplicate-id';
    return this.#hub.hasRoomFor(request.key.length + request.rangeEnd.length) ? null : 'too-many';
  }

  #unusedId(): bigint {
    while (this.#watchers.has(this.#nextId)) this.#nextId += 1n;
    const id = this.#nextId;
    this.#nextId += 1n;
    return id;
  }

  #remove(watcher: Watcher): void {
    this.#watchers.delete(watcher.id);
    this.#queue.remove(watcher);
    this.#hub.end(watcher);
  }
}

/** Reads the events of a notice that was taken. Null if they are lost. */
function withEvents({ watcher, source, revision }: EventsNotice): WatchNotice | null {
  if (!(source instanceof ChangeSpan)) return { type: 'events', watcher, events: source.events, revision };
  try {
    const lists = source.readAll();
    if (lists === null) return null;
    const runs = lists.map((list) => ({ events: () => list }));
    return { type: 'events', watcher, events: lists.flat(), runs, revision };
  } finally {
    source.release();
  }
}

function bytesOf(kv: Event['kv']): number {
  return kv === undefined ? 0 : kv.key.length + kv.value.length;
}

/** Whether a watcher has received all events up to the current revision, and has started. */
function hasSeen(watcher: Watcher, revision: number): boolean {
  return watcher.state.type === 'synced' && watcher.startRevision <= revision;
}
