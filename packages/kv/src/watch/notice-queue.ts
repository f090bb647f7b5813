import assert from 'node:assert/strict';
import { ChangeSpan } from './change-span.ts';
import type { BufferAccount, SharedEvents } from './shared-events.ts';
import type { WatchNotice } from './watch-notice.ts';
import type { Watcher } from './watcher.ts';

/** While notices remain, the array is compacted only after at least this many were taken from its start. */
const takenMax = 64;
/** The approximate memory for a notice without its events. */
const noticeBytes = 128;

/** Events of whole revisions. With them, the watcher has received all events up to `revision`. */
export type EventsNotice<Source = SharedEvents | ChangeSpan> = {
  readonly type: 'events';
  readonly watcher: Watcher;
  readonly source: Source;
  readonly revision: number;
};

/** A WatchNotice whose events may not have been read yet. */
export type QueuedNotice = EventsNotice | Exclude<WatchNotice, { readonly type: 'events' }>;

/** The part of the hub that a queue uses. */
export type QueueHub = BufferAccount & {
  /** Whether all queues together may hold more notices. */
  readonly hasBufferRoom: boolean;
  /** Starts or continues a watcher, which receives the events from `next` on. */
  begin(watcher: Watcher, next: number): void;
  /** Stops giving events to a watcher that has not ended. */
  withdraw(watcher: Watcher): void;
};

/** A logical clock that orders the queues by how long their clients have been idle. */
let lastStamp = 0;

/**
 * The notices that wait for one client, in their order, and the watchers that wait for room.
 *
 * The queue is bounded. While it is full, watchers with new events are held, and read those events from the store when
 * there is room again. When memory is short, the hub rewinds the queue: the queued events are dropped, and each watcher
 * is held at its first dropped revision.
 */
export class NoticeQueue {
  /**
   * The revision of the last bookmark; 0 if some watcher has not had a bookmark yet. Null if the client takes no
   * bookmarks.
   */
  bookmark: number | null = null;
  readonly #hub: QueueHub;
  readonly #maxBytes: number;
  readonly #notify: () => void;
  readonly #held = new Set<Watcher>();
  #notices: QueuedNotice[] = [];
  /** The index of the first notice that was not taken. */
  #taken = 0;
  /** The size of the queued notices. Events that are shared with other queues count in full. */
  #bytes = 0;
  #stamp = 0;
  /** The client has taken nothing since the queue was rewound. */
  #isRewound = false;

  /** `notify` is called when the queue is no longer empty. It must not call the queue. */
  constructor(hub: QueueHub, maxBytes: number, notify: () => void) {
    this.#hub = hub;
    this.#maxBytes = maxBytes;
    this.#notify = notify;
  }

  /** Whether there is room for more notices. An empty queue always has room. */
  get hasRoom(): boolean {
    return this.isEmpty || (!this.#isRewound && this.#bytes < this.#maxBytes && this.#hub.hasBufferRoom);
  }

  /** Whether `take` has nothing to do. A rewound queue is not empty, because only `take` resumes its watchers. */
  get isEmpty(): boolean {
    return this.#notices.length === 0 && !this.#isRewound;
  }

  /** A logical time: the lower it is, the longer the first notice has waited. Null if no notice waits. */
  get waitingSince(): number | null {
    return this.#notices.length === 0 ? null : this.#stamp;
  }

  /** Takes the oldest notice; null if there is none. If its source is a span, the caller must release that. */
  take(): QueuedNotice | null {
    const notice = this.#notices[this.#taken] ?? null;
    this.#isRewound = false;
    if (notice !== null) {
      this.#taken += 1;
      this.#stamp = lastStamp += 1;
      if (notice.type === 'events' && notice.source instanceof ChangeSpan) notice.source.retain();
      this.#forget(notice);
      // Overwrite the slot, so that the array does not keep the taken events alive until it is compacted.
      if (this.#taken < this.#notices.length) this.#notices[this.#taken - 1] = takenNotice;
      if (
        this.#taken === this.#notices.length ||
        this.#taken >= Math.max(takenMax, this.#notices.length / 2)
      ) {
        this.#notices = this.#notices.slice(this.#taken);
        this.#taken = 0;
      }
    }
    // Wait until the queue is half empty, so that each read for a held watcher is worth its cost.
    if (this.#held.size > 0 && this.#bytes <= this.#maxBytes / 2) this.#release();
    return notice;
  }

  push(notice: QueuedNotice): void {
    const wasEmpty = this.isEmpty;
    if (this.#notices.length === 0) this.#stamp = lastStamp += 1;
    this.#notices.push(notice);
    this.#bytes += noticeBytes;
    this.#hub.buffered(noticeBytes);
    if (notice.type === 'events') {
      this.#bytes += notice.source.bytes;
      notice.source.retain();
    }
    if (wasEmpty) this.#notify();
  }

  /** Adds a notice for each source. With the last notice, the watcher has received all events up to `revision`. */
  tell(watcher: Watcher, sources: readonly (SharedEvents | ChangeSpan)[], revision: number): void {
    watcher.hasRecentEvents = true;
    for (let index = 0; index < sources.length; index += 1) {
      const source = sources[index] as SharedEvents | ChangeSpan;
      const next = sources[index + 1]?.revision ?? revision + 1;
      this.push({ type: 'events', watcher, source, revision: next - 1 });
    }
  }

  /** Holds a watcher, which has received all events before `next`, until there is room. */
  hold(watcher: Watcher, next: number): void {
    watcher.state = { type: 'held', next };
    this.#held.add(watcher);
  }

  /** The watcher has ended. */
  remove(watcher: Watcher): void {
    this.#held.delete(watcher);
  }

  /** Drops all events. Their watchers read them from the store once the client takes notices again. */
  rewind(): void {
    if (this.#drop(new Map(), true)) this.#isRewound = true;
  }

  /**
   * Called for a taken notice whose span was lost before any of its events were sent. The watcher reads the revision
   * again, or ends if that is compacted.
   */
  retry({ watcher, source }: EventsNotice): void {
    this.#drop(new Map([[watcher, source.revision]]), false);
    if (this.#bytes <= this.#maxBytes / 2) this.#release();
  }

  clear(): void {
    for (const notice of this.#notices.slice(this.#taken)) this.#forget(notice);
    this.#held.clear();
    this.#notices = [];
    this.#taken = 0;
    this.#isRewound = false;
  }

  /**
   * Drops the queued events of all watchers, or only of those in `nextOf`, which maps a watcher to the first revision
   * that it then lacks. Later progress notices are dropped too, because they would no longer be true. Returns whether
   * any watcher was rewound.
   */
  #drop(nextOf: Map<Watcher, number>, dropsAll: boolean): boolean {
    const isDropped = (notice: QueuedNotice): boolean => {
      if (notice.type === 'progress')
        return notice.watcher === null ? nextOf.size > 0 : nextOf.has(notice.watcher);
      if (notice.type !== 'events') return false;
      if (dropsAll && !nextOf.has(notice.watcher)) nextOf.set(notice.watcher, notice.source.revision);
      return nextOf.has(notice.watcher);
    };
    const kept: QueuedNotice[] = [];
    for (const notice of this.#notices.slice(this.#taken)) {
      if (isDropped(notice)) this.#forget(notice);
      else kept.push(notice);
    }
    this.#notices = kept;
    this.#taken = 0;
    for (const [watcher, next] of nextOf) {
      if (watcher.state.type === 'ended') continue;
      this.#hub.withdraw(watcher);
      this.hold(watcher, next);
    }
    if (nextOf.size > 0) this.bookmark &&= 0;
    return nextOf.size > 0;
  }

  #forget(notice: QueuedNotice): void {
    this.#bytes -= noticeBytes;
    this.#hub.buffered(-noticeBytes);
    if (notice.type !== 'events') return;
    this.#bytes -= notice.source.bytes;
    notice.source.release();
  }

  #release(): void {
    const released = [...this.#held];
    this.#held.clear();
    for (const watcher of released) {
      assert(watcher.state.type === 'held', 'only held watchers wait for room');
      this.#hub.begin(watcher, watcher.state.next);
    }
  }
}

const takenNotice: QueuedNotice = { type: 'login-ended' };
