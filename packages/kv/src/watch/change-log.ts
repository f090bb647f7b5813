import assert from 'node:assert/strict';
import type { Key } from '../key-range.ts';
import { decodeHeader } from '../mvcc/record.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { ChangeRun } from './change-run.ts';
import { Change } from './change.ts';

const runMaxChanges = 256;
/** The approximate memory for a change, without its key and value. */
const changeBytes = 256;

/** The store's records as a log of changes, which is complete from the compacted revision on. */
export class ChangeLog {
  readonly runMaxChanges: number;
  readonly #map: VersionedMap;
  #readBytes = 0;

  constructor(map: VersionedMap, sliceMaxChanges: number = runMaxChanges) {
    this.runMaxChanges = Math.min(runMaxChanges, sliceMaxChanges);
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

  /** The memory of all changes and previous states that were read so far. */
  get readBytes(): number {
    return this.#readBytes;
  }

  /** Reads runs from `begin`, where a revision that is not compacted starts, to the end of the log. */
  *runsFrom(begin: number): Generator<ChangeRun, void, undefined> {
    /** The change at `position`, if it was already read to find the end of the previous run. */
    let ahead: Change | null = null;
    for (let position = begin; position < this.end; ) {
      const first: Change = ahead ?? this.read(position);
      const changes: Change[] = [first];
      ahead = null;
      while (ahead === null && changes.length < this.runMaxChanges && position + changes.length < this.end) {
        const change = this.read(position + changes.length);
        if (continues(changes.at(-1) ?? first, change)) changes.push(change);
        else ahead = change;
      }
      yield new ChangeRun(changes, position);
      position += changes.length;
    }
  }

  /** Reads the change at a position, whose revision must not be compacted. */
  read(position: number): Change {
    const record = this.#map.recordAt(position);
    assert(record !== null, `the record at position ${position} is gone, though nothing compacted it`);
    this.#readBytes += changeBytes + record.header.length + record.value.length;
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
    if (version === null) return null;
    const previous = this.#map.load(key, version);
    this.#readBytes += changeBytes + key.length + previous.value.length;
    return previous;
  };
}

function continues(last: Change, next: Change): boolean {
  return next.revision === last.revision && next.isDeletion === last.isDeletion && next.key > last.key;
}
