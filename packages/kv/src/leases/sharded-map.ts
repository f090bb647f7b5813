import type { Key } from '../key-range.ts';
import { KeyTable, noRow } from '../index/key-table.ts';
import { partBits, partRows, trimParts } from '../index/packed-lists.ts';

/** A map from keys to values that never pauses for long when it grows. */
export class ShardedMap<Value> {
  readonly #table: KeyTable;
  /** The values by row. They are in parts, because one long array copies all items when it grows. */
  readonly #parts: (Value | undefined)[][] = [];

  /** `reach` is that of the KeyTable. */
  constructor(reach?: number) {
    this.#table = new KeyTable(reach);
  }

  get(key: Key): Value | undefined {
    const row = this.#table.find(key);
    return row === noRow ? undefined : this.#partOf(row)[row % partRows];
  }

  set(key: Key, value: Value): void {
    const found = this.#table.find(key);
    const row = found === noRow ? this.#table.add(key) : found;
    this.#partOf(row)[row % partRows] = value;
  }

  delete(key: Key): void {
    const row = this.#table.remove(key);
    if (row === noRow) return;
    // The table has moved the key of its last row into the gap.
    const last = this.#table.size;
    this.#partOf(row)[row % partRows] = this.#partOf(last)[last % partRows];
    this.#partOf(last)[last % partRows] = undefined;
    trimParts(this.#parts, last);
  }

  #partOf(row: number): (Value | undefined)[] {
    return (this.#parts[row >>> partBits] ??= new Array<Value | undefined>(partRows).fill(undefined));
  }
}
