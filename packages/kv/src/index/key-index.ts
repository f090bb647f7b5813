import { HistoryTable, type KeyHistory, type KeyVersion } from './key-history.ts';
import { KeyOrder } from './key-order.ts';
import { type Key, type KeyRange, keysAfter } from '../key-range.ts';
import { KeyTable, noRow } from './key-table.ts';

type CountedKeys = { readonly count: number; readonly cost: number; readonly next: Key | null };

/**
 * The index in memory: every key with its versions, and the positions of their records.
 *
 * A hash table finds single keys, and a sorted list finds ranges. Both have only the rows of the keys, whose data is in
 * large arrays.
 */
export class KeyIndex {
  readonly #keys: KeyTable;
  readonly #histories: HistoryTable;
  readonly #order: KeyOrder;

  /** Creates an empty index, or one with the keys and histories of tables whose rows are in `order`. */
  constructor(keys = new KeyTable(), histories = new HistoryTable(), order = new KeyOrder(keys)) {
    this.#keys = keys;
    this.#histories = histories;
    this.#order = order;
  }

  /** The number of keys, including deleted ones that still have a version. */
  get size(): number {
    return this.#keys.size;
  }

  /** The history of a key, which is valid until the key is removed from the index. */
  get(key: Key | Uint8Array): KeyHistory | undefined {
    const row = this.#keys.find(key);
    return row === noRow ? undefined : this.#histories.at(row);
  }

  /** Adds a new key with its first version. */
  insert(key: Key, first: KeyVersion): void {
    const row = this.#keys.add(key);
    this.#histories.begin(row, first);
    this.#order.insert(key, row);
  }

  /** Removes a key, which must be in the index. */
  delete(key: Key): void {
    this.#order.remove(key);
    this.#keys.remove(key);
  }

  /**
   * Calls `visit` for every key of the range, even deleted ones, until it returns false. Returns that key or null.
   * `visit` must not add or remove keys.
   */
  visitHistories(range: KeyRange, visit: (key: Key, history: KeyHistory) => boolean): Key | null {
    for (const rows of this.#order.within(range)) {
      for (const row of rows) {
        const key = this.#keys.keyOf(row);
        if (!visit(key, this.#histories.at(row))) return key;
      }
    }
    return null;
  }

  /**
   * Counts the keys of a range that existed at a revision. `cost` is 1 for a key that has changed since then, and an eighth
   * for others. After about `maxCost` it stops, and `next` is the first key that it has not counted.
   */
  count(range: KeyRange, revision: number, maxCost: number): CountedKeys {
    let count = 0;
    let cost = 0;
    for (const rows of this.#order.within(range)) {
      const [first] = rows;
      if (cost >= maxCost && first !== undefined) return { count, cost, next: this.#keys.keyOf(first) };
      for (const row of rows) {
        const isChanged = this.#histories.isNewerThan(row, revision);
        const exists = isChanged
          ? this.#histories.at(row).at(revision) !== null
          : !this.#histories.isDeleted(row);
        cost += isChanged ? 1 : 1 / 8;
        if (exists) count += 1;
      }
    }
    return { count, cost, next: null };
  }

  /** The number of keys in a range, even deleted ones. It stops counting soon after `max`. */
  sizeOf(range: KeyRange, max: number): number {
    let size = 0;
    for (const rows of this.#order.within(range)) {
      size += rows.length;
      if (size > max) break;
    }
    return size;
  }

  /** The keys after `key`, or all keys if that is null, with their histories, in order. */
  *entriesAfter(key: Key | null): Iterable<[Key, KeyHistory]> {
    for (const rows of this.#order.within(keysAfter(key))) {
      for (const row of rows) yield [this.#keys.keyOf(row), this.#histories.at(row)];
    }
  }
}
