import type { Key, KeyRange } from '../key-range.ts';
import type { KeyTable } from './key-table.ts';

/** The most rows of a block. Larger blocks need fewer objects, and smaller ones move fewer rows on insertion. */
const blockMaxRows = 256;

/** Points to a row in the order: the index of a block, and an index in it. */
type Cursor = { readonly block: number; readonly at: number };

/** The rows of a KeyTable in the order of their keys. They are in blocks, none of which is empty. */
export class KeyOrder {
  readonly #keys: KeyTable;
  readonly #blocks: number[][] = [];

  constructor(keys: KeyTable) {
    this.#keys = keys;
  }

  /** Adds a row whose key is greater than all keys so far. */
  append(row: number): void {
    const rows = this.#blocks.at(-1);
    if (rows === undefined || rows.length === blockMaxRows) this.#blocks.push([row]);
    // A list that has grown reserves spare memory, and its copy does not.
    else if (rows.push(row) === blockMaxRows) this.#blocks[this.#blocks.length - 1] = rows.slice();
  }

  /** Adds the row of a key, which must not be in the order yet. */
  insert(key: Key, row: number): void {
    const { block, at } = this.#seek(key);
    const rows = this.#blocks[block];
    if (rows === undefined) {
      this.#blocks.push([row]);
    } else if (rows.length < blockMaxRows) {
      rows.splice(at, 0, row);
    } else if (at === blockMaxRows) {
      // Keys often arrive in ascending order. Full blocks need the least memory then.
      this.#blocks.splice(block + 1, 0, [row]);
    } else {
      const upper = rows.splice(blockMaxRows / 2);
      if (at <= rows.length) rows.splice(at, 0, row);
      else upper.splice(at - rows.length, 0, row);
      this.#blocks.splice(block + 1, 0, upper);
    }
  }

  /** Removes the row of a key, which must be in the order. */
  remove(key: Key): void {
    const { block, at } = this.#seek(key);
    const rows = this.#blocks[block] as number[];
    rows.splice(at, 1);
    const next = this.#blocks[block + 1];
    if (rows.length === 0) {
      this.#blocks.splice(block, 1);
    } else if (next !== undefined && rows.length + next.length <= blockMaxRows / 2) {
      rows.push(...next);
      this.#blocks.splice(block + 1, 1);
    }
  }

  /** The rows of a range of keys, some hundred at a time. The order must not change meanwhile. */
  *within({ start, end }: KeyRange): Generator<readonly number[], void> {
    let { block, at } = this.#seek(start);
    for (; block < this.#blocks.length; block += 1) {
      const rows = this.#blocks[block] as number[];
      if (end !== null && this.#keys.compare(rows.at(-1) as number, end) >= 0) {
        yield rows.slice(at, this.#indexIn(rows, end));
        return;
      }
      yield at === 0 ? rows : rows.slice(at);
      at = 0;
    }
  }

  /** Finds the first key that is not less than `key`, in the last block that begins before it or with it. */
  #seek(key: Key): Cursor {
    const blocks = this.#blocks;
    const firstRowOf = (block: number): number => (blocks[block] as number[])[0] as number;
    const next = this.#search(key, blocks.length, firstRowOf);
    if (next < blocks.length && this.#keys.compare(firstRowOf(next), key) === 0)
      return { block: next, at: 0 };
    const block = Math.max(0, next - 1);
    return { block, at: this.#indexIn(blocks[block] ?? [], key) };
  }

  #indexIn(rows: readonly number[], key: Key): number {
    return this.#search(key, rows.length, (at) => rows[at] as number);
  }

  /**
   * The index of the first of some sorted rows whose key is not less than `key`. Keys often have long prefixes. What the keys
   * at both bounds have in common with `key` is also in all keys between them, and is not compared again.
   */
  #search(key: Key, count: number, rowAt: (index: number) => number): number {
    let low = 0;
    let high = count;
    let equalBelow = 0;
    let equalAbove = 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const order = this.#keys.compare(rowAt(middle), key, Math.min(equalBelow, equalAbove));
      if (order === 0) return middle;
      if (order < 0) {
        low = middle + 1;
        equalBelow = -order - 1;
      } else {
        high = middle;
        equalAbove = order - 1;
      }
    }
    return low;
  }
}
