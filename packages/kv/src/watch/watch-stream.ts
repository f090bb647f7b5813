import assert from 'node:assert/strict';
import type { Author, Event, WatchCreateRequest } from '@quorate/protocol';
import { allRights, type Rights } from '../auth/rights.ts';
import { sizeOf, type WatchNotice, type WatchRefusal } from './watch-notice.ts';
import { type EventRun, Watcher, type WatcherOutlet, watchedRange } from './watcher.ts';

/** The most taken notices that remain at the start of the queue before the others are moved. */
const takenMax = 64;

/** The part of the hub that a stream uses. */
export type StreamHub = {
  /** The current revision. */
  readonly revision: number;
  /** Whether there may be another watcher, with a range of so many bytes. */
  hasRoomFor(rangeBytes: number): boolean;
  /** Whether all streams together may hold more notices. */
  readonly hasBufferRoom: boolean;
  /** Counts bytes in the queues, which are negative if notices were taken. */
  buffered(bytes: number): void;
  /** Starts or continues a watcher, which receives the events from `next` on. */
  begin(watcher: Watcher, next: number): void;
  /** Ends a watcher. */
  end(watcher: Watcher): void;
  /** What a user may do now. Null if the user has to log in again. */
  rightsOf(author: Author | undefined): Rights | null;
  /** The stream has closed. */
  closed(stream: WatchStream): void;
};

/**
 * The watchers of one client, and the queue of notices for it. All notices go through the queue, so their order is
 * kept.
 *
 * The queue is bounded. While it is full, watchers with new events are held, and read them from the store when there is
 * room again. The caller takes notices at the client's pace, and should accept requests only while the stream has room.
 */
export class WatchStream implements WatcherOutlet {
  readonly #hub: StreamHub;
  readonly #bufferMaxBytes: number;
  readonly #notify: () => void;
  readonly #author: Author | undefined;
  readonly #watchers = new Map<bigint, Watcher>();
  /** The watchers that wait for room. */
  readonly #held = new Set<Watcher>();
  #queue: WatchNotice[] = [];
  /** The index in the queue of the first notice that was not taken. */
  #taken = 0;
  #queuedBytes = 0;
  #nextId = 0n;
  #isClosed = false;
  /** The revision of the last bookmark; 0 if a watcher has had none. Null if the client takes no bookmarks. */
  #bookmark: number | null = null;

  /** `notify` is called when the queue is no longer empty. It must not call the stream. */
  constructor(hub: StreamHub, bufferMaxBytes: number, notify: () => void, author?: Author) {
    this.#hub = hub;
    this.#bufferMaxBytes = bufferMaxBytes;
    this.#notify = notify;
    this.#author = author;
  }

  /** Whether there is room for more notices. An empty queue always has room. */
  get hasRoom(): boolean {
    return this.isEmpty || (this.#queuedBytes < this.#bufferMaxBytes && this.#hub.hasBufferRoom);
  }

  /** Whether no notice waits. */
  get isEmpty(): boolean {
    return this.#queue.length === 0;
  }

  /** The number of watchers. */
  get size(): number {
    return this.#watchers.size;
  }

  /** Takes the oldest notice from the queue; null if there is none. */
  take(): WatchNotice | null {
    const notice = this.#queue[this.#taken];
    if (notice === undefined) return null;
    this.#taken += 1;
    this.#account(-sizeOf(notice));
    if (this.#taken === this.#queue.length || this.#taken >= takenMax) {
      this.#queue = this.#queue.slice(this.#taken);
      this.#taken = 0;
    }
    // Wait until the queue is half empty, so that each read for a held watcher is worth its cost.
    if (this.#held.size > 0 && this.#queuedBytes <= this.#bufferMaxBytes / 2) this.#release();
    return notice;
  }

  /** Creates or refuses a watcher, and adds a notice about that. */
  create(request: WatchCreateRequest): void {
    assert(!this.#isClosed, 'a closed stream takes no requests');
    const { revision } = this.#hub;
    const refusal = this.#reasonAgainst(request);
    if (refusal !== null) {
      this.#push({ type: 'refused', reason: refusal, revision });
      return;
    }
    const id = request.watchId === 0n ? this.#unusedId() : request.watchId;
    const watcher = new Watcher(this, id, request);
    this.#watchers.set(id, watcher);
    this.#bookmark &&= 0;
    this.#push({ type: 'created', watcher, revision });
    this.#hub.begin(watcher, request.startRevision === 0 ? revision + 1 : request.startRevision);
  }

  /** Cancels a watcher and adds a notice. Does nothing if there is no such watcher. */
  cancel(id: bigint): void {
    const watcher = this.#watchers.get(id);
    if (watcher === undefined) return;
    this.#remove(watcher);
    this.#push({ type: 'cancelled', watcher, revision: this.#hub.revision });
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
      if (rights !== null) this.#push({ type: 'forbidden', watcher, revision: this.#hub.revision });
    }
    if (rights === null) this.#push({ type: 'login-ended' });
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
    this.#push({ type: 'progress', watcher: null, revision });
  }

  /** Adds progress notices for watchers that want them and had no events since the last call. */
  tellProgress(): void {
    const { revision } = this.#hub;
    for (const watcher of this.#watchers.values()) {
      if (watcher.wantsProgress && !watcher.hasRecentEvents && this.hasRoom && hasSeen(watcher, revision)) {
        this.#push({ type: 'progress', watcher, revision });
      }
      watcher.hasRecentEvents = false;
    }
  }

  /**
   * Adds a bookmark if all watchers are synced and the last one is out of date. From the first call on, each compaction
   * does so, too. Returns whether the latest bookmark has the current revision.
   */
  tellBookmark(): boolean {
    const { revision } = this.#hub;
    this.#bookmark ??= 0;
    if (this.#bookmark === revision) return true;
    if (this.#watchers.size === 0 || !this.hasRoom) return false;
    for (const { state } of this.#watchers.values()) if (state.type !== 'synced') return false;
    this.#bookmark = revision;
    this.#push({ type: 'progress', watcher: null, revision, isBookmark: true });
    return true;
  }

  /** For the hub: reports progress, because the revision at which the client would resume a quiet watcher may be gone. */
  historyCompacted(): void {
    if (this.#bookmark !== null && this.tellBookmark()) return;
    const { revision } = this.#hub;
    // Ask once, or the last of very many watchers would never get their turn.
    if (!this.hasRoom) return;
    for (const watcher of this.#watchers.values()) {
      if (watcher.wantsProgress && hasSeen(watcher, revision))
        this.#push({ type: 'progress', watcher, revision });
    }
  }

  /** Ends all watchers and empties the queue. */
  close(): void {
    this.#isClosed = true;
    this.#hub.closed(this);
    for (const watcher of this.#watchers.values()) this.#hub.end(watcher);
    this.#watchers.clear();
    this.#held.clear();
    this.#queue = [];
    this.#taken = 0;
    this.#account(-this.#queuedBytes);
  }

  /** For the hub, like the next three methods. */
  tell(watcher: Watcher, events: readonly Event[], revision: number): void {
    assert(this.hasRoom && events.length > 0, 'a stream is told of events while it has room');
    watcher.hasRecentEvents = true;
    this.#push({ type: 'events', watcher, events, revision });
  }

  tellRuns(watcher: Watcher, runs: readonly EventRun[], revision: number): void {
    watcher.hasRecentEvents = true;
    this.#push({
      type: 'events',
      watcher,
      runs,
      revision,
      get events(): readonly Event[] {
        return runs.flatMap((run) => run.events(watcher.wantsPrevious));
      },
    });
  }

  hold(watcher: Watcher, next: number): void {
    watcher.state = { type: 'held', next };
    this.#held.add(watcher);
  }

  compacted(watcher: Watcher, compactedRevision: number): void {
    this.#remove(watcher);
    this.#push({ type: 'compacted', watcher, compactedRevision });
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
    this.#held.delete(watcher);
    this.#hub.end(watcher);
  }

  #release(): void {
    const released = [...this.#held];
    this.#held.clear();
    for (const watcher of released) {
      assert(watcher.state.type === 'held', 'only held watchers wait for room');
      this.#hub.begin(watcher, watcher.state.next);
    }
  }

  #account(bytes: number): void {
    this.#queuedBytes += bytes;
    this.#hub.buffered(bytes);
  }

  #push(notice: WatchNotice): void {
    const wasEmpty = this.#queue.length === 0;
    this.#queue.push(notice);
    this.#account(sizeOf(notice));
    if (wasEmpty) this.#notify();
  }
}

/** Whether a watcher has received all events up to the current revision, and has started. */
function hasSeen(watcher: Watcher, revision: number): boolean {
  return watcher.state.type === 'synced' && watcher.startRevision <= revision;
}
