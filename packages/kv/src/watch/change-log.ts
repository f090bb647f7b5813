import assert from 'node:assert/strict';
import type { Key } from '../key-range.ts';
import { decodeHeader } from '../mvcc/record.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { Change } from './change.ts';

/** The store's records as a log of changes, which is complete from the compacted revision on. */
export class ChangeLog {
  readonly #map: VersionedMap;

  constructor(map: VersionedMap) {
    this.#map = map;
  }

  /** The current revision. */
  get revision(): number {
    return this.#map.revision;
  }

  /** The first revision whose changes are complete. */
  get compactedRevision(): number {
    return this.#map.compactedRevision;
  }

  /** The position after the last change. */
  get end(): number {
    return this.#map.nextPosition;
  }

  /** Reads the change at a position, whose revision must not be compacted. */
  read(position: number): Change {
    const record = this.#map.recordAt(position);
    assert(record !== null, `the record at position ${position} is gone, though nothing compacted it`);
    return new Change(decodeHeader(record.header), record.value, this.#findPrevious);
  }

  /** The position of the first change of `revision` or a later one. `revision` must not be compacted. */
  locate(revision: number): number {
    assert(revision >= this.compactedRevision, 'only revisions that are not compacted are complete');
    let low = 1;
    let high = this.end;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const record = this.#map.recordAt(middle);
      // A missing record is always of a compacted revision.
      if (record === null || decodeHeader(record.header).modRevision < revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  readonly #findPrevious = (key: Key, revision: number) => {
    if (revision - 1 < this.compactedRevision) return null;
    const version = this.#map.index.get(key)?.at(revision - 1) ?? null;
    return version === null ? null : this.#map.load(key, version);
  };
}
