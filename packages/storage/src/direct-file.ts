import assert from 'node:assert/strict';
import { blockBytes, type File } from './file-system.ts';
import { diskErrorCode } from './storage-error.ts';

/** Buffers of this size are pooled. A longer write allocates its own buffer. */
const bufferBytes = 1024 * 1024;
/** One buffer for the current segment, and one for the next segment while it is prepared. */
const freeBuffersMax = 2;
const freeBuffers: Uint8Array[] = [];

/**
 * A file of the mode `create-blocks` whose writes bypass the page cache, with `O_DIRECT`. The log is rarely read, and
 * caching its bytes takes more CPU time than writing them.
 *
 * Such writes must consist of whole blocks. So a write repeats the beginning of its first block, as the page cache
 * would, and fills its last block with zeros. The repeated bytes come from memory, because the disk might return wrong
 * ones.
 */
export class DirectFile implements File {
  readonly #cached: File;
  readonly #direct: File;
  /** Whether the file system or the disk has refused a direct write. It may need larger blocks. */
  #isRefused = false;
  #isWriting = false;
  /** The offset at which the last write ended. `#lastBlock` holds the bytes of that block up to this offset. */
  #end = 0;
  readonly #lastBlock = new Uint8Array(blockBytes);

  /** Takes ownership of two handles of the same new file: `cached` without `O_DIRECT`, and `direct` with it. */
  constructor(cached: File, direct: File) {
    this.#cached = cached;
    this.#direct = direct;
  }

  size(): Promise<number> {
    return this.#cached.size();
  }

  read(target: Uint8Array, position: number): Promise<number> {
    return this.#cached.read(target, position);
  }

  async write(source: Uint8Array, position: number): Promise<void> {
    if (this.#isRefused) return this.#cached.write(source, position);
    const repeated = position % blockBytes;
    assert(repeated === 0 || position === this.#end, 'a write begins a block or continues the last write');
    assert(!this.#isWriting, 'one write at a time');
    const used = repeated + source.length;
    const length = Math.ceil(used / blockBytes) * blockBytes;
    const buffer = takeBuffer(length);
    buffer.set(this.#lastBlock.subarray(0, repeated));
    buffer.set(source, repeated);
    buffer.fill(0, used, length);
    this.#isWriting = true;
    try {
      await this.#direct.write(buffer.subarray(0, length), position - repeated);
      this.#lastBlock.set(buffer.subarray(used - (used % blockBytes), used));
      this.#end = position + source.length;
    } catch (error) {
      if (diskErrorCode(error) !== 'EINVAL') throw error;
      this.#isRefused = true;
      await this.#cached.write(source, position);
    } finally {
      this.#isWriting = false;
      if (buffer.length === bufferBytes && freeBuffers.length < freeBuffersMax) freeBuffers.push(buffer);
    }
  }

  /** A sync covers the whole file, including writes through the other descriptor. */
  sync(): Promise<void> {
    return this.#cached.sync();
  }

  async close(): Promise<void> {
    try {
      await this.#direct.close();
    } finally {
      await this.#cached.close();
    }
  }
}

/** The buffer of a direct write must be block-aligned too. V8 allocates whole pages for a resizable buffer. */
function takeBuffer(lengthMin: number): Uint8Array {
  const free = lengthMin <= bufferBytes ? freeBuffers.pop() : undefined;
  const length = Math.max(lengthMin, bufferBytes);
  return free ?? new Uint8Array(new ArrayBuffer(length, { maxByteLength: length }));
}
