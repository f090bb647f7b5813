import { randomUUID } from 'node:crypto';
import type { Stats } from 'node:fs';
import { type FileHandle, open, stat, statfs, unlink } from 'node:fs/promises';
import { tmpdir, totalmem } from 'node:os';
import { join, resolve } from 'node:path';
import { toSpace } from '@quorate/protocol/runtime';
import { chunksOf } from '../byte-source.ts';
import { CliError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { fileError } from '../file-error.ts';

const chunkBytes = 64 * 1024;
/** A short pipe needs no temporary file, so it works where nothing is writable. */
const headMaxBytes = 16 * 1024 ** 2;
/** Room for the log of a member that shares the disk. A small disk keeps a quarter of its size instead. */
const reserveBytes = 512 * 1024 ** 2;
/** tmpfs and ramfs, as statfs(2) of Linux names them. */
const memoryFileSystems = [0x01021994, 0x858458f6];
const spoolHint =
  'Nothing was written. Name a regular file, or set TMPDIR to a writable disk with more room.';

/** Input that gives the same bytes each time that it is read. */
export type ImportSource = AsyncDisposable & { chunks(): AsyncIterable<Uint8Array> };

/** `-` means standard input. All that is no regular file counts as a pipe. */
export async function openImportSource(path: string, context: Context): Promise<ImportSource> {
  const file = resolve(context.directory, path);
  try {
    if (path === '-' || !(await stat(file)).isFile())
      return new Spool(chunksOf(path, context), context.environment['TMPDIR'] || tmpdir());
    const handle = await open(file);
    const opened = await handle.stat();
    return { chunks: () => readFromStart(handle, path, opened), [Symbol.asyncDispose]: () => handle.close() };
  } catch (cause) {
    throw fileError('cannot read', path, cause);
  }
}

/** With `opened`, rejects if the file has been modified since then. */
async function* readFromStart(handle: FileHandle, name: string, opened?: Stats): AsyncGenerator<Uint8Array> {
  for (let position = 0; ; ) {
    const { buffer, bytesRead } = await handle
      .read({ buffer: Buffer.allocUnsafe(chunkBytes), position })
      .catch((cause: unknown) => Promise.reject(fileError('cannot read', name, cause)));
    const now = opened && (await handle.stat());
    if (now?.size !== opened?.size || now?.mtimeMs !== opened?.mtimeMs)
      throw new CliError(`${name} has changed during the import`, { hint: 'Wait until it is complete.' });
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

/** Keeps what has been read from a pipe: the start in memory, and the rest in a private file without a name. */
class Spool implements ImportSource {
  readonly #pipe: AsyncIterable<Uint8Array>;
  readonly #directory: string;
  readonly #head = Buffer.allocUnsafe(headMaxBytes);
  #headBytes = 0;
  #file: FileHandle | null = null;
  #fileBytes = 0;

  constructor(pipe: AsyncIterable<Uint8Array>, directory: string) {
    this.#pipe = pipe;
    this.#directory = directory;
  }

  async *chunks(): AsyncGenerator<Uint8Array> {
    for (let start = 0; start < this.#headBytes; start += chunkBytes)
      yield this.#head.subarray(start, Math.min(start + chunkBytes, this.#headBytes));
    if (this.#file !== null) yield* readFromStart(this.#file, `the copy of the input in ${this.#directory}`);
    for await (const chunk of this.#pipe) {
      await this.#keep(chunk).catch((cause: unknown) => {
        const { message } = fileError('cannot copy the input to', this.#directory, cause);
        throw cause instanceof CliError ? cause : new CliError(message, { hint: spoolHint, cause });
      });
      yield chunk;
    }
  }

  async #keep(chunk: Uint8Array): Promise<void> {
    if (this.#file === null && this.#headBytes + chunk.length <= headMaxBytes) {
      this.#head.set(chunk, this.#headBytes);
      this.#headBytes += chunk.length;
      return;
    }
    if (chunk.length > (await this.#roomBytes()))
      throw new CliError(`${this.#directory} has too little room for a copy of the input`, {
        hint: spoolHint,
      });
    if (this.#file === null) {
      const path = join(this.#directory, `quorate-import-${randomUUID()}`);
      this.#file = await open(path, 'wx+', 0o600);
      await unlink(path);
    }
    await this.#file.appendFile(chunk);
    this.#fileBytes += chunk.length;
  }

  async #roomBytes(): Promise<number> {
    const counts = await statfs(this.#directory);
    const space = toSpace(counts);
    const onDisk = space === null ? Infinity : space.freeBytes - Math.min(reserveBytes, space.sizeBytes / 4);
    if (!memoryFileSystems.includes(counts.type)) return onDisk;
    // Such files count against the memory limit of a container, whatever size their file system reports.
    return Math.min(
      onDisk,
      Math.min(process.constrainedMemory() || Infinity, totalmem()) / 2 - this.#fileBytes,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close();
  }
}
