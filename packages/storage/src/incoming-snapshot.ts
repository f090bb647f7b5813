import assert from 'node:assert/strict';
import type { FileSystem } from './file-system.ts';
import { SnapshotFileDecoder, damagedSnapshot } from './snapshot-file-decoder.ts';
import type { SnapshotHeader } from './snapshot-format.ts';
import { GrowingFile } from './snapshot-writer.ts';
import { diskErrorCode, StorageError, toStorageError } from './storage-error.ts';
import { passedOn } from './young-garbage.ts';

/** Describes a snapshot file that another member offers. */
export type SnapshotOffer = {
  /** The index and the term of the snapshot's last entry. */
  readonly index: number;
  readonly term: number;
  /** How much can be fetched so far. */
  readonly sizeBytes: number;
  /**
   * SHA-256 of everything before the footer, in hexadecimal. It identifies the file. Empty while the file is being
   * written.
   */
  readonly digest: string;
  /** A random number that identifies the file instead of `digest`, if the file was offered before it was complete. */
  readonly draft?: number | undefined;
};

const readBytes = 1024 * 1024;

/**
 * A snapshot file that this member receives. The received part is on the disk, so the transfer can continue after a
 * broken connection or a restart. The caller must await each call before the next.
 */
export class IncomingSnapshot {
  #offer: SnapshotOffer;
  readonly #file: GrowingFile;
  readonly #decoder: SnapshotFileDecoder;
  readonly #finalName: string;
  #received: number;

  /** See `SnapshotDirectory.receive`. */
  static async open(
    fileSystem: FileSystem,
    directory: string,
    names: { readonly temporary: string; readonly final: string },
    offer: SnapshotOffer,
  ): Promise<IncomingSnapshot> {
    const path = `${directory}/${names.temporary}`;
    const decoder = await decodePartial(fileSystem, path);
    const file = await GrowingFile.open(fileSystem, directory, names.temporary, decoder.verifiedBytes);
    return new IncomingSnapshot(offer, file, decoder, names.final);
  }

  private constructor(
    offer: SnapshotOffer,
    file: GrowingFile,
    decoder: SnapshotFileDecoder,
    finalName: string,
  ) {
    this.#offer = offer;
    this.#file = file;
    this.#decoder = decoder;
    this.#finalName = finalName;
    this.#received = decoder.verifiedBytes;
  }

  /** The number of bytes received so far, which is the offset at which the transfer continues. */
  get receivedBytes(): number {
    return this.#received;
  }

  get isComplete(): boolean {
    return this.#offer.digest !== '' && this.#received === this.#offer.sizeBytes;
  }

  /** The header of the file; null until it has arrived. */
  get header(): SnapshotHeader | null {
    return this.#decoder.header;
  }

  /** Accepts a newer offer of the same draft, which the sender has written further or completed. */
  grow(offer: SnapshotOffer): void {
    assert(offer.draft !== undefined && offer.draft === this.#offer.draft, 'a transfer is of one file');
    this.#offer = offer;
  }

  /** Writes the next bytes. Rejects with a StorageError. After the error `damaged`, the file is removed. */
  async write(bytes: Uint8Array): Promise<void> {
    await this.#discardOnFailure(() => {
      if (this.#received + bytes.length > this.#offer.sizeBytes) {
        throw this.#wrong('more has come than was offered');
      }
      this.#decoder.push(bytes);
    });
    this.#received += bytes.length;
    passedOn(2 * bytes.length); // Counted twice: the bytes, and the message that carried them.
    await this.#file.write(bytes);
  }

  /** Completes the snapshot, which is then durable and the newest one. Rejects as `write` does. */
  async finish(): Promise<void> {
    await this.#discardOnFailure(() => {
      this.#decoder.expectEnd();
      const { header, footer } = this.#decoder;
      const { index, term, digest } = this.#offer;
      if (footer?.digest !== digest || !this.isComplete)
        throw this.#wrong('another file has come than was offered');
      if (header?.description.index !== index || header.description.term !== term) {
        throw this.#wrong('the file holds another snapshot than was offered');
      }
    });
    await this.#file.finish(this.#finalName);
  }

  /** Stops the transfer. `SnapshotDirectory.receive` can continue it. Does nothing after `finish` or a failure. */
  keep(): Promise<void> {
    return this.#file.keep();
  }

  /** Cancels the snapshot and removes the file. Does nothing after `finish`. */
  discard(): Promise<void> {
    return this.#file.discard();
  }

  async #discardOnFailure(check: () => void): Promise<void> {
    try {
      check();
    } catch (error) {
      await this.#file.discard();
      throw error;
    }
  }

  #wrong(found: string): StorageError {
    return damagedSnapshot(this.#file.path, this.#decoder.verifiedBytes, found);
  }
}

/** Checks the part that was received earlier. */
async function decodePartial(fileSystem: FileSystem, path: string): Promise<SnapshotFileDecoder> {
  const decoder = new SnapshotFileDecoder(path);
  try {
    const file = await fileSystem.open(path, 'read');
    try {
      const bytes = new Uint8Array(readBytes);
      for (let offset = 0; ; ) {
        const count = await file.read(bytes, offset);
        if (count === 0) break;
        decoder.push(bytes.subarray(0, count));
        offset += count;
      }
    } finally {
      await file.close();
    }
  } catch (error) {
    // A crash may have torn the last write. The part before it is still good.
    const isTorn = error instanceof StorageError && error.code === 'damaged';
    if (!isTorn && diskErrorCode(error) !== 'ENOENT') throw toStorageError(error, 'reading', path);
  }
  decoder.dropRest();
  return decoder;
}
