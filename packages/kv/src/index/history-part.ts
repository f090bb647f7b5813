import { type AdjacentLists, PackedLists, partRows } from './packed-lists.ts';

/** The number of elements for one version in a list: the fields of KeyVersion, in their order. */
export const width = 4;

/** The capacity of `ReplacedVersions`. It is small, because a flush moves all versions without a pause. */
export const waitingMax = 2048;

/** Older versions use 32-bit numbers, which take half the memory, until a number in their part needs more. */
export type VersionNumbers = Uint32Array | Float64Array;
export const narrowMax = 2 ** 32 - 1;

function allocateNarrow(length: number): VersionNumbers {
  return new Uint32Array(length);
}

function allocateWide(length: number): VersionNumbers {
  return new Float64Array(length);
}

/** The shared placeholder for parts that never had an older version. It is never changed. */
const noOlderVersions = new PackedLists(allocateNarrow);

/** The histories of some rows. */
export class HistoryPart {
  /** The newest version of each row, `width` numbers each. */
  readonly newest = new Float64Array(partRows * width);
  readonly #replaced: ReplacedVersions;
  #older = noOlderVersions;
  #isWide = false;

  constructor(replaced: ReplacedVersions) {
    this.#replaced = replaced;
  }

  /** The versions before the newest one of each row, oldest first, `width` numbers each. */
  get older(): PackedLists<VersionNumbers> {
    this.#replaced.flush();
    return this.#older;
  }

  /** Adds a copy of a row's newest version to its older ones, before it is replaced. */
  keepNewest(row: number): void {
    this.#replaced.add(this, row);
  }

  /** Removes the older versions of a row before an index of its list. */
  dropOlder(row: number, start: number): void {
    const dropped = (start - this.older.startOf(row)) / width;
    if (dropped === 0) return;
    this.#replaced.total -= dropped;
    this.#older.dropBefore(row, start);
  }

  /** Moves the history of a row of `source` to a row without older versions. */
  take(row: number, source: HistoryPart, from: number): void {
    copyVersion(source.newest, from * width, this.newest, row * width);
    const { older } = source;
    if (older.startOf(from) === older.endOf(from)) return;
    this.#prepareOlder(source.#isWide);
    this.#older.take(row, older, from);
  }

  /** Appends the version at `start` of `versions` to the list of a row. For `ReplacedVersions`. */
  appendOlder(row: number, versions: Float64Array, start: number): void {
    this.#prepareOlder(needsWide(versions, start, start + width));
    const at = this.#older.extend(row, width);
    copyVersion(versions, start, this.#older.itemsOf(row), at);
  }

  /** Copies the versions of all rows into an unused part. */
  load(newest: Float64Array, older: AdjacentLists<VersionNumbers>): void {
    this.newest.set(newest);
    const { items } = older;
    if (items.length === 0) return;
    this.#prepareOlder(items.BYTES_PER_ELEMENT === Float64Array.BYTES_PER_ELEMENT);
    this.#older.load(older);
    this.#replaced.total += items.length / width;
  }

  #prepareOlder(isWide: boolean): void {
    if (this.#older === noOlderVersions) this.#older = new PackedLists(allocateNarrow);
    if (!isWide || this.#isWide) return;
    this.#isWide = true;
    this.#older.convert(allocateWide);
  }
}

/**
 * Buffers replaced versions before they move to the lists of their rows. The lists are scattered in memory, so each put
 * would stall on a cache miss. In a loop over many versions, the processor overlaps the misses.
 */
export class ReplacedVersions {
  /** The number of replaced versions, here and in the lists. */
  total = 0;
  readonly #parts: (HistoryPart | null)[] = [];
  readonly #rows = new Int32Array(waitingMax);
  readonly #versions = new Float64Array(waitingMax * width);
  #count = 0;

  /** Takes a copy of a row's newest version. */
  add(part: HistoryPart, row: number): void {
    if (this.#count === waitingMax) this.flush();
    this.#parts[this.#count] = part;
    this.#rows[this.#count] = row;
    copyVersion(part.newest, row * width, this.#versions, this.#count * width);
    this.#count += 1;
    this.total += 1;
  }

  /** Moves all versions to their lists. */
  flush(): void {
    for (let index = 0; index < this.#count; index++) {
      const part = this.#parts[index] as HistoryPart;
      part.appendOlder(this.#rows[index] as number, this.#versions, index * width);
      // Otherwise a part that the table has given up would stay in memory.
      this.#parts[index] = null;
    }
    this.#count = 0;
  }
}

function needsWide(numbers: Float64Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if ((numbers[at] as number) > narrowMax) return true;
  return false;
}

function copyVersion(source: Float64Array, start: number, target: VersionNumbers, at: number): void {
  for (let field = 0; field < width; field++) target[at + field] = source[start + field] as number;
}
