import type { File } from './file-system.ts';
import { readPiece } from './snapshot-file.ts';
import type { SnapshotHeader } from './snapshot-format.ts';

/** The progress of writing a snapshot file. */
export interface WritingProgress {
  readonly header: SnapshotHeader;
  readonly writtenBytes: number;
  /** SHA-256 in hexadecimal. Empty until the file is complete and durable. */
  readonly digest: string;
}

/** Reads a snapshot file that is still being written. The file stays readable after it is renamed or removed. */
export class SnapshotDraft {
  readonly path: string;
  readonly header: SnapshotHeader;
  readonly #file: File;
  readonly #writer: WritingProgress;

  /** See `SnapshotWriter.openDraft`. */
  constructor(path: string, file: File, writer: WritingProgress) {
    this.path = path;
    this.header = writer.header;
    this.#file = file;
    this.#writer = writer;
  }

  /** How much can be read so far. These bytes do not change. */
  get sizeBytes(): number {
    return this.#writer.writtenBytes;
  }

  /** Empty until the file is complete. */
  get digest(): string {
    return this.#writer.digest;
  }

  /** See `SnapshotFile.read`. */
  read(offset: number, maxBytes: number): Promise<Uint8Array> {
    return readPiece(this.#file, this.path, offset, Math.min(maxBytes, this.sizeBytes - offset));
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
