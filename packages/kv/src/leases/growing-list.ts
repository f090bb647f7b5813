/** A power of two. */
const partItems = 4096;
const partBits = 12;
const placeMask = partItems - 1;

/** A list that consists of parts, so that it never copies all items when it grows, as a long array does. */
export class GrowingList<Item> {
  readonly #parts: Item[][] = [];
  readonly #empty: Item;

  /** `empty` is at each place where nothing was set. */
  constructor(empty: Item) {
    this.#empty = empty;
  }

  /** The item at an index, which must not be beyond the last part. */
  get(index: number): Item {
    return (this.#parts[index >>> partBits] as Item[])[index & placeMask] as Item;
  }

  /** Sets an item. The index may be at most one after the last that was ever set. */
  set(index: number, item: Item): void {
    const part = index >>> partBits;
    if (part === this.#parts.length) this.#parts.push(new Array<Item>(partItems).fill(this.#empty));
    (this.#parts[part] as Item[])[index & placeMask] = item;
  }
}
