import { close, closeSync, openSync, readSync, renameSync, rmSync, writeSync } from 'node:fs';
import path from 'node:path';
import { type FileOwner, fileSystemError, freeBytes, openNewFile } from './engine-directory.ts';
import { diskFull, EngineError } from './engine-error.ts';
import type { IndexFile } from './index-file.ts';

/** Each part is prefixed with its length: 32 bits, little-endian. */
const lengthBytes = 4;
/** No valid part is longer, so a greater length means damage. */
const partMaxBytes = 64 * 1024 * 1024;
/** The file is not written if the disk has less free space, because the Raft log and the engine need it more. */
const defaultFreeBytesMin = 256 * 1024 * 1024;

/** An IndexFile on the disk. The new content is in `index.new` until it is finished. */
export class DiskIndexFile implements IndexFile {
  readonly #file: string;
  readonly #newFile: string;
  readonly #directory: string;
  readonly #freeBytesMin: number;
  readonly #owner: FileOwner | null;
  /** The descriptor of the new file while it is written. */
  #writing: number | null = null;

  constructor(directory: string, owner: FileOwner | null = null, freeBytesMin = defaultFreeBytesMin) {
    this.#owner = owner;
    this.#directory = directory;
    this.#freeBytesMin = freeBytesMin;
    this.#file = path.join(directory, 'index');
    this.#newFile = path.join(directory, 'index.new');
  }

  begin(): void {
    this.close();
    this.#guard(() => {
      keepOpen(this.#newFile, () => rmSync(this.#newFile, { force: true }));
      this.#writing = openNewFile(this.#newFile, 'w', 0o666, this.#owner);
    });
  }

  append(part: Uint8Array): void {
    const length = new Uint8Array(lengthBytes);
    new DataView(length.buffer).setUint32(0, part.length, true);
    this.#guard(() => this.#expectSpace());
    this.#write(length);
    this.#write(part);
  }

  finish(): void {
    this.#guard(() => {
      // Remove the old file first. A rename that replaces a file makes ext4 write out the new one first: a quarter of a
      // second for ten million keys.
      keepOpen(this.#file, () => rmSync(this.#file, { force: true }));
      renameSync(this.#newFile, this.#file);
    });
    this.#closeNew();
  }

  *parts(): Iterable<Uint8Array> {
    for (const part of this.transientParts()) yield part.slice();
  }

  /** @internal */
  *transientParts(): Iterable<Uint8Array> {
    const descriptor = openIfPossible(this.#file);
    if (descriptor === null) return;
    try {
      const length = Buffer.alloc(lengthBytes);
      let buffer = new Uint8Array(0);
      while (readFully(descriptor, length)) {
        const partBytes = length.readUInt32LE();
        if (partBytes > partMaxBytes) return;
        if (partBytes > buffer.length) buffer = new Uint8Array(2 * partBytes);
        const part = buffer.subarray(0, partBytes);
        if (!readFully(descriptor, part)) return;
        yield part;
      }
    } finally {
      closeSync(descriptor);
    }
  }

  /** Never throws, because the store does not need the file. */
  close(): void {
    if (this.#writing === null) return;
    try {
      rmSync(this.#newFile, { force: true });
    } catch {
      // The next `begin` tries it again, and reports the error.
    }
    this.#closeNew();
  }

  /** Ignores errors, because a reader detects an incomplete file. */
  #closeNew(): void {
    if (this.#writing !== null) close(this.#writing, () => {});
    this.#writing = null;
  }

  #expectSpace(): void {
    if (freeBytes(this.#directory) < this.#freeBytesMin) throw diskFull(this.#newFile);
  }

  #write(bytes: Uint8Array): void {
    this.#guard(() => {
      for (let written = 0; written < bytes.length; ) {
        written += writeSync(this.#writing ?? -1, bytes, written);
      }
    });
  }

  #guard(work: () => void): void {
    try {
      work();
    } catch (error) {
      throw error instanceof EngineError ? error : fileSystemError(error, this.#newFile);
    }
  }
}

/**
 * Keeps a file open while `work` removes it. Freeing a large file takes tens of milliseconds, and this moves that cost
 * to the asynchronous close. Skipped on Windows, which may keep a removed file's name until it is closed.
 */
function keepOpen(file: string, work: () => void): void {
  const descriptor = process.platform === 'win32' ? null : openIfPossible(file);
  try {
    work();
  } finally {
    if (descriptor !== null) close(descriptor);
  }
}

function openIfPossible(file: string): number | null {
  try {
    return openSync(file, 'r');
  } catch {
    // The index is built from the records then, and the caller reports that.
    return null;
  }
}

/** Fills `bytes`. Returns false if the file ends before or cannot be read. */
function readFully(descriptor: number, bytes: Uint8Array): boolean {
  try {
    for (let found = 0; found < bytes.length; ) {
      const more = readSync(descriptor, bytes, found, bytes.length - found, null);
      if (more === 0) return false;
      found += more;
    }
    return true;
  } catch {
    return false;
  }
}
