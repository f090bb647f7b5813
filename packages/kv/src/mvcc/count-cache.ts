import type { KeyRange } from '../key-range.ts';
import type { SlicedRead } from '../sliced-read.ts';

/** Counts the keys of a range that existed at a revision. */
export interface KeyCounter {
  count(range: KeyRange, revision: number): SlicedRead<number>;
  /** Like `count`, without a pause. Null if counting takes more than a slice. */
  countFew(range: KeyRange, revision: number): number | null;
}

type KnownCount = KeyRange & { readonly revision: number; readonly count: number };

/** The most counts that are kept, and the most bytes in the two keys of each. */
const countsMax = 256;
const keysMaxBytes = 4096;
/** Smaller counts are not cached: they take only microseconds, and would evict the counts of long lists. */
const countMin = 256;

/**
 * The numbers of keys in ranges that were counted lately.
 *
 * Each page of a list says how many keys follow. Counting them for every page would take quadratic time. But the pages
 * have the same revision and the same end, so it is enough to count the keys between the start of a cached page and
 * that of a later page. The pages need not be consecutive: clients send their requests to the members in turn.
 */
export class CountCache {
  /** The oldest first. */
  readonly #known: KnownCount[] = [];

  /**
   * Counts a range that is not empty. The revision must be complete, so a command must not count at the revision that
   * it is writing.
   */
  *count(counter: KeyCounter, range: KeyRange, revision: number): SlicedRead<number> {
    const { start, end } = range;
    const count = this.#derive(counter, range, revision) ?? (yield* counter.count(range, revision));
    if (count >= countMin && start.length + (end?.length ?? 0) <= keysMaxBytes) {
      this.#known.push({ start, end, revision, count });
      if (this.#known.length > countsMax) this.#known.shift();
    }
    return count;
  }

  /** Null if no known range begins shortly before this one. */
  #derive(counter: KeyCounter, { start, end }: KeyRange, revision: number): number | null {
    let nearest: KnownCount | null = null;
    for (const known of this.#known) {
      if (known.revision !== revision || known.end !== end || known.start > start) continue;
      if (nearest === null || known.start > nearest.start) nearest = known;
    }
    if (nearest === null) return null;
    const between = counter.countFew({ start: nearest.start, end: start }, revision);
    return between === null ? null : nearest.count - between;
  }
}
