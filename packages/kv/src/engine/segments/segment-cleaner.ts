import assert from 'node:assert/strict';
import { forEachRow, type ItemKey } from './commit-format.ts';
import type { ItemIndex } from './item-index.ts';
import { type Located, readMetadata, readRecords } from './read-items.ts';
import type { Segment } from './segment.ts';
import type { SegmentLog } from './segment-log.ts';

/** Scanning a dead row takes about as long as moving this many bytes. */
const rowCostBytes = 12;
const commitCostBytes = 1024;
/** Limits the items per step, because moving one takes some microseconds, however small it is. */
const stepMaxItems = 1024;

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

  /**
   * Moves about `budgetBytes`, or fewer if the items are small. Returns how much of the budget it has spent. Throws an
   * EngineError, after which it can be called again.
   */
  step(budgetBytes: number): number {
    const log = this.#log;
    const [oldest] = log.segments.values();
    if (oldest === undefined) return 0;
    if (log.segments.size === 1) log.beginSegment();
    const spentBytes = this.#index.hasItemsIn(oldest.id) ? this.#move(oldest, budgetBytes) : 0;
    if (this.#index.hasItemsIn(oldest.id)) return spentBytes;
    log.retire(oldest);
    this.#offset = 0;
    return spentBytes;
  }

  #move(segment: Segment, budgetBytes: number): number {
    const records: Located<number>[] = [];
    const metadata: Located<string>[] = [];
    let [start, scanned, deadRows, moved, isCut] = [this.#offset, 0, 0, 0, false];
    assert(start < segment.length, 'the live items of a segment are in its commits');
    const take = (key: ItemKey, offset: number, length: number): void => {
      const location = length === 0 || isCut ? null : this.#index.locationOf(key);
      if (location?.segmentId !== segment.id || location.offset !== start + offset) {
        deadRows += 1;
        return;
      }
      // A step must be able to stop inside a commit. Otherwise commits could grow each time they are moved.
      isCut = moved >= budgetBytes || records.length + metadata.length >= stepMaxItems;
      if (isCut) return;
      if (typeof key === 'number') records.push([key, location]);
      else metadata.push([key, location]);
      moved += length;
    };
    while (start < segment.length && moved + scanned < budgetBytes) {
      const commit = segment.commitAt(start, segment.length) ?? segment.reportDamage(start);
      forEachRow(commit, take);
      // A commit that takes several steps is charged once, by the last of them.
      if (isCut) break;
      scanned += commitCostBytes + deadRows * rowCostBytes;
      deadRows = 0;
      start += commit.length;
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
    return moved + scanned;
  }
}
