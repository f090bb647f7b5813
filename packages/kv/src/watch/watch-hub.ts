import type { Author } from '@quorate/protocol';
import type { AuthTable } from '../auth/auth-table.ts';
import type { Rights } from '../auth/rights.ts';
import { readAtOnce, type SlicedRead } from '../sliced-read.ts';
import { StoreError } from '../store-error.ts';
import type { StoreGuard } from '../store-guard.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { ChangeLog } from './change-log.ts';
import { Cohorts } from './cohorts.ts';
import { Delivery, type DeliveryParts, type SliceLimits } from './delivery.ts';
import { EventPages } from './event-pages.ts';
import { queueOf, WatchStream } from './watch-stream.ts';
import type { Watcher } from './watcher.ts';
import { WatcherIndex } from './watcher-index.ts';

export type WatchOptions = {
  /** The most watchers at a time. Default 1,048,576. */
  readonly watchersMax?: number;
  /** The most bytes that all ranges longer than 1 KiB have together. Default 128 MiB. */
  readonly longRangesMaxBytes?: number;
  /** The most bytes that wait for the client of one stream, which the last notice may exceed. Default 1 MiB. */
  readonly bufferMaxBytes?: number;
  /**
   * The most bytes that wait for all clients: half for the queues, and half for the pages of large revisions. Beyond it, the
   * clients that have taken nothing for the longest time read their events from the store later. Default 256 MiB.
   */
  readonly totalMaxBytes?: number;
  /** See SliceLimits. Default 1,024 changes and 1 MiB. */
  readonly slice?: SliceLimits;
};

const defaultOptions: Required<WatchOptions> = {
  watchersMax: 1024 * 1024,
  longRangesMaxBytes: 128 * 1024 * 1024,
  bufferMaxBytes: 1024 * 1024,
  totalMaxBytes: 256 * 1024 * 1024,
  slice: { maxChanges: 1024, maxBytes: 1024 * 1024 },
};

/** Ranges up to this size count only against `watchersMax`, so other clients' long ranges cannot get them refused. */
const longRangeBytes = 1024;
/** Slices shrink so that this many fit into `totalMaxBytes`, and many cohorts can each have a slice. */
const slicesMin = 32;
/** Slices do not shrink below this size. */
const sliceMinBytes = 64 * 1024;

/**
 * Sends the changes of a store's keys to watchers.
 *
 * A synced watcher receives a change when it is applied. A watcher that is behind receives past changes from the
 * store's records until it is synced. Each watcher receives all events from its start on, once and in order, and all
 * events of a revision together. Each applied change costs one look-up in an index of watchers.
 */
export class WatchHub {
  readonly #options: Required<WatchOptions>;
  readonly #auth: AuthTable;
  readonly #streams = new Set<WatchStream>();
  readonly #synced = new WatcherIndex();
  readonly #cohorts = new Cohorts();
  readonly #guard: StoreGuard;
  readonly #queuesMaxBytes: number;
  /** What deliveries need, such as the store's changes. Null before the first `resume`, and while a snapshot is installed. */
  #parts: DeliveryParts | null = null;
  /**
   * The revision up to which synced watchers have received everything. It is that of the store, unless a snapshot is being
   * installed, or the engine has failed.
   */
  #revision = 0;
  #compactedRevision = 0;
  #count = 0;
  #longRangesBytes = 0;
  /** The size of all notices that wait for clients. */
  #bufferedBytes = 0;
  /** The lowest `#bufferedBytes` that `#makeRoom` has seen since it last rewound queues. */
  #keptBytes = 0;
  #wake: () => void = () => undefined;

  /** Watchers receive nothing before `resume`. */
  constructor(options: WatchOptions, auth: AuthTable, guard: StoreGuard) {
    this.#options = { ...defaultOptions, ...options };
    this.#auth = auth;
    auth.onChange(() => {
      for (const stream of this.#streams) stream.permissionsChanged();
    });
    this.#guard = guard;
    this.#queuesMaxBytes = this.#options.totalMaxBytes / 2;
  }

  get revision(): number {
    return this.#revision;
  }

  /** The number of watchers. */
  get watchers(): number {
    return this.#count;
  }

  /** The number of watchers that are behind. */
  get watchersBehind(): number {
    return this.#count - this.#synced.size;
  }

  /** For streams: whether the queues of all streams together have room for more notices. */
  get hasBufferRoom(): boolean {
    return this.#bufferedBytes < this.#queuesMaxBytes;
  }

  /** For streams: adds to the size of the queued notices. `bytes` is negative if notices were taken. */
  buffered(bytes: number): void {
    this.#bufferedBytes += bytes;
  }

  /** For streams: whether the limits allow another watcher whose range has `rangeBytes` bytes. */
  hasRoomFor(rangeBytes: number): boolean {
    const { watchersMax, longRangesMaxBytes } = this.#options;
    const isRangeFine =
      rangeBytes <= longRangeBytes || this.#longRangesBytes + rangeBytes <= longRangesMaxBytes;
    return this.#count < watchersMax && isRangeFine;
  }

  /** Whether some watchers are behind and `step` can read for them. */
  get isBehind(): boolean {
    return this.#parts !== null && !this.#cohorts.isEmpty;
  }

  /** `wake` is called when `isBehind` becomes true, except by `changed` and `step`. */
  onBehind(wake: () => void): void {
    this.#wake = wake;
  }

  /** See WatchStream's constructor. */
  open(notify: () => void, author?: Author): WatchStream {
    const { bufferMaxBytes } = this.#options;
    const stream = new WatchStream(this, bufferMaxBytes, notify, author);
    this.#streams.add(stream);
    return stream;
  }

  /** For streams that close. */
  closed(stream: WatchStream): void {
    this.#streams.delete(stream);
  }

  /** For streams: what a user may do now. Null if the user has to log in again. */
  rightsOf(author: Author | undefined): Rights | null {
    try {
      return this.#auth.rightsOf(author);
    } catch (error) {
      if (error instanceof StoreError) return null;
      throw error;
    }
  }

  /** For streams: starts or continues a watcher, which receives the events from `next` on. */
  begin(watcher: Watcher, next: number): void {
    if (watcher.state.type === 'ended') this.#add(watcher, 1);
    if (next > this.revision) {
      this.#follow(watcher);
      return;
    }
    const wasBehind = this.isBehind;
    this.#cohorts.add(watcher, next, this.revision);
    if (!wasBehind) this.#wake();
  }

  /** For streams: ends a watcher. */
  end(watcher: Watcher): void {
    if (watcher.state.type === 'ended') return;
    this.withdraw(watcher);
    watcher.state = { type: 'ended' };
    this.#add(watcher, -1);
  }

  /** For streams: stops giving events to a watcher. The caller sets its state. */
  withdraw(watcher: Watcher): void {
    if (watcher.state.type === 'synced') this.#synced.delete(watcher);
    if (watcher.state.type === 'catching-up') this.#cohorts.remove(watcher);
  }

  /** Counts a watcher that begins (1) or ends (-1). */
  #add({ rangeBytes }: Watcher, change: 1 | -1): void {
    this.#count += change;
    if (rangeBytes > longRangeBytes) this.#longRangesBytes += change * rangeBytes;
  }

  /** For the store, after each command: sends the newest revision, whose records are from `begin` to before `end`. */
  changed(begin: number, end: number): void {
    if (this.#parts === null) return;
    const { pages } = this.#parts;
    const { log } = pages;
    if (this.#synced.size > 0 && begin < end) this.#tellSynced(this.#parts, begin);
    this.#revision = log.revision;
    if (log.compactedRevision === this.#compactedRevision) return;
    this.#compactedRevision = log.compactedRevision;
    pages.forgetUnwanted();
    for (const stream of this.#streams) stream.historyCompacted();
  }

  /**
   * Like `changed`, for a revision with many records. The synced watchers read the revision as a cohort. They must
   * finish before the next entry is applied, because that entry may be a compaction.
   */
  *changedMany(): SlicedRead<void> {
    if (this.#parts === null) return;
    const { revision } = this.#parts.pages.log;
    this.#revision = revision;
    for (const watcher of [...this.#synced.watchers]) {
      if (watcher.startRevision > revision) continue;
      this.#synced.delete(watcher);
      this.#cohorts.add(watcher, revision, revision);
    }
    const isWaiting = this.#cohorts.prioritize(revision);
    while (isWaiting()) {
      yield;
      this.step();
    }
  }

  #tellSynced(parts: DeliveryParts, begin: number): void {
    this.#makeRoom();
    const { log } = parts.pages;
    const delivery = new Delivery(this.#synced, parts);
    for (const run of log.runsFrom(begin)) delivery.add(run);
    if (delivery.hasSpans) readAtOnce(delivery.readAhead());
    const { revision } = log;
    for (const watcher of delivery.send(revision)) {
      this.#synced.delete(watcher);
      watcher.stream.hold(watcher, revision);
    }
  }

  /**
   * If the queues are full, rewinds those whose clients have taken nothing for the longest time, until half of the room
   * is free. Notices without events cannot be dropped, so the next attempt waits until the queues have grown again.
   */
  #makeRoom(): void {
    const maxBytes = this.#queuesMaxBytes;
    this.#keptBytes = Math.min(this.#keptBytes, this.#bufferedBytes);
    if (this.#bufferedBytes < Math.max(maxBytes, this.#keptBytes + maxBytes / 4)) return;
    const waiting = [...this.#streams].map(queueOf).filter(({ waitingSince }) => waitingSince !== null);
    for (const queue of waiting.sort((one, other) => (one.waitingSince ?? 0) - (other.waitingSince ?? 0))) {
      if (this.#bufferedBytes <= maxBytes / 2) break;
      queue.rewind();
    }
    this.#keptBytes = this.#bufferedBytes;
  }

  /** Reads some past changes for watchers that are behind. Returns whether there are more. */
  step(): boolean {
    this.#makeRoom();
    if (this.#parts !== null && !this.#cohorts.isEmpty) {
      for (const watcher of this.#cohorts.step(this.#parts)) this.#follow(watcher);
    }
    return this.isBehind;
  }

  /** For the store: stops all watchers before the content is replaced. */
  suspend(): void {
    this.#parts?.pages.close();
    this.#parts = null;
  }

  /**
   * For the store: continues after the content was replaced, and lets the watchers read the changes that they missed
   * from `map`.
   */
  resume(map: VersionedMap): void {
    const toldRevision = this.#revision;
    const { totalMaxBytes, slice } = this.#options;
    const log = new ChangeLog(map, slice.maxChanges);
    const maxBytes = Math.min(slice.maxBytes, Math.max(sliceMinBytes, totalMaxBytes / slicesMin));
    const pages = new EventPages(log, totalMaxBytes / 2, this.#guard);
    this.#parts = { pages, account: this, slice: { ...slice, maxBytes } };
    this.#revision = log.revision;
    this.#compactedRevision = log.compactedRevision;
    const behind = this.#cohorts.takeAll();
    for (const watcher of [...this.#synced.watchers]) {
      this.#synced.delete(watcher);
      behind.push({ watcher, next: Math.max(toldRevision + 1, watcher.startRevision) });
    }
    for (const { watcher, next } of behind) this.begin(watcher, next);
  }

  #follow(watcher: Watcher): void {
    watcher.state = { type: 'synced' };
    this.#synced.add(watcher);
  }
}
