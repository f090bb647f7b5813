import assert from 'node:assert/strict';
import type { Entry, LogIndex, Term } from '@quorate/raft';

/** Consecutive entries of one term. A run ends where the next one starts, or with the log. */
export type TermRun = { readonly term: Term; readonly firstIndex: LogIndex };

export type ConfigurationEntry = Extract<Entry, { kind: 'configuration' }>;

/** Where to search for an entry: at or after `offset`, before any entry with a greater index. */
export type EntryLocation = {
  readonly segment: number;
  readonly offset: number;
  /** The last entry that can be found by reading on from `offset`. */
  readonly lastIndex: LogIndex;
};

/** Entries of one segment that can be read one after the other. */
type Extent = {
  readonly segment: number;
  readonly firstIndex: number;
  lastIndex: number;
  /** The offset after the last entry. */
  end: number;
  /** A sparse index of the first entry and some later ones, as a flat list: index, offset, index, offset, ... */
  readonly points: number[];
};

/**
 * The distance in bytes between two entries of an extent whose offsets are kept in memory. A read skips at most this
 * much. It costs 16 bytes of memory for each 32 KiB of log.
 */
const pointDistanceBytes = 32 * 1024;

/**
 * The index of the log in memory: the offsets of some entries, the terms of all, and the entries that change the
 * configuration. Its size depends on the bytes of the log, not on the number of entries.
 */
export class EntryMap {
  #firstIndex = 1;
  #previousTerm = 0;
  #lastIndex = 0;
  #extents: Extent[] = [];
  /** Whether the next entry extends the last extent. After an overwrite it starts a new one. */
  #extentIsOpen = false;
  #terms: TermRun[] = [];
  #configurations: ConfigurationEntry[] = [];

  /** The first entry that was not removed; `lastIndex` + 1 if the log is empty. */
  get firstIndex(): LogIndex {
    return this.#firstIndex as LogIndex;
  }

  /** The term of the entry before the first one; 0 if there never was one. */
  get previousTerm(): Term {
    return this.#previousTerm as Term;
  }

  get lastIndex(): LogIndex {
    return this.#lastIndex as LogIndex;
  }

  get terms(): readonly TermRun[] {
    return this.#terms;
  }

  get configurations(): readonly ConfigurationEntry[] {
    return this.#configurations;
  }

  /** The oldest segment that holds a live entry, or null if none does. */
  get oldestSegment(): number | null {
    return this.#extents[0]?.segment ?? null;
  }

  /** Starts from a checkpoint. The entries up to `lastIndex` exist in older segments, which need not be read. */
  begin(removedThrough: LogIndex, removedTerm: Term, lastIndex: LogIndex): void {
    assert(this.#extents.length === 0 && this.#lastIndex === 0);
    this.#firstIndex = removedThrough + 1;
    this.#previousTerm = removedTerm;
    this.#lastIndex = lastIndex;
  }

  /** Adds an entry whose record has the bytes from `offset` to `end` of a segment. */
  append(index: LogIndex, term: Term, segment: number, offset: number, end: number): void {
    assert(index === this.#lastIndex + 1);
    this.#lastIndex = index;
    const extent = this.#extents.at(-1);
    if (extent === undefined || extent.segment !== segment || !this.#extentIsOpen) {
      this.#extents.push({ segment, firstIndex: index, lastIndex: index, end, points: [index, offset] });
      this.#extentIsOpen = true;
    } else {
      extent.lastIndex = index;
      extent.end = end;
      const lastOffset = extent.points.at(-1) ?? 0;
      if (offset - lastOffset >= pointDistanceBytes) extent.points.push(index, offset);
    }
    if (this.#terms.at(-1)?.term !== term) this.#terms.push({ term, firstIndex: index });
  }

  /** Adds the last entry to `configurations`. */
  noteConfiguration(entry: ConfigurationEntry): void {
    assert(entry.index === this.#lastIndex);
    this.#configurations.push(entry);
  }

  /** Removes the entries from `from` on. */
  truncate(from: LogIndex): void {
    assert(from >= this.#firstIndex && from <= this.#lastIndex);
    this.#lastIndex = from - 1;
    this.#extentIsOpen = false;
    this.#extents = this.#extents.filter((extent) => extent.firstIndex < from);
    const last = this.#extents.at(-1);
    if (last !== undefined) last.lastIndex = Math.min(last.lastIndex, from - 1);
    this.#terms = this.#terms.filter((run) => run.firstIndex < from);
    this.#configurations = this.#configurations.filter((entry) => entry.index < from);
  }

  /** Removes the entries up to `index`, the last of which has this term. */
  removeThrough(index: LogIndex, term: Term): void {
    assert(index >= this.#firstIndex - 1 && index <= this.#lastIndex);
    this.#firstIndex = index + 1;
    this.#previousTerm = term;
    this.#extents = this.#extents.filter((extent) => extent.lastIndex > index);
    this.#configurations = this.#configurations.filter((entry) => entry.index > index);
    // The run that contains `index` now starts at the first remaining entry.
    const runs = this.#terms.filter(
      (_, at) => (this.#terms[at + 1]?.firstIndex ?? this.#lastIndex + 1) > index + 1,
    );
    this.#terms = runs.map((run) =>
      run.firstIndex > index ? run : { term: run.term, firstIndex: this.firstIndex },
    );
  }

  /** Removes all entries. The next one follows `index`, which had this term. */
  reset(index: LogIndex, term: Term): void {
    this.#firstIndex = index + 1;
    this.#previousTerm = term;
    this.#lastIndex = index;
    this.#extents = [];
    this.#extentIsOpen = false;
    this.#terms = [];
    this.#configurations = [];
  }

  /** The term of an entry, or of the one before the first entry; null if the log does not hold it. */
  termAt(index: LogIndex): Term | null {
    if (index === this.#firstIndex - 1) return this.previousTerm;
    if (index < this.#firstIndex || index > this.#lastIndex) return null;
    return this.#terms.findLast((run) => run.firstIndex <= index)?.term ?? null;
  }

  /** A copy of the runs that contain the entries from `first` to `last`. */
  runsOf(first: LogIndex, last: LogIndex): readonly TermRun[] {
    return this.#terms.filter(
      (run, at) => run.firstIndex <= last && (this.#terms[at + 1]?.firstIndex ?? last + 1) > first,
    );
  }

  /** Where to search for an entry that is in the log. */
  place(index: LogIndex): EntryLocation {
    const extent = this.#extents.findLast((candidate) => candidate.firstIndex <= index);
    assert(extent !== undefined && index <= extent.lastIndex, `no place is known for entry ${index}`);
    return {
      segment: extent.segment,
      offset: offsetOfPoint(extent.points, index),
      lastIndex: extent.lastIndex as LogIndex,
    };
  }

  /** The size of the current entries in bytes. It may include some replaced ones. */
  get bytes(): number {
    let bytes = 0;
    for (const [at, extent] of this.#extents.entries()) {
      const start = at === 0 ? Math.max(extent.firstIndex, this.#firstIndex) : extent.firstIndex;
      bytes += extent.end - offsetOfPoint(extent.points, start);
    }
    return bytes;
  }

  /** The first of the newest entries whose records together take at most about `maxBytes`. */
  firstWithin(maxBytes: number): LogIndex {
    let first = this.#lastIndex + 1;
    let left = maxBytes;
    for (const extent of this.#extents.toReversed()) {
      for (let at = extent.points.length - 2; at >= 0; at -= 2) {
        if (extent.end - (extent.points[at + 1] ?? 0) > left) return first as LogIndex;
        first = Math.max(extent.points[at] ?? 0, this.#firstIndex);
      }
      left -= extent.end - (extent.points[1] ?? 0);
    }
    return first as LogIndex;
  }

  /** The first live entry that no segment holds, or null if there is none. */
  firstMissing(): LogIndex | null {
    let expected = this.#firstIndex;
    for (const extent of this.#extents) {
      if (extent.firstIndex > expected) break;
      expected = extent.lastIndex + 1;
    }
    return expected > this.#lastIndex ? null : (expected as LogIndex);
  }
}

/** The offset of the last point that is not after `index`. */
function offsetOfPoint(points: readonly number[], index: number): number {
  let low = 0;
  let high = points.length / 2 - 1;
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if ((points[middle * 2] ?? 0) <= index) low = middle;
    else high = middle - 1;
  }
  return points[low * 2 + 1] ?? 0;
}
