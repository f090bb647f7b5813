import type { Key, KeyRange } from '../key-range.ts';
import type { HistoryTable } from './key-history.ts';
import type { KeyTable } from './key-table.ts';
import { RowBlock } from './row-block.ts';

/** Tests choose smaller sizes, so that a few keys fill many blocks. */
export type BlockSizes = {
  /** The most rows of a block. Larger blocks need fewer objects, and smaller ones move fewer rows on insertion. */
  readonly blockMaxRows: number;
  /** A read skips this many blocks in one step if all their keys are deleted. */
  readonly groupBlocks: number;
};

const defaultSizes: BlockSizes = { blockMaxRows: 256, groupBlocks: 64 };

/** The rows of a KeyTable in the order of their keys. They are in blocks, none of which is empty. */
export class KeyOrder {
  readonly #keys: KeyTable;
  readonly #histories: HistoryTable;
  readonly #sizes: BlockSizes;
  readonly #blocks: RowBlock[] = [];
  /** The highest `emptySince` in each group of blocks. A change clears the value, and a read recomputes it. */
  readonly #groupsEmptySince: (number | undefined)[] = [];
  #lastLocated = 0;

  constructor(keys: KeyTable, histories: HistoryTable, sizes: BlockSizes = defaultSizes) {
    this.#keys = keys;
    this.#histories = histories;
    this.#sizes = sizes;
  }

  /** Adds sorted rows whose keys are greater than all keys so far, and whose histories are complete. */
  append(rows: readonly number[]): void {
    const { blockMaxRows } = this.#sizes;
    for (let at = 0; at < rows.length; at += blockMaxRows) {
      this.#replaceBlocks(this.#blocks.length, 0, rows.slice(at, at + blockMaxRows));
    }
  }

  /** Adds the row of a key, which must not be in the order yet. */
  insert(key: Key, row: number): void {
    const index = this.#blockIndexOf(key);
    const block = this.#blocks[index];
    if (block === undefined) {
      this.append([row]);
      return;
    }
    const { rows } = block;
    const { blockMaxRows } = this.#sizes;
    const at = this.#indexIn(rows, key);
    if (at === blockMaxRows && index === this.#blocks.length - 1) {
      // Keys often arrive in ascending order. Full blocks need the least memory then.
      this.append([row]);
      return;
    }
    rows.splice(at, 0, row);
    if (rows.length > blockMaxRows) {
      this.#replaceBlocks(index, 1, rows.slice(0, blockMaxRows / 2), rows.slice(blockMaxRows / 2));
    } else if (!block.isAllExisting || this.#histories.isDeleted(row)) {
      this.noteExistence(row, index);
    } else {
      block.noteChange(this.#histories.modRevisionOf(row));
    }
  }

  /** Must be called when a key was deleted, or exists again. */
  noteExistence(row: number, index = this.#locate(row)): void {
    const block = this.#blocks[index] as RowBlock;
    const revision = this.#histories.modRevisionOf(row);
    block.noteChange(revision);
    if (this.#histories.isDeleted(row)) block.markDeleted(row, revision);
    else block.markExisting(row, this.#indexIn(block.existing, this.#keys.keyOf(row)));
    this.#groupsEmptySince[Math.floor(index / this.#sizes.groupBlocks)] = undefined;
  }

  /** Removes a row, which must be in the order. */
  remove(row: number): void {
    const index = this.#locate(row);
    const block = this.#blocks[index] as RowBlock;
    block.replace(row);
    if (block.rows.length === 0) this.#replaceBlocks(index, 1);
    else this.#mergeIfSmall(index);
    // Compaction goes through the keys in order, so it has thinned out the previous block, and not yet the next one.
    if (index > 0) this.#mergeIfSmall(index - 1);
  }

  /** Gives the key of a row another row. Call it just before the KeyTable does the same. */
  move(from: number, to: number): void {
    (this.#blocks[this.#blockIndexOf(this.#keys.keyOf(from))] as RowBlock).replace(from, to);
  }

  /**
   * The rows of a range of keys, at most some hundred at a time. The order must not change meanwhile. Keys that were
   * deleted at `revision` or before are left out, except in blocks that also have a later deletion.
   */
  *within({ start, end }: KeyRange, revision = 0): Generator<readonly number[], void> {
    const first = this.#blockIndexOf(start);
    for (let index = first; index < this.#blocks.length; index = this.#skipEmpty(index + 1, revision)) {
      const block = this.#blocks[index] as RowBlock;
      const rows = block.rowsAt(revision);
      const at = index === first ? this.#indexIn(rows, start) : 0;
      if (end !== null && this.#keys.compare(block.rows.at(-1) as number, end) >= 0) {
        yield rows.slice(at, this.#indexIn(rows, end));
        return;
      }
      yield at === 0 ? rows : rows.slice(at);
    }
  }

  /** Like `within`, from the greatest key to the least. */
  *descendingWithin({ start, end }: KeyRange, revision: number): Generator<readonly number[], void> {
    const first = this.#blockIndexOf(start);
    const last = this.#lastBlockIndex(end);
    for (let index = last; index >= first; index = this.#skipEmptyBackwards(index - 1, revision)) {
      const rows = (this.#blocks[index] as RowBlock).rowsAt(revision);
      const from = index === first ? this.#indexIn(rows, start) : 0;
      const to = index === last && end !== null ? this.#indexIn(rows, end) : rows.length;
      yield rows.slice(from, to).reverse();
    }
  }

  /**
   * Like `within`, but only for the blocks that may have gained or lost a key since `revision`. Of the blocks that it passes
   * over, it adds the keys in the range to `passed.keys`.
   */
  *changedWithin(
    { start, end }: KeyRange,
    revision: number,
    passed: { keys: number; blocks: number },
  ): Generator<readonly number[], void> {
    const first = this.#blockIndexOf(start);
    const last = this.#lastBlockIndex(end);
    for (let index = first; index <= last; index = this.#skipEmpty(index + 1, revision)) {
      const block = this.#blocks[index] as RowBlock;
      const rows = block.rowsAt(revision);
      const from = index === first ? this.#indexIn(rows, start) : 0;
      const to = index === last && end !== null ? this.#indexIn(rows, end) : rows.length;
      if (block.isUnchangedSince(revision)) {
        passed.keys += Math.max(0, to - from);
        passed.blocks += 1;
      } else {
        yield rows.slice(from, to);
      }
    }
  }

  /** The index of the last block that a range with this end can reach; -1 without blocks. */
  #lastBlockIndex(end: Key | null): number {
    return end === null || this.#blocks.length === 0 ? this.#blocks.length - 1 : this.#blockIndexOf(end);
  }

  /** The index of the first block from `start` on that may have had a key at `revision`, or an index past the end. */
  #skipEmpty(start: number, revision: number): number {
    const { groupBlocks } = this.#sizes;
    let index = start;
    while (index < this.#blocks.length && (this.#blocks[index] as RowBlock).emptySince <= revision) {
      const isGroupEmpty = index % groupBlocks === 0 && this.#groupEmptySince(index) <= revision;
      index += isGroupEmpty ? groupBlocks : 1;
    }
    return index;
  }

  /** The index of the last block up to `start` that may have had a key at `revision`, or -1. */
  #skipEmptyBackwards(start: number, revision: number): number {
    const { groupBlocks } = this.#sizes;
    let index = start;
    while (index >= 0 && (this.#blocks[index] as RowBlock).emptySince <= revision) {
      const isGroupEmpty =
        (index + 1) % groupBlocks === 0 && this.#groupEmptySince(index + 1 - groupBlocks) <= revision;
      index -= isGroupEmpty ? groupBlocks : 1;
    }
    return index;
  }

  #groupEmptySince(first: number): number {
    const { groupBlocks } = this.#sizes;
    return (this.#groupsEmptySince[first / groupBlocks] ??= this.#blocks
      .slice(first, first + groupBlocks)
      .reduce((highest, { emptySince }) => Math.max(highest, emptySince), 0));
  }

  /** Merges a block with the next one. */
  #mergeIfSmall(index: number): void {
    const lower = this.#blocks[index]?.rows;
    const upper = this.#blocks[index + 1]?.rows;
    const { blockMaxRows } = this.#sizes;
    if (lower === undefined || upper === undefined || lower.length + upper.length > blockMaxRows / 2) return;
    this.#replaceBlocks(index, 2, lower.concat(upper));
  }

  #replaceBlocks(index: number, count: number, ...added: number[][]): void {
    this.#blocks.splice(index, count, ...added.map((rows) => new RowBlock(rows, this.#histories)));
    this.#groupsEmptySince.length = Math.floor(index / this.#sizes.groupBlocks);
  }

  /** The index of a row's block. Deletions of ranges and compaction ask for neighbours, which need no search. */
  #locate(row: number): number {
    if (this.#blocks[this.#lastLocated]?.rows.includes(row) !== true) {
      this.#lastLocated = this.#blockIndexOf(this.#keys.keyOf(row));
    }
    return this.#lastLocated;
  }

  /** The index of the last block that begins before `key` or with it, or else 0. */
  #blockIndexOf(key: Key): number {
    const blocks = this.#blocks;
    const firstRowOf = (index: number): number => (blocks[index] as RowBlock).rows[0] as number;
    const next = this.#search(key, blocks.length, firstRowOf);
    const isFirstOfNext = next < blocks.length && this.#keys.compare(firstRowOf(next), key) === 0;
    return isFirstOfNext ? next : Math.max(0, next - 1);
  }

  #indexIn(rows: readonly number[], key: Key): number {
    return this.#search(key, rows.length, (at) => rows[at] as number);
  }

  /**
   * The index of the first of some sorted rows whose key is not less than `key`. Keys often have long prefixes. A
   * prefix that `key` shares with both bounds is also shared by all keys between them, so it is not compared again.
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
