import { close, constants, fdatasync, fstat, fsync, open, read, write } from 'node:fs';
import * as fs from 'node:fs/promises';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { DirectFile } from './direct-file.ts';
import type { File, FileSystem, LockResult, OpenMode } from './file-system.ts';
import { NodeFileLock } from './node-file-lock.ts';
import { diskErrorCode } from './storage-error.ts';
import type { StoreOwner } from './store-owner.ts';
import { flushIfSupported, retryWhileInUse } from './windows-rules.ts';

const isWindows = process.platform === 'win32';

/**
 * Only the member's user may read its data. Windows ignores modes: a file inherits the permissions of its directory.
 */
const directoryMode = 0o700;
const fileMode = 0o600;

/**
 * On Linux a write to a file that was opened with O_DSYNC is durable when it returns, so `sync` does nothing. That
 * saves one system call and one trip to the thread pool. On other systems the flag may promise less than `fdatasync`
 * (on macOS the data stays in the drive's cache), so `sync` calls `fdatasync`.
 */
const writesAreDurable = process.platform === 'linux';

const durably = writesAreDurable ? constants.O_DSYNC : 0;

const openFlags = {
  read: constants.O_RDONLY,
  write: constants.O_RDWR | durably,
  create: constants.O_RDWR | constants.O_CREAT | constants.O_EXCL | durably,
} as const;

/** The real disk. */
export class NodeFileSystem implements FileSystem {
  readonly #owner: StoreOwner | null;

  constructor();
  /** @internal New files and directories are given to `owner`. */
  constructor(owner: StoreOwner | null);
  constructor(owner: StoreOwner | null = null) {
    this.#owner = owner;
  }

  async open(path: string, mode: OpenMode): Promise<File> {
    if (mode === 'create-blocks') return bypassCache(await this.open(path, 'create'), path);
    const isCreated =
      mode === 'create' && this.#owner !== null && (await this.#owner.createFile(path, fileMode));
    const flags = isCreated ? openFlags.write | constants.O_NOFOLLOW : openFlags[mode];
    // A FileHandle would double the CPU time of every write, so this uses a descriptor and callbacks.
    return new NodeFile(await openDescriptor(path, flags));
  }

  async list(directory: string): Promise<readonly string[]> {
    return fs.readdir(directory);
  }

  async makeDirectory(path: string): Promise<boolean> {
    if (this.#owner !== null && (await this.#owner.createDirectory(path, directoryMode))) return true;
    try {
      await fs.mkdir(path, { mode: directoryMode });
      return true;
    } catch (error) {
      // For the root of a drive Windows reports EPERM.
      const mayExist = diskErrorCode(error) === 'EEXIST' || dirname(path) === path;
      if (mayExist && (await fs.stat(path)).isDirectory()) return false;
      throw error;
    }
  }

  async rename(from: string, to: string): Promise<void> {
    await changeName(async () => fs.rename(from, to));
  }

  async remove(path: string): Promise<void> {
    await changeName(async () => fs.unlink(path));
  }

  async syncDirectory(path: string): Promise<void> {
    // Windows flushes only what is open for writing. POSIX opens a directory only for reading.
    const handle = await fs.open(path, isWindows ? 'r+' : 'r');
    // As in `openFile` of @quorate/protocol: the handles of Yarn's Plug'n'Play cannot flush.
    const directory = 'pnp' in process.versions ? { sync: async () => promisify(fsync)(handle.fd) } : handle;
    try {
      await (isWindows ? flushIfSupported(directory) : directory.sync());
    } finally {
      await handle.close();
    }
  }

  async lock(path: string): Promise<LockResult> {
    return NodeFileLock.take(path, this.#owner);
  }
}

class NodeFile implements File {
  readonly #descriptor: number;

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  size(): Promise<number> {
    return new Promise((resolve, reject) => {
      fstat(this.#descriptor, (error, stats) => (error === null ? resolve(stats.size) : reject(error)));
    });
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < target.length) {
      const count = await this.#readSome(target, done, position + done);
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  async write(source: Uint8Array, position: number): Promise<void> {
    let done = 0;
    while (done < source.length) done += await this.#writeSome(source, done, position + done);
  }

  async sync(): Promise<void> {
    if (!writesAreDurable) await this.#syncData();
  }

  close(): Promise<void> {
    return new Promise((resolve, reject) => {
      close(this.#descriptor, (error) => (error ? reject(error) : resolve()));
    });
  }

  #syncData(): Promise<void> {
    return new Promise((resolve, reject) => {
      fdatasync(this.#descriptor, (error) => (error === null ? resolve() : reject(error)));
    });
  }

  #readSome(target: Uint8Array, done: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      read(this.#descriptor, target, done, target.length - done, position, (error, count) =>
        error === null ? resolve(count) : reject(error),
      );
    });
  }

  #writeSome(source: Uint8Array, done: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      write(this.#descriptor, source, done, source.length - done, position, (error, count) =>
        error === null ? resolve(count) : reject(error),
      );
    });
  }
}

function changeName(change: () => Promise<void>): Promise<void> {
  return isWindows ? retryWhileInUse(change) : change();
}

/** Wraps `file` in a `DirectFile`, unless direct I/O is not supported here. Closes `file` after any other error. */
async function bypassCache(file: File, path: string): Promise<File> {
  if (process.platform !== 'linux') return file;
  try {
    return new DirectFile(
      file,
      new NodeFile(await openDescriptor(path, openFlags.write | constants.O_DIRECT)),
    );
  } catch (error) {
    if (diskErrorCode(error) === 'EINVAL') return file;
    await file.close();
    throw error;
  }
}

function openDescriptor(path: string, flags: number): Promise<number> {
  return new Promise((resolve, reject) => {
    open(path, flags, fileMode, (error, descriptor) =>
      error === null ? resolve(descriptor) : reject(error),
    );
  });
}
