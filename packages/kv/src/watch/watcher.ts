import {
  type Event,
  type WatchCreateRequest,
  WatchCreateRequest_FilterType as FilterType,
} from '@quorate/protocol';
import { isSingleKey, type KeyRange, toKeyRange } from '../key-range.ts';
import type { Change, SingleEvent } from './change.ts';

/**
 * The progress of a watcher.
 *
 * - `synced`: it has received all changes up to the current revision, or starts later. It receives new changes at once.
 * - `catching-up`: its past changes are read from the store together with those of its cohort.
 * - `held`: it has received all changes before `next`, and waits until its stream has room.
 * - `ended`: it has not begun yet, or was cancelled or ended by the store.
 */
export type WatcherState =
  | { readonly type: 'synced' }
  | { readonly type: 'catching-up' }
  | { readonly type: 'held'; readonly next: number }
  | { readonly type: 'ended' };

/** Successive events. Each call returns the same list, which many watchers share. */
export type EventRun = { events(withPrevious: boolean): readonly Event[] };

/** The receiver of a watcher's events. */
export type WatcherOutlet = {
  /** Whether it accepts events now. */
  readonly hasRoom: boolean;
  /** Accepts at least one event. The watcher has then received all events up to `revision`. */
  tell(watcher: Watcher, events: readonly Event[], revision: number): void;
  /** Like `tell`, for many events that come as runs. */
  tellRuns?(watcher: Watcher, runs: readonly EventRun[], revision: number): void;
  /** Holds a watcher, which has received all events before `next`, until there is room. */
  hold(watcher: Watcher, next: number): void;
  /** Ends a watcher whose next revision is compacted. */
  compacted(watcher: Watcher, compactedRevision: number): void;
};

/** A client's request for the changes in a range of keys, from a revision on. */
export class Watcher {
  /** The id that the client uses. It is unique within the stream. */
  readonly id: bigint;
  readonly stream: WatcherOutlet;
  readonly range: KeyRange;
  readonly isSingleKey: boolean;
  /** The combined size of the key and the range end in the client's request. */
  readonly rangeBytes: number;
  /** The first revision with events or progress; 0 means the revision after the creation. */
  readonly startRevision: number;
  readonly wantsProgress: boolean;
  readonly allowsFragments: boolean;
  state: WatcherState = { type: 'ended' };
  /** Whether it has received events since the last periodic progress notices. */
  hasRecentEvents = false;
  readonly wantsPrevious: boolean;
  readonly wantsPuts: boolean;
  readonly wantsDeletions: boolean;

  constructor(stream: WatcherOutlet, id: bigint, request: WatchCreateRequest) {
    this.stream = stream;
    this.id = id;
    this.range = watchedRange(request);
    this.rangeBytes = request.key.length + request.rangeEnd.length;
    this.isSingleKey = isSingleKey(request.rangeEnd);
    this.startRevision = request.startRevision;
    this.wantsProgress = request.progressNotify;
    this.allowsFragments = request.fragment;
    this.wantsPrevious = request.prevKv;
    this.wantsPuts = !request.filters.includes(FilterType.NOPUT);
    this.wantsDeletions = !request.filters.includes(FilterType.NODELETE);
  }

  /** Whether it wants an event for a change in its range. */
  wants(change: Change): boolean {
    return (
      change.revision >= this.startRevision && (change.isDeletion ? this.wantsDeletions : this.wantsPuts)
    );
  }

  /** The event for a change, in a list that other watchers share. */
  eventOf(change: Change): SingleEvent {
    return change.event(this.wantsPrevious);
  }
}

/** The range of a request. An empty key means the smallest key. */
export function watchedRange({ key, rangeEnd }: WatchCreateRequest): KeyRange {
  return toKeyRange(key.length === 0 ? Uint8Array.of(0) : key, rangeEnd);
}
