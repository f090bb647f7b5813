import { GrowingList } from './growing-list.ts';
import type { Key } from '../key-range.ts';
import { KeyTable, noRow } from '../index/key-table.ts';

/** A map from keys to values that never pauses for long when it grows. */
export class ShardedMap<Value> {
  readonly #table: KeyTable;
  readonly #values = new GrowingList<Value | undefined>(undefined);

  /** `reach` is that of the KeyTable. */
  constructor(reach?: number) {
    this.#table = new KeyTable(reach);
  }

  get(key: Key): Value | undefined {
    const row = this.#table.find(key);
    return row === noRow ? undefined : this.#values.get(row);
  }

  set(key: Key, value: Value): void {
    const row = this.#table.find(key);
    this.#values.set(row === noRow ? this.#table.add(key) : row, value);
  }

  delete(key: Key): void {
    const row = this.#table.remove(key);
    if (row !== noRow) this.#values.set(row, undefined);
  }
}
