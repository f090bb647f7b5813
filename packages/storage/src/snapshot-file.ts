import type { File, FileSystem } from './file-system.ts';
import { SnapshotFileDecoder, damagedSnapshot } from './snapshot-file-decoder.ts';
import {
  blockPrefixBytes,
  decodeFooter,
  footerBytes,
  headerMaxBytes,
  headerPrefixBytes,
  headerCrc,
  type SnapshotFooter,
  type SnapshotHeader,
} from './snapshot-format.ts';
import { toStorageError } from './storage-error.ts';
import { passedOn } from './young-garbage.ts';

/** The number of bytes to read at once. */
const readBytes = 1024 * 1024;

/** A complete snapshot file that is open for reading. It stays readable after it was removed. */
export class SnapshotFile {
  readonly path: string;
  readonly header: SnapshotHeader;
  readonly sizeBytes: number;
  /** SHA-256 in hexadecimal, which identifies the file. */
  readonly digest: string;
  readonly #file: File;

  private constructor(path: string, file: File, sizeBytes: number, header: SnapshotHeader, digest: string) {
    this.path = path;
    this.#file = file;
    this.sizeBytes = sizeBytes;
    this.header = header;
    this.digest = digest;
  }

  /**
   * Opens a file and checks its header, footer and size. The content is checked when it is read. `snapshotBytes` is the
   * length of the snapshot if more bytes follow it in the file. Rejects with a StorageError: `damaged`, `newer-format`,
   * `not-writable` or `disk-failed`.
   */
  static async open(fileSystem: FileSystem, path: string, snapshotBytes?: number): Promise<SnapshotFile> {
    try {
      const file = await fileSystem.open(path, 'read');
      try {
        const sizeBytes = snapshotBytes ?? (await file.size());
        const { header, footer } = await readEnds(file, path, sizeBytes);
        return new SnapshotFile(path, file, sizeBytes, header, footer.digest);
      } catch (error) {
        await file.close();
        throw error;
      }
    } catch (error) {
      throw toStorageError(error, 'reading', path);
    }
  }

  /**
   * Yields the content of all blocks in order. Each piece is valid until the next iteration. Rejects with a
   * StorageError `disk-failed` or `damaged`, at the latest after the last block.
   */
  async *content(): AsyncIterable<Uint8Array> {
    const decoder = new SnapshotFileDecoder(this.path);
    let next = this.read(0, readBytes);
    try {
      for (let offset = 0; offset < this.sizeBytes; ) {
        const bytes = await next;
        offset += bytes.length;
        if (bytes.length === 0) break;
        next = this.read(offset, readBytes); // Read ahead while the caller handles `bytes`.
        next.catch(() => undefined); // The next iteration reports the error.
        yield* decoder.push(bytes);
      }
    } finally {
      await next.catch(() => undefined); // The read-ahead must end before the file is closed.
    }
    decoder.expectEnd();
  }

  /** Reads up to `maxBytes` bytes from `offset` on, without checking them. Returns fewer at the end. */
  read(offset: number, maxBytes: number): Promise<Uint8Array> {
    return readPiece(this.#file, this.path, offset, Math.min(maxBytes, this.sizeBytes - offset));
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

/** Reads a piece of a file, and counts it as short-lived data (see `passedOn`). Rejects with a StorageError. */
export async function readPiece(
  file: File,
  path: string,
  offset: number,
  length: number,
): Promise<Uint8Array> {
  if (length <= 0) return new Uint8Array(0);
  passedOn(2 * length); // Counted twice: the piece, and its copy in a message to a peer.
  try {
    return await readAt(file, offset, length);
  } catch (error) {
    throw toStorageError(error, 'reading', path);
  }
}

type Ends = { readonly header: SnapshotHeader; readonly footer: SnapshotFooter };

async function readEnds(file: File, path: string, sizeBytes: number): Promise<Ends> {
  const decoder = new SnapshotFileDecoder(path);
  const prefix = await readAt(file, 0, Math.min(sizeBytes, headerPrefixBytes));
  decoder.push(prefix);
  if (prefix.length < headerPrefixBytes) throw damagedSnapshot(path, sizeBytes, 'it ends within its header');
  const rest = Math.min(new DataView(prefix.buffer).getUint32(12, true) + 4, headerMaxBytes);
  const body = await readAt(file, headerPrefixBytes, Math.min(rest, sizeBytes - headerPrefixBytes));
  decoder.push(body);
  const { header, verifiedBytes: headerBytes } = decoder;
  if (header === null) throw damagedSnapshot(path, sizeBytes, 'it ends within its header');
  const at = sizeBytes - footerBytes;
  const bytes = at < headerBytes ? null : await readAt(file, at, footerBytes);
  const footer = bytes === null ? null : readFooter(bytes, headerCrc(body));
  if (footer === null)
    throw damagedSnapshot(path, Math.max(at, headerBytes), 'it does not end as a snapshot does');
  if (at !== headerBytes + footer.blocks * blockPrefixBytes + footer.contentBytes) {
    throw damagedSnapshot(path, at, 'it does not hold as much as its footer says');
  }
  return { header, footer };
}

function readFooter(bytes: Uint8Array, seed: number): SnapshotFooter | null {
  try {
    return decodeFooter(bytes, seed);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

async function readAt(file: File, position: number, length: number): Promise<Uint8Array<ArrayBuffer>> {
  const bytes = new Uint8Array(length);
  return bytes.subarray(0, await file.read(bytes, position));
}
