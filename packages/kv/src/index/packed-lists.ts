/** The rows of a table are divided into parts of this size, so that no change copies much. A power of two. */
export const partRows = 4096;
export const partBits = 12;

/** Frees the parts that `rows` rows do not need. One spare part stays, because the table may grow again at once. */
export function trimParts(parts: unknown[], rows: number): void {
  const kept = Math.ceil(rows / partRows) + 1;
  if (parts.length > kept) parts.length = kept;
}

/** A list that needs more room than this has an array of its own. */
const sharingMaxBytes = 1024;
/** The numbers for each row: where its list starts, where it ends, and where its room ends. */
const boundsWidth = 3;

/** The lists of the first rows of a part, one after another in `items`. `ends` has the index after each list. */
export type AdjacentLists<Items> = { readonly items: Items; readonly ends: Int32Array };

/**
 * A list of numbers for each row of a part. Short lists share one typed array, so the garbage collector sees a few objects
 * instead of thousands. A list grows at its end and shrinks at its start.
 *
 * Any change may move all lists. So ask again for `itemsOf`, `startOf` and `endOf` after it.
 */
export class PackedLists<Items extends Uint8Array | Uint32Array | Float64Array> {
  #allocate: (length: number) => Items;
  readonly #bounds = new Int32Array(partRows * boundsWidth);
  #shared: Items;
  /** How much of the shared array was allocated to lists, and how much of that is still in use. */
  #used = 0;
  #live = 0;
  /** The arrays of long lists, by row. Null until there is one. */
  #own: (Items | null)[] | null = null;

  constructor(allocate: (length: number) => Items) {
    this.#allocate = allocate;
    this.#shared = allocate(0);
  }

  /** Copies many lists at once. All lists of this object must be empty. */
  load({ items, ends }: AdjacentLists<Uint8Array | Uint32Array | Float64Array>): void {
    const shortMax = sharingMaxBytes / this.#shared.BYTES_PER_ELEMENT;
    let used = 0;
    for (let row = 0, start = 0; row < ends.length; start = ends[row++] as number) {
      const length = (ends[row] as number) - start;
      if (length > shortMax) {
        this.#setOwn(row, this.#allocate(length));
        this.#setBounds(row, 0, length, length);
        this.itemsOf(row).set(items.subarray(start, start + length));
      } else if (length > 0) {
        this.#setBounds(row, used, length, length);
        used += length;
      }
    }
    // Without spare room, the first writes after a start would repack all parts at once.
    this.#shared = this.#allocate(used + (used >>> 3));
    this.#used = this.#live = used;
    // Copy each run of short lists in one piece.
    let [from, to] = [0, 0];
    for (let row = 0; this.#own !== null && row < ends.length; row++) {
      if (this.#own[row] === null) continue;
      const end = ends[row] as number;
      const run = items.subarray(from, end - this.endOf(row));
      this.#shared.set(run, to);
      [from, to] = [end, to + run.length];
    }
    this.#shared.set(items.subarray(from, from + used - to), to);
  }

  /** The array that contains the list of a row, from `startOf` to before `endOf`. */
  itemsOf(row: number): Items {
    return this.#own?.[row] ?? this.#shared;
  }

  startOf(row: number): number {
    return this.#bounds[row * boundsWidth] as number;
  }

  endOf(row: number): number {
    return this.#bounds[row * boundsWidth + 1] as number;
  }

  /** Makes a list longer by `count` items, which the caller must set. Returns the index of the first one. */
  extend(row: number, count: number): number {
    if (this.endOf(row) + count > this.#limitOf(row)) {
      const length = this.endOf(row) - this.startOf(row);
      const isLong = this.itemsOf(row) !== this.#shared;
      this.#move(row, length + Math.max(count, isLong ? length >>> 1 : length));
    }
    const end = this.endOf(row);
    this.#bounds[row * boundsWidth + 1] = end + count;
    return end;
  }

  /** Removes the items of a list before an index. Frees memory when three quarters of an array are unused. */
  dropBefore(row: number, start: number): void {
    const items = this.itemsOf(row);
    const end = this.endOf(row);
    if (items === this.#shared) {
      this.#live -= this.#limitOf(row) - this.startOf(row) - (end - start);
      this.#setBounds(row, start, end - start, end - start);
      if (this.#live * 4 < items.length && items.byteLength > 4 * sharingMaxBytes) this.#repack(0);
    } else {
      this.#bounds[row * boundsWidth] = start;
      if ((end - start) * 4 < items.length) this.#move(row, end - start);
    }
  }

  /** Moves the list of a row of `source`, which may be this object, to a row whose list is empty. */
  take(row: number, source: PackedLists<Items>, from: number): void {
    const length = source.endOf(from) - source.startOf(from);
    if (source.itemsOf(from) === source.#shared || source.#allocate !== this.#allocate) {
      const at = this.extend(row, length);
      copy(source.itemsOf(from), source.startOf(from), length, this.itemsOf(row), at);
    } else {
      this.#setOwn(row, source.itemsOf(from));
      this.#setBounds(row, source.startOf(from), length, source.#limitOf(from) - source.startOf(from));
    }
    source.dropBefore(from, source.endOf(from));
  }

  /** Moves all lists to another kind of array. */
  convert(allocate: (length: number) => Items): void {
    const converted = (items: Items): Items => {
      const target = allocate(items.length);
      target.set(items);
      return target;
    };
    this.#allocate = allocate;
    this.#shared = converted(this.#shared);
    this.#own &&= this.#own.map((items) => items && converted(items));
  }

  #setOwn(row: number, items: Items): void {
    this.#own ??= new Array<Items | null>(partRows).fill(null);
    this.#own[row] = items;
  }

  #limitOf(row: number): number {
    return this.#bounds[row * boundsWidth + 2] as number;
  }

  #setBounds(row: number, start: number, length: number, room: number): void {
    this.#bounds[row * boundsWidth] = start;
    this.#bounds[row * boundsWidth + 1] = start + length;
    this.#bounds[row * boundsWidth + 2] = start + room;
  }

  /** Moves a list to a place with capacity for `room` items. */
  #move(row: number, room: number): void {
    const isShort = room * this.#shared.BYTES_PER_ELEMENT <= sharingMaxBytes;
    if (isShort && this.#used + room > this.#shared.length) this.#repack(room);
    const source = this.itemsOf(row);
    const start = this.startOf(row);
    const length = this.endOf(row) - start;
    if (source === this.#shared) this.#live -= this.#limitOf(row) - start;
    if (isShort) {
      if (this.#own !== null) this.#own[row] = null;
      this.#setBounds(row, this.#used, length, room);
      this.#used += room;
      this.#live += room;
    } else {
      this.#setOwn(row, this.#allocate(room));
      this.#setBounds(row, 0, length, room);
    }
    copy(source, start, length, this.itemsOf(row), this.startOf(row));
  }

  /** Moves the short lists to a new array without gaps, which has room for at least `more` items. */
  #repack(more: number): void {
    const old = this.#shared;
    const roomMin = (2 * sharingMaxBytes) / old.BYTES_PER_ELEMENT;
    const packed = this.#allocate(this.#live + Math.max(more, roomMin, this.#live >>> 1));
    if (this.#live === this.#used) copy(old, 0, this.#used, packed, 0);
    else this.#closeGaps(old, packed);
    this.#shared = packed;
    this.#used = this.#live;
  }

  #closeGaps(old: Items, packed: Items): void {
    for (let row = 0, at = 0; row < partRows; row++) {
      const limit = this.#limitOf(row);
      if (limit === 0 || this.itemsOf(row) !== old) continue;
      const start = this.startOf(row);
      const length = this.endOf(row) - start;
      const room = limit - start;
      copy(old, start, length, packed, at);
      this.#setBounds(row, at, length, room);
      at += room;
    }
  }
}

/** For few items a loop is quicker than `set`. */
function copy<Items extends Uint8Array | Uint32Array | Float64Array>(
  source: Items,
  start: number,
  length: number,
  target: Items,
  at: number,
): void {
  if (length > 32) target.set(source.subarray(start, start + length), at);
  else for (let index = 0; index < length; index++) target[at + index] = source[start + index] as number;
}
