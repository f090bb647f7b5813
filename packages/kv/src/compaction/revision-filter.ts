import type { KeyIndex } from '../index/key-index.ts';
import type { RecordHeader } from '../mvcc/record.ts';

/** This many bits fit into a small integer (Smi) of V8. */
const bitsPerWord = 30;

/**
 * Tells which records a store compacted at `revision` needs, even after later compactions have removed them from the
 * index. So an open snapshot never delays compaction. The filter remembers at most one position for each key.
 */
export class RevisionFilter {
  readonly revision: number;
  readonly #index: KeyIndex;
  /** A sparse bitmap of the positions given to `keep`. */
  readonly #kept = new Map<number, number>();

  constructor(index: KeyIndex, revision: number) {
    this.#index = index;
    this.revision = revision;
  }

  /** Must be called before a version that was current at the revision leaves the index. */
  keep(position: number): void {
    const word = Math.floor(position / bitsPerWord);
    this.#kept.set(word, (this.#kept.get(word) ?? 0) | bitOf(position));
  }

  needs(position: number, { key, modRevision }: RecordHeader): boolean {
    if (modRevision >= this.revision) return true;
    const word = this.#kept.get(Math.floor(position / bitsPerWord)) ?? 0;
    if ((word & bitOf(position)) !== 0) return true;
    return this.#index.get(key)?.isNeeded(modRevision, this.revision) === true;
  }
}

function bitOf(position: number): number {
  return 1 << (position % bitsPerWord);
}
