import type { HistoryTable } from './key-history.ts';

/** Neighbouring rows of a KeyOrder. It knows which of their keys exist, so that reads can skip deleted keys. */
export class RowBlock {
  readonly rows: number[];
  /** The rows whose keys exist, in order. It is the array `rows` itself until a key is deleted. */
  #existing: number[];
  /** None of the deleted keys existed at this revision or later. */
  #lastDeletion = 0;
  /** At this revision and later, exactly the keys of `existing` existed. */
  #unchangedSince = 0;

  constructor(rows: number[], histories: HistoryTable) {
    this.rows = rows;
    let deleted = 0;
    for (let at = 0; at < rows.length; at++) {
      const row = rows[at] as number;
      const revision = histories.modRevisionOf(row);
      if (revision > this.#unchangedSince) this.#unchangedSince = revision;
      if (!histories.isDeleted(row)) continue;
      deleted += 1;
      this.#lastDeletion = Math.max(this.#lastDeletion, revision);
    }
    if (deleted === 0) this.#existing = rows;
    else this.#existing = deleted === rows.length ? [] : rows.filter((row) => !histories.isDeleted(row));
  }

  /** The rows whose keys exist, in order. */
  get existing(): readonly number[] {
    return this.#existing;
  }

  /** A revision since which no key of the block has existed. Infinity if one exists. */
  get emptySince(): number {
    return this.#existing.length > 0 ? Infinity : this.#lastDeletion;
  }

  /** Whether a row that is added to `rows` is in `existing` without `markExisting`. */
  get isAllExisting(): boolean {
    return this.#existing === this.rows;
  }

  /** The rows whose keys may have existed at a revision. At revision 0 these are all rows. */
  rowsAt(revision: number): readonly number[] {
    return revision >= this.#lastDeletion ? this.#existing : this.rows;
  }

  /** Whether exactly the keys of `existing` existed at a revision. */
  isUnchangedSince(revision: number): boolean {
    return revision >= this.#unchangedSince;
  }

  /** Must be called when the block gains or loses a key. A new value of an existing key does not count. */
  noteChange(revision: number): void {
    this.#unchangedSince = Math.max(this.#unchangedSince, revision);
  }

  /** `at` is the index that the row gets in `existing`. */
  markExisting(row: number, at: number): void {
    this.#existing.splice(at, 0, row);
  }

  markDeleted(row: number, revision: number): void {
    if (this.isAllExisting) this.#existing = this.rows.slice();
    replaceIn(this.#existing, row);
    this.#lastDeletion = Math.max(this.#lastDeletion, revision);
  }

  /** Replaces `row` by `other`, or removes it if `other` is undefined. */
  replace(row: number, other?: number): void {
    replaceIn(this.rows, row, other);
    if (!this.isAllExisting) replaceIn(this.#existing, row, other);
  }
}

function replaceIn(rows: number[], row: number, other?: number): void {
  const at = rows.indexOf(row);
  if (at === -1) return;
  if (other === undefined) rows.splice(at, 1);
  else rows[at] = other;
}
