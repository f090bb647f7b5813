import assert from 'node:assert/strict';
import { forEachRow, type ItemKey } from './commit-format.ts';
import type { ItemIndex } from './item-index.ts';
import { type Located, readMetadata, readRecords } from './read-items.ts';
import type { Segment } from './segment.ts';
import type { SegmentLog } from './segment-log.ts';

/** To look at a dead row takes about as long as to move so many bytes. */
const rowCostBytes = 12;
const commitCostBytes = 1024;

/** Frees the oldest segment in steps, by appending its live items again. */
export class SegmentCleaner {
  readonly #log: SegmentLog;
  readonly #index: ItemIndex;
  /** The commit of the oldest segment at which the next step begins. */
  #offset = 0;

  constructor(log: SegmentLog, index: ItemIndex) {
    this.#log = log;
    this.#index = index;
  }

  /** Moves about so many bytes, and at least one item. Throws an EngineError, after which it can be called again. */
  step(budgetBytes: number): void {
    const log = this.#log;
    const [oldest] = log.segments.values();
    if (oldest === undefined) return;
    if (log.segments.size === 1) log.beginSegment();
    if (this.#index.hasItemsIn(oldest.id)) this.#move(oldest, budgetBytes);
    if (this.#index.hasItemsIn(oldest.id)) return;
    log.retire(oldest);
    this.#offset = 0;
  }

  #move(segment: Segment, budgetBytes: number): void {
    const records: Located<number>[] = [];
    const metadata: Located<string>[] = [];
    let [start, left, moved, isCut] = [this.#offset, budgetBytes, 0, false];
    assert(start < segment.length, 'the live items of a segment are in its commits');
    const take = (key: ItemKey, offset: number, length: number): void => {
      const location = length === 0 || isCut ? null : this.#index.locationOf(key);
      if (location?.segmentId !== segment.id || location.offset !== start + offset) {
        left -= rowCostBytes;
        return;
      }
      // Commits may grow each time that they are moved, unless a step can end within one.
      isCut = moved >= budgetBytes;
      if (isCut) return;
      if (typeof key === 'number') records.push([key, location]);
      else metadata.push([key, location]);
      moved += length;
    };
    while (start < segment.length && moved < left) {
      const commit = segment.commitAt(start, segment.length) ?? segment.reportDamage(start);
      forEachRow(commit, take);
      left -= commitCostBytes;
      if (!isCut) start += commit.length;
    }
    const { segments } = this.#log;
    if (moved > 0) {
      const facts = readMetadata(segments, metadata);
      this.#log.append({
        records: [...readRecords(segments, records)],
        facts,
        removedPositions: [],
        removedFacts: [],
      });
    }
    this.#offset = start;
  }
}
