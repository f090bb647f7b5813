import type { Entry } from './entry.ts';

/** Small entries are packed into buffers of this size, because a separate buffer costs more than a small entry. */
const sharedBytes = 64 * 1024;
const sharingMaxBytes = 4 * 1024;

/**
 * Holds the data of one log's entries. Logs do not share buffers, because one log could keep a buffer alive long after
 * the other has dropped its entries.
 */
export class EntryMemory {
  /** Bytes in this buffer are never overwritten, so copies of a log may share one `EntryMemory`. */
  #shared = new Uint8Array(0);
  #sharedEnd = 0;

  /**
   * Returns the entries, with their data copied if it would pin much other memory. Data from clients and peers is a
   * view of a larger buffer that also holds other messages. That whole buffer would stay in memory as long as the
   * entry.
   */
  own(entries: readonly Entry[]): readonly Entry[] {
    if (fillBuffers(entries)) return entries;
    return entries.map((entry) =>
      entry.kind === 'command' ? { ...entry, data: this.#copyOf(entry.data) } : entry,
    );
  }

  #copyOf(data: Uint8Array): Uint8Array {
    const { byteLength } = data;
    if (byteLength > sharingMaxBytes) return new Uint8Array(data);
    if (this.#sharedEnd + byteLength > this.#shared.byteLength) {
      this.#shared = new Uint8Array(sharedBytes);
      this.#sharedEnd = 0;
    }
    const start = this.#sharedEnd;
    this.#sharedEnd += byteLength;
    this.#shared.set(data, start);
    return new Uint8Array(this.#shared.buffer, start, byteLength);
  }
}

/** Whether the entries fill at least half of their buffers. That is usual under load, and then no copy is needed. */
function fillBuffers(entries: readonly Entry[]): boolean {
  let dataBytes = 0;
  let bufferBytes = 0;
  let last: ArrayBufferLike | null = null;
  for (const entry of entries) {
    if (entry.kind !== 'command') continue;
    const { buffer, byteLength } = entry.data;
    dataBytes += byteLength;
    if (buffer === last) continue;
    last = buffer;
    bufferBytes += buffer.byteLength;
  }
  return dataBytes * 2 >= bufferBytes;
}
