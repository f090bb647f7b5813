import type { Key, KeyRange } from '../key-range.ts';

/** A set of keys, stored as sorted ranges that neither overlap nor touch. */
export class RangeSet {
  readonly #ranges: readonly KeyRange[];

  constructor(ranges: Iterable<KeyRange>) {
    const merged: { readonly start: Key; end: Key | null }[] = [];
    for (const range of [...ranges].sort((a, b) => (a.start < b.start ? -1 : 1))) {
      const last = merged.at(-1);
      if (last === undefined || (last.end !== null && last.end < range.start)) merged.push({ ...range });
      else if (last.end !== null && (range.end === null || range.end > last.end)) last.end = range.end;
    }
    this.#ranges = merged;
  }

  /** Whether all keys of a range are in the set. An empty range counts as its start. */
  covers({ start, end }: KeyRange): boolean {
    const last = this.#lastFrom(start);
    if (last === undefined) return false;
    if (last.end === null) return true;
    return start < last.end && end !== null && end <= last.end;
  }

  /** The parts of a range that are in the set, in their order. */
  partsOf(range: KeyRange): KeyRange[] {
    return this.#ranges.flatMap((own) => {
      const start = own.start > range.start ? own.start : range.start;
      const end = own.end === null || (range.end !== null && range.end < own.end) ? range.end : own.end;
      return end === null || start < end ? [{ start, end }] : [];
    });
  }

  /** The last range that begins at or before a key. */
  #lastFrom(key: Key): KeyRange | undefined {
    let low = 0;
    let high = this.#ranges.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#ranges[middle]?.start ?? '') <= key) low = middle + 1;
      else high = middle;
    }
    return this.#ranges[low - 1];
  }
}
