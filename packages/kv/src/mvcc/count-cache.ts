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
 * Each page of a list says how many keys follow. In blocks that have gained or lost a key since the list's revision,
 * they are counted one by one, so a list would take quadratic time while keys come and go all over its range. But the
 * pages have the same revision and the same end, or the same start if they descend. So it is enough to count the keys
 * between a cached page and a later page. The pages need not be consecutive: clients send their requests to the members
 * in turn.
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

  /** Null unless a known range is this one with a few more keys at one side. */
  #derive(counter: KeyCounter, range: KeyRange, revision: number): number | null {
    let nearest: { readonly count: number; readonly excess: KeyRange } | null = null;
    for (const known of this.#known) {
      if (known.revision !== revision || (nearest !== null && known.count >= nearest.count)) continue;
      const excess = excessOf(known, range);
      if (excess !== null) nearest = { count: known.count, excess };
    }
    if (nearest === null) return null;
    const between = counter.countFew(nearest.excess, revision);
    return between === null ? null : nearest.count - between;
  }
}

/** The part of `outer` that is not in `inner`. Null unless `outer` contains `inner` and has the same start or end. */
function excessOf(outer: KeyRange, { start, end }: KeyRange): KeyRange | null {
  if (outer.end === end) return outer.start <= start ? { start: outer.start, end: start } : null;
  if (outer.start !== start || end === null) return null;
  return outer.end === null || outer.end > end ? { start: end, end: outer.end } : null;
}
