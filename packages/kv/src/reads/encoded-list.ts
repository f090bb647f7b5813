import type { StoredRecord } from '../engine/engine.ts';
import { EngineError } from '../engine/engine-error.ts';
import { entryAt, entryMaxBytes, type ListEntry, writeEntry } from '../mvcc/list-entry.ts';

/** The buffers of a list double between these sizes, unless one entry needs more. */
const bufferMinBytes = 2 * 1024;
const bufferMaxBytes = 64 * 1024;

const noBytes = new Uint8Array(0);

/** Collects the encoded `kvs` of a RangeResponse. Entries that are neighbours in memory become one part, without a copy. */
export class EncodedList {
  readonly #parts: Uint8Array[] = [];
  /** The last part, which may still grow. */
  #memory: Uint8Array = noBytes;
  #start = 0;
  #end = 0;
  /** The buffer for entries that are not cached. */
  #buffer: Uint8Array = noBytes;
  #bufferEnd = 0;

  /** Encodes a record in this list's own memory, for `append`. Throws an EngineError `damaged` if it is not that of a put. */
  encode(record: StoredRecord, position: number): ListEntry {
    const maxBytes = entryMaxBytes(record);
    if (this.#bufferEnd + maxBytes > this.#buffer.length) {
      const doubled = Math.min(Math.max(2 * this.#buffer.length, bufferMinBytes), bufferMaxBytes);
      // A long entry gets a buffer of its own size, because the rest of a larger one might stay unused.
      this.#buffer = Buffer.allocUnsafe(
        maxBytes > bufferMaxBytes / 4 ? maxBytes : Math.max(doubled, maxBytes),
      );
      this.#bufferEnd = 0;
    }
    const start = this.#bufferEnd;
    const end = writeEntry(record, this.#buffer, start);
    if (end === null)
      throw new EngineError('damaged', `the record at position ${position} has an invalid header`);
    this.#bufferEnd = end;
    return entryAt(this.#buffer, start);
  }

  append({ memory, start, end }: ListEntry): void {
    if (memory !== this.#memory || start !== this.#end) {
      this.#endPart();
      this.#memory = memory;
      this.#start = start;
    }
    this.#end = end;
  }

  /** Returns the parts. They may be views of the ListCache, so do not change them. */
  finish(): readonly Uint8Array[] {
    this.#endPart();
    return this.#parts;
  }

  #endPart(): void {
    if (this.#end > this.#start) this.#parts.push(this.#memory.subarray(this.#start, this.#end));
    this.#start = this.#end;
  }
}
