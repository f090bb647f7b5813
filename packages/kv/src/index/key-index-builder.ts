import { readAtOnce, type SlicedRead } from '../sliced-read.ts';
import { HistoryTable, type KeyVersion } from './key-history.ts';
import { KeyIndex } from './key-index.ts';
import { KeyOrder } from './key-order.ts';
import type { Key } from '../key-range.ts';
import { KeyTable, noRow } from './key-table.ts';
import { SortedRuns } from './sorted-runs.ts';

/** Builds an index from many versions. Sorting the keys first makes it several times as fast. */
export class KeyIndexBuilder {
  readonly #keys = new KeyTable();
  readonly #histories = new HistoryTable();
  readonly #runs = new SortedRuns(this.#keys);

  /** Adds a version. Returns false and does nothing if the key has a version as new as this one. */
  add(key: Key, added: KeyVersion): boolean {
    const found = this.#keys.find(key);
    if (found === noRow) {
      const row = this.#keys.add(key);
      this.#histories.begin(row, added);
      this.#runs.add(key, row);
      return true;
    }
    const history = this.#histories.at(found);
    const { modRevision, createRevision, version, position } = added;
    if (history.modRevision >= modRevision) return false;
    history.append(modRevision, createRevision, version, position);
    return true;
  }

  /** Builds the index. */
  build(): KeyIndex {
    return readAtOnce(this.buildInSteps());
  }

  /** Builds the index in steps of a few milliseconds, and yields after each one. */
  *buildInSteps(): SlicedRead<KeyIndex> {
    const order = new KeyOrder(this.#keys, this.#histories);
    for (const rows of this.#runs.slices()) {
      order.append(rows);
      yield;
    }
    return new KeyIndex(this.#keys, this.#histories, order);
  }
}
