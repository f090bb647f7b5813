import type { StoredRecord } from '../engine/engine.ts';

/** What an entry takes besides its bytes. */
const entryOverheadBytes = 250;

/**
 * The records that were read lately, by position. Most reads are for few keys, and the engine takes ten times as long.
 *
 * There are two generations, each with half of the memory. When the younger one is full it becomes the older one, whose
 * records are forgotten unless somebody has read them in the meantime.
 */
export class RecordCache {
  readonly #generationBytes: number;
  #young = new Map<number, StoredRecord>();
  #old = new Map<number, StoredRecord>();
  #youngBytes = 0;

  constructor(maxBytes: number) {
    this.#generationBytes = maxBytes / 2;
  }

  get(position: number): StoredRecord | undefined {
    const young = this.#young.get(position);
    if (young !== undefined) return young;
    const old = this.#old.get(position);
    if (old !== undefined) this.add(position, old);
    return old;
  }

  /** A cached record never becomes stale, because the record at a position never changes. */
  add(position: number, record: StoredRecord): void {
    const bytes = record.header.length + record.value.length + entryOverheadBytes;
    if (bytes > this.#generationBytes) return;
    if (this.#youngBytes + bytes > this.#generationBytes) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#youngBytes = 0;
    }
    this.#young.set(position, record);
    this.#youngBytes += bytes;
  }
}
