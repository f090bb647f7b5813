import { crc32, type FileSystem, StorageError } from '@quorate/storage';

const pieceBytes = 1024 * 1024;
const fileName = 'backup-upload.tmp';

/**
 * A file in the data directory that holds a snapshot during its upload. An open snapshot delays the store's compaction,
 * so a slow bucket must not keep the snapshot open. The file is never synced, because no later process reads it.
 */
export class Spool {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #path: string;
  #sizeBytes = 0;
  #checksum = 0;

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#path = `${directory}/${fileName}`;
  }

  /** Replaces the content. Resolves with its size in bytes. */
  async write(content: AsyncIterable<Uint8Array>): Promise<number> {
    await this.remove();
    this.#sizeBytes = 0;
    this.#checksum = 0;
    const file = await this.#fileSystem.open(this.#path, 'create');
    try {
      for await (const piece of content) {
        await file.write(piece, this.#sizeBytes);
        this.#sizeBytes += piece.length;
        this.#checksum = crc32(piece, this.#checksum);
      }
    } finally {
      await file.close();
    }
    return this.#sizeBytes;
  }

  /** Throws at the end if the checksum differs from what was written, so that the bucket discards the upload. */
  async *read(): AsyncGenerator<Uint8Array, void> {
    const file = await this.#fileSystem.open(this.#path, 'read');
    try {
      let checksum = 0;
      for (let position = 0; position < this.#sizeBytes; position += pieceBytes) {
        const piece = new Uint8Array(Math.min(pieceBytes, this.#sizeBytes - position));
        await file.read(piece, position);
        checksum = crc32(piece, checksum);
        yield piece;
      }
      if (checksum !== this.#checksum) {
        throw new StorageError('damaged', `${this.#path} does not have the bytes that were written to it`);
      }
    } finally {
      await file.close();
    }
  }

  async remove(): Promise<void> {
    const names = await this.#fileSystem.list(this.#directory);
    if (names.includes(fileName)) await this.#fileSystem.remove(this.#path);
  }
}
