import type { Key, KeyRange } from './key-range.ts';
import type { SlicedRead } from './sliced-read.ts';

/** Counts the keys of a range that existed at a revision. */
export interface KeyCounter {
  count(range: KeyRange, revision: number): SlicedRead<number>;
}

/** The most counts that are kept, and the most bytes in the two keys of each. */
const countsMax = 256;
const keysMaxBytes = 4096;

/**
 * The numbers of keys in ranges that were counted lately.
 *
 * Each page of a list says how many keys follow. If each counted them, ten times the keys would take a hundred times as
 * long. But the pages have the same revision and the same end, so it is enough to count the keys between the start of one
 * and that of another. They need not be neighbours: clients send their requests to the members in turn.
 */
export class CountCache {
  /** By revision and end, the oldest first. */
  readonly #counts = new Map<string, { readonly start: Key; readonly count: number }>();

  /** Counts a range that is not empty. The revision must be complete: a command that makes it must not use this. */
  *count(counter: KeyCounter, range: KeyRange, revision: number): SlicedRead<number> {
    const { start, end } = range;
    const name = [revision, end].join(' ');
    const known = this.#counts.get(name);
    let count: number;
    if (known === undefined) {
      count = yield* counter.count(range, revision);
    } else if (known.start <= start) {
      count = known.count - (yield* counter.count({ start: known.start, end: start }, revision));
    } else {
      count = known.count + (yield* counter.count({ start, end: known.start }, revision));
    }
    if (name.length + start.length <= keysMaxBytes) this.#keep(name, start, count);
    return count;
  }

  #keep(name: string, start: Key, count: number): void {
    this.#counts.delete(name);
    this.#counts.set(name, { start, count });
    if (this.#counts.size <= countsMax) return;
    const [oldest = name] = this.#counts.keys();
    this.#counts.delete(oldest);
  }
}
