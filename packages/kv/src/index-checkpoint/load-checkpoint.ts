import type { IndexFile } from '../engine/index-file.ts';
import { HistoryTable } from '../index/key-history.ts';
import { KeyIndex } from '../index/key-index.ts';
import { KeyOrder } from '../index/key-order.ts';
import type { Key } from '../key-range.ts';
import { KeyTable } from '../index/key-table.ts';
import { partRows } from '../index/packed-lists.ts';
import type { LeaseTable } from '../leases/lease-table.ts';
import type { CheckpointEntry } from './checkpoint-metadata.ts';
import { checkPart, decodePart, type VersionReceiver } from './checkpoint-part.ts';

/**
 * Loads the index of a checkpoint, and attaches the keys to their leases. Returns null if the file does not have exactly
 * the content of the checkpoint. Then `leases` must not be used any more.
 */
export function loadCheckpoint(
  file: IndexFile,
  { crc }: CheckpointEntry,
  leases: LeaseTable,
): KeyIndex | null {
  const loader = new IndexLoader(leases);
  let foundCrc = 0;
  for (const part of file.parts()) {
    const next = checkPart(part, foundCrc);
    if (next === null) return null;
    decodePart(part, loader);
    foundCrc = next;
  }
  return foundCrc === crc ? loader.finish() : null;
}

/** Builds an index from the entries of a checkpoint, whose keys are in order. */
class IndexLoader implements VersionReceiver {
  readonly #keys = new KeyTable();
  readonly #histories = new HistoryTable();
  readonly #leases: LeaseTable;
  /** The last key, to which the next entry may add more versions. */
  #last: Key | null = null;

  constructor(leases: LeaseTable) {
    this.#leases = leases;
  }

  finish(): KeyIndex {
    const order = new KeyOrder(this.#keys, this.#histories);
    for (let first = 0; first < this.#keys.size; first += partRows) {
      const length = Math.min(partRows, this.#keys.size - first);
      order.append(Array.from({ length }, (_, at) => first + at));
    }
    return new KeyIndex(this.#keys, this.#histories, order);
  }

  add(key: Key, lease: bigint, versions: Float64Array, count: number): void {
    const isNew = key !== this.#last;
    this.#histories.load(isNew ? this.#keys.add(key) : this.#keys.size - 1, isNew, versions, count);
    this.#last = key;
    if (lease !== 0n) this.#leases.attach(key, lease);
  }
}
