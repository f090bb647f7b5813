import type { Engine } from '../engine/engine.ts';
import type { KeyIndex } from '../index/key-index.ts';
import { cleanupMaxRecords } from './pace.ts';

/** This many neighbouring positions form a group, within which the order does not matter. */
const groupPositions = 1024;
/** The limits of one queue, which then takes about 20 MiB. */
const versionsMax = 2 ** 21;
const groupsMax = 2 ** 15;
/** The maximum number of versions collected from one key, because a key is collected without a pause. */
const keyMaxVersions = 2 ** 15;
/** The engine reads ahead more records than are removed in a tick. */
const aheadMaxRecords = 6 * cleanupMaxRecords;

/** Each version is one number: its row times `groupPositions`, plus its index in the group. */
type Groups = Map<number, number[]>;
type Version = { readonly row: number; readonly position: number };

/**
 * The replaced versions that a compaction removes, roughly in the order of their records. In key order, the engine
 * would read and write a whole page for each record. No key may leave the index while a queue is in use, because rows
 * would move.
 */
export class RemovalQueue {
  readonly #index: KeyIndex;
  readonly #revision: number;
  readonly #groups: Groups = new Map();
  readonly #toTake = inOrder(this.#groups);
  readonly #toRead = inOrder(this.#groups);
  /** Later rows have keys that are newer than the compaction. */
  readonly #endRow: number;
  #row: number;
  /** How many versions were collected, taken, requested from the engine, and read ahead by the engine. */
  #size = 0;
  #taken = 0;
  #asked = 0;
  #read = 0;

  constructor(index: KeyIndex, compactedRevision: number, firstRow = 0, endRow = index.size) {
    this.#index = index;
    this.#revision = compactedRevision;
    this.#row = firstRow;
    this.#endRow = endRow;
  }

  /** Looks at about `maxItems` rows and versions. Returns whether the queue is complete, so that `take` may begin. */
  collect(maxItems: number): boolean {
    const end = this.#row + this.#size + maxItems;
    for (; !this.#isComplete && this.#row + this.#size < end; this.#row += 1) {
      this.#index.atRow(this.#row).visitUnneeded(this.#revision, keyMaxVersions, this.#add);
    }
    return this.#isComplete;
  }

  /** The row whose oldest version is next. Null at the end. */
  take(): number | null {
    const { done, value } = this.#toTake.next();
    if (done === true) return null;
    this.#taken += 1;
    return value.row;
  }

  /** The queue for the rows that did not fit into this one. Null if there are none. */
  following(): RemovalQueue | null {
    if (this.#row === this.#endRow) return null;
    return new RemovalQueue(this.#index, this.#revision, this.#row, this.#endRow);
  }

  /** Asks the engine to prefetch the next records. Returns false until the records of the next step are fetched. */
  readAhead(engine: Pick<Engine, 'readAhead'>): boolean {
    if (!this.#isComplete) return true;
    for (; this.#asked < this.#taken; this.#asked += 1) this.#toRead.next();
    this.#read = Math.max(this.#read, this.#taken);
    while (this.#asked < Math.min(this.#size, this.#taken + aheadMaxRecords)) {
      const length = Math.min(cleanupMaxRecords, this.#size - this.#asked);
      const positions = Array.from({ length }, () => (this.#toRead.next().value as Version).position);
      const asked = (this.#asked += length);
      const note = (): number => (this.#read = Math.max(this.#read, asked));
      void (engine.readAhead?.(positions, 0)?.then(note) ?? note());
    }
    return this.#read >= Math.min(this.#size, this.#taken + cleanupMaxRecords);
  }

  get #isComplete(): boolean {
    return this.#row === this.#endRow || this.#size >= versionsMax || this.#groups.size >= groupsMax;
  }

  readonly #add = (position: number): void => {
    const group = Math.floor(position / groupPositions);
    const version = this.#row * groupPositions + (position - group * groupPositions);
    const versions = this.#groups.get(group);
    if (versions === undefined) this.#groups.set(group, [version]);
    else versions.push(version);
    this.#size += 1;
  };
}

/** Lazy: reads the groups only at the first `next`. The versions of one key come oldest first. */
function* inOrder(groups: Groups): Generator<Version, void> {
  for (const group of Float64Array.from(groups.keys()).sort()) {
    for (const version of groups.get(group) ?? []) {
      const row = Math.floor(version / groupPositions);
      yield { row, position: group * groupPositions + (version - row * groupPositions) };
    }
  }
}
