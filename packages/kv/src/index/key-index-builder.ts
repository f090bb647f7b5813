import { readAtOnce, type SlicedRead } from '../sliced-read.ts';
import { HistoryTable, type KeyVersion } from './key-history.ts';
import { KeyIndex } from './key-index.ts';
import { KeyOrder } from './key-order.ts';
import type { Key } from '../key-range.ts';
import { KeyTable, noRow } from './key-table.ts';
import { sortRows } from './sort-rows.ts';

/** The number of sorted rows that one step adds to the order. */
const sliceRows = 4096;

/** Builds an index from many versions. Sorting the keys first makes it several times as fast. */
export class KeyIndexBuilder {
  readonly #keys = new KeyTable();
  readonly #histories = new HistoryTable();

  /** Adds a version. Returns false and does nothing if the key has a version as new as this one. */
  add(key: Key, added: KeyVersion): boolean {
    const found = this.#keys.find(key);
    if (found === noRow) {
      this.#histories.begin(this.#keys.add(key), added);
      return true;
    }
    const history = this.#histories.at(found);
    const { modRevision, createRevision, version, position } = added;
    if (history.modRevision >= modRevision) return false;
    history.append(modRevision, createRevision, version, position);
    return true;
  }

  build(): KeyIndex {
    return readAtOnce(this.buildInSteps());
  }

  /** Builds the index in steps of a few milliseconds, and yields after each one. */
  *buildInSteps(): SlicedRead<KeyIndex> {
    const order = new KeyOrder(this.#keys, this.#histories);
    const rows = yield* sortRows(this.#keys);
    for (let at = 0; at < rows.length; at += sliceRows) {
      const slice: number[] = [];
      for (const row of rows.subarray(at, at + sliceRows)) slice.push(row); // Spreading is far slower.
      order.append(slice);
      yield;
    }
    return new KeyIndex(this.#keys, this.#histories, order);
  }
}
