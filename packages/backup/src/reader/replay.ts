import { BackupError } from '../format/backup-error.ts';
import type { Span } from '../format/catalog.ts';
import {
  type ChainPoint,
  objectName,
  type SegmentObject,
  type SnapshotObject,
} from '../format/object-name.ts';
import {
  type BackupSource,
  fetchSegments,
  linkWithin,
  objectError,
  type ReadSegment,
  segmentsBetween,
  snapshotContent,
} from './chain-reader.ts';
import type { ScratchStore } from './scratch-store.ts';

export interface ReplayObserver {
  /** `portion` of the step is done, from 0 to 1. */
  progress(portion: number, step: string): void;
  /** Something is wrong with the backup that does not change the result. */
  warn(message: string): void;
}

/** Replays a range of segments into a scratch store: it installs a snapshot, and applies the segments after it. */
export class Replay {
  readonly #source: BackupSource;
  readonly #span: Span;
  readonly #scratchStore: ScratchStore;
  readonly #observer: ReplayObserver;
  #reached: ChainPoint | null = null;
  /** The segments that `advance` has read. */
  readonly used = new Set<SegmentObject>();

  constructor(source: BackupSource, span: Span, scratchStore: ScratchStore, observer: ReplayObserver) {
    this.#source = source;
    this.#span = span;
    this.#scratchStore = scratchStore;
    this.#observer = observer;
  }

  /** The last point that the store has reached; null until a snapshot is installed. */
  get reached(): ChainPoint | null {
    return this.#reached;
  }

  async install(snapshot: SnapshotObject): Promise<void> {
    this.#reached = null;
    const content = snapshotContent(this.#source, snapshot, (bytes) =>
      this.#observer.progress(bytes / (snapshot.sizeBytes ?? Infinity), 'reading a snapshot'),
    );
    try {
      await this.#scratchStore.install(content);
    } catch (error) {
      throw objectError(snapshot, error);
    }
    this.#reached = snapshot;
  }

  /** Applies the entries through `to`. Rejects with a BackupError if they are not one timeline that ends there. */
  async advance(to: ChainPoint): Promise<void> {
    let at = this.#reached;
    if (at === null) throw new RangeError('a snapshot comes first');
    const from = at.index;
    const path = segmentsBetween(this.#span.segments, from, to);
    for (const object of path) this.used.add(object);
    const others = this.#span.segments.filter(
      (other) => other.index > from && other.index <= to.index && !this.used.has(other),
    );
    for await (const segment of fetchSegments(this.#source, path)) {
      const { object } = segment;
      const end = object.index <= to.index ? object : to;
      const isLinked = linkWithin(segment, at.index) === at.link;
      if (!isLinked || (end.index === to.index && linkWithin(segment, to.index) !== to.link)) {
        throw new BackupError(
          'damaged',
          `the object ${objectName(object)} is of another history than its neighbours`,
        );
      }
      this.#noteOtherTimeline(segment, others);
      await this.#apply(segment, end.index);
      this.#reached = at = end;
      this.#observer.progress((at.index - from) / (to.index - from), 'applying changes');
    }
  }

  async #apply({ object, entries, marks }: ReadSegment, lastIndex: number): Promise<void> {
    const { store } = this.#scratchStore;
    const offsetAfter = (index: number): number => index + 1 - object.firstIndex;
    await this.#scratchStore.apply(entries.slice(offsetAfter(store.appliedIndex), offsetAfter(lastIndex)));
    const recorded = marks.find(({ index }) => index === lastIndex)?.revision ?? store.revision;
    if (recorded === store.revision) return;
    this.#observer.warn(
      `entry ${lastIndex} of ${objectName(object)} leads to revision ${store.revision}, but the cluster recorded ${recorded}`,
    );
  }

  #noteOtherTimeline(segment: ReadSegment, others: readonly SegmentObject[]): void {
    const { firstIndex, index } = segment.object;
    const foreign = others.find(
      (other) =>
        other.index >= firstIndex && other.index <= index && linkWithin(segment, other.index) !== other.link,
    );
    if (foreign === undefined) return;
    this.#observer.warn(
      `the object ${objectName(foreign)} is of another history, such as a copy of the cluster, and is left out`,
    );
  }
}
