import assert from 'node:assert/strict';
import type { File, FileSystem } from './file-system.ts';
import { removeIfPresent } from './segment.ts';
import { SnapshotDraft, type WritingProgress } from './snapshot-draft.ts';
import { SnapshotEncoder, type SnapshotHeader } from './snapshot-format.ts';
import { toStorageError } from './storage-error.ts';
import { passedOn } from './young-garbage.ts';

/** The number of bytes in one write to the disk. */
const defaultWriteBytes = 1024 * 1024;

/**
 * A file that is written under a temporary name, in large writes that are each made durable. While one write is under
 * way, the next one is collected, so that disk and caller work at the same time. The caller must await each call before
 * the next. After a failure, which may be reported by the next call, the file is removed.
 */
export class GrowingFile {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #name: string;
  readonly #file: File;
  /** Where the next write goes. */
  #offset: number;
  #writtenBytes: number;
  #collecting: Uint8Array<ArrayBuffer>;
  #collectedBytes = 0;
  /** The buffer of the latest write. It swaps roles with `#collecting` when the next write begins. */
  #spare: Uint8Array<ArrayBuffer> | null = null;
  /** The current or the last write. */
  #writing: Promise<void> = Promise.resolve();
  #isOpen = true;

  /** Continues an existing file at `offset`, or creates a file if `offset` is 0. Rejects with a StorageError. */
  static async open(
    fileSystem: FileSystem,
    directory: string,
    name: string,
    offset: number,
    writeBytes = defaultWriteBytes,
  ): Promise<GrowingFile> {
    const path = `${directory}/${name}`;
    try {
      if (offset === 0) await removeIfPresent(fileSystem, path);
      const file = await fileSystem.open(path, offset === 0 ? 'create' : 'write');
      const growing = new GrowingFile(fileSystem, directory, name, file, offset, writeBytes);
      try {
        // Make the name durable, so that a transfer can continue after a power failure.
        if (offset === 0) await fileSystem.syncDirectory(directory);
        return growing;
      } catch (error) {
        await growing.discard();
        throw error;
      }
    } catch (error) {
      throw toStorageError(error, 'creating', path);
    }
  }

  private constructor(
    fileSystem: FileSystem,
    directory: string,
    name: string,
    file: File,
    offset: number,
    writeBytes: number,
  ) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#name = name;
    this.#file = file;
    this.#offset = offset;
    this.#writtenBytes = offset;
    this.#collecting = new Uint8Array(writeBytes);
  }

  get path(): string {
    return `${this.#directory}/${this.#name}`;
  }

  /** How much is on the disk. */
  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  /** Opens the unfinished file once more, for reading. Rejects with a StorageError. */
  async openForReading(): Promise<File> {
    try {
      return await this.#fileSystem.open(this.path, 'read');
    } catch (error) {
      throw toStorageError(error, 'reading', this.path);
    }
  }

  /** The caller may reuse `bytes` when the promise resolves. */
  async write(bytes: Uint8Array): Promise<void> {
    assert(this.#isOpen, 'the file is written after its end');
    const writeBytes = this.#collecting.length;
    for (let at = 0; at < bytes.length; ) {
      const part = bytes.subarray(at, at + writeBytes - this.#collectedBytes);
      this.#collecting.set(part, this.#collectedBytes);
      this.#collectedBytes += part.length;
      at += part.length;
      if (this.#collectedBytes === writeBytes) await this.#beginWrite();
    }
  }

  /** Completes the file and gives it its final name. It is durable when the promise resolves. */
  async finish(name: string): Promise<void> {
    await this.#flush();
    this.#isOpen = false;
    try {
      await this.#file.close();
      await this.#fileSystem.rename(this.path, `${this.#directory}/${name}`);
      await this.#fileSystem.syncDirectory(this.#directory);
    } catch (error) {
      throw toStorageError(error, 'writing', this.path);
    }
  }

  /** Closes the file and keeps it, so that it can be continued later. */
  async keep(): Promise<void> {
    if (!this.#isOpen) return;
    await this.#flush();
    this.#isOpen = false;
    await this.#file.close();
  }

  /** Tries to remove the file. May be called again. */
  async discard(): Promise<void> {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    try {
      await this.#writing.catch(() => undefined);
      await this.#file.close();
      await removeIfPresent(this.#fileSystem, this.path);
    } catch {
      // The next start removes a leftover `.tmp` file. The error that led here is the one to report.
    }
  }

  /** Writes all collected bytes. Everything is durable when the promise resolves. */
  async #flush(): Promise<void> {
    await this.#beginWrite();
    await this.#lastWrite();
  }

  /** Waits for the previous write, then starts to write the collected bytes. */
  async #beginWrite(): Promise<void> {
    await this.#lastWrite();
    const bytes = this.#collecting;
    const written = bytes.subarray(0, this.#collectedBytes);
    this.#collecting = this.#spare ?? new Uint8Array(bytes.length);
    this.#spare = bytes;
    this.#collectedBytes = 0;
    if (written.length === 0) return;
    this.#writing = this.#writeOut(written, this.#offset);
    this.#writing.catch(() => undefined); // The next call reports the error.
    this.#offset += written.length;
  }

  async #writeOut(bytes: Uint8Array, offset: number): Promise<void> {
    await this.#file.write(bytes, offset);
    await this.#file.sync();
    this.#writtenBytes = offset + bytes.length;
  }

  async #lastWrite(): Promise<void> {
    try {
      await this.#writing;
    } catch (error) {
      await this.discard();
      throw toStorageError(error, 'writing', this.path);
    }
  }
}

/** Writes a snapshot of this member's state machine. The caller must await each call before the next. */
export class SnapshotWriter implements WritingProgress {
  readonly header: SnapshotHeader;
  readonly #file: GrowingFile;
  readonly #encoder: SnapshotEncoder;
  readonly #finalName: string;
  #digest = '';

  /** See `SnapshotDirectory.create`. */
  static async open(
    fileSystem: FileSystem,
    directory: string,
    names: { readonly temporary: string; readonly final: string },
    header: SnapshotHeader,
    writeBytes?: number,
  ): Promise<SnapshotWriter> {
    const file = await GrowingFile.open(fileSystem, directory, names.temporary, 0, writeBytes);
    const writer = new SnapshotWriter(file, header, names.final);
    await file.write(writer.#encoder.header());
    return writer;
  }

  private constructor(file: GrowingFile, header: SnapshotHeader, finalName: string) {
    this.#file = file;
    this.header = header;
    this.#encoder = new SnapshotEncoder(header);
    this.#finalName = finalName;
  }

  get writtenBytes(): number {
    return this.#file.writtenBytes;
  }

  get digest(): string {
    return this.#digest;
  }

  /** Opens the file for reading while it grows. The caller must close the draft. Rejects with a StorageError. */
  async openDraft(): Promise<SnapshotDraft> {
    return new SnapshotDraft(this.#file.path, await this.#file.openForReading(), this);
  }

  /** Adds a piece of content of 1 byte to 32 MiB. Rejects with a StorageError, and the file is removed then. */
  write(content: Uint8Array): Promise<void> {
    passedOn(2 * content.length); // Counted twice: the content, and the encoded block.
    return this.#file.write(this.#encoder.block(content));
  }

  /** Completes the snapshot, which is then durable and the newest one. */
  async finish(): Promise<void> {
    const digest = this.#encoder.digest();
    await this.#file.write(this.#encoder.footer());
    await this.#file.finish(this.#finalName);
    this.#digest = digest;
  }

  /** Cancels the snapshot and removes the file. Does nothing after `finish`. */
  discard(): Promise<void> {
    return this.#file.discard();
  }
}
