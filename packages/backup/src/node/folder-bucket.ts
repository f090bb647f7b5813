import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { openFile } from '@quorate/protocol/runtime';
import { isBytes } from '@quorate/protocol/realms';
import { diskErrorCode, ignoreInGit } from '@quorate/storage';
import type { StoreOwner } from '@quorate/storage/owner';
import { NodeFileSystem } from '@quorate/storage/node';
import {
  assertObjectName,
  type Bucket,
  BucketError,
  compareNames,
  type CreateOutcome,
  isObjectName,
  type ListedObject,
  type ListOptions,
  type ObjectContent,
} from '../format/bucket.ts';
import { systemClock } from './clock.ts';
import { HangGuard } from './hang-guard.ts';

const pieceBytes = 256 * 1024;
/** A draft that has not grown for this long belongs to a writer that was killed. */
const draftMaxAgeMs = 60 * 60 * 1000;
const linkAttemptsMax = 5;

/**
 * A bucket in a folder, which several processes may share. An object is written to `.drafts/`, flushed, and then gets its name
 * as a hard link: unlike a rename, that fails if the name is taken. The folder is made by the first write.
 */
export class FolderBucket implements Bucket {
  readonly url: string;
  readonly #root: string;
  readonly #drafts: string;
  readonly #guard: HangGuard;
  readonly #owner: StoreOwner | null;
  readonly #disk: NodeFileSystem;

  /** `owner` gets the objects and folders that are created. */
  constructor(url: string, path: string, owner: StoreOwner | null = null) {
    this.#owner = owner;
    this.#disk = new NodeFileSystem(owner);
    this.url = url;
    this.#root = resolve(path);
    this.#drafts = join(this.#root, '.drafts');
    this.#guard = new HangGuard(url, systemClock);
  }

  async create(name: string, content: ObjectContent, signal?: AbortSignal): Promise<CreateOutcome> {
    return this.#guard.run(async () => this.#create(name, content, signal), signal);
  }

  read(name: string, signal?: AbortSignal): AsyncIterable<Uint8Array> {
    return this.#guard.iterate(this.#read(name, signal), signal);
  }

  list(prefix: string, options: ListOptions = {}, signal?: AbortSignal): AsyncIterable<ListedObject> {
    return this.#guard.iterate(this.#list(prefix, options, signal), signal);
  }

  async remove(name: string, signal?: AbortSignal): Promise<void> {
    return this.#guard.run(async () => this.#remove(name), signal);
  }

  async #create(name: string, content: ObjectContent, signal?: AbortSignal): Promise<CreateOutcome> {
    const path = this.#pathOf(name);
    const draft = join(this.#drafts, randomUUID());
    const write = <T>(step: () => Promise<T>): Promise<T> => this.#explained('write', step);
    await write(async () => this.#makeDirectory(this.#drafts));
    await write(async () => this.#removeOldDrafts());
    const file = await write(async () => this.#openDraft(draft));
    try {
      try {
        for await (const piece of isBytes(content) ? [content] : content) {
          signal?.throwIfAborted();
          await write(async () => file.writeFile(piece));
        }
        await write(async () => file.sync());
      } finally {
        await write(async () => file.close());
      }
      signal?.throwIfAborted();
      return await write(async () => this.#publish(draft, path));
    } finally {
      await write(async () => unlessGone(this.#disk.remove(draft)));
    }
  }

  async #openDraft(draft: string): Promise<fs.FileHandle> {
    if ((await this.#owner?.createFile(draft, 0o600)) !== true) return openFile(draft, 'wx', 0o600);
    return openFile(draft, fs.constants.O_WRONLY | fs.constants.O_NOFOLLOW);
  }

  async *#read(name: string, signal?: AbortSignal): AsyncGenerator<Uint8Array, void> {
    const path = this.#pathOf(name);
    const file = await this.#explained('read', async () => unlessGone(openFile(path, 'r')));
    if (file === null) throw new BucketError('missing', `${this.url}/${name} does not exist`);
    try {
      const { size } = await this.#explained('read', async () => file.stat());
      for (let offset = 0; offset < size; ) {
        signal?.throwIfAborted();
        const piece = Buffer.allocUnsafe(Math.min(pieceBytes, size - offset));
        const { bytesRead } = await this.#explained('read', async () =>
          file.read(piece, 0, piece.length, offset),
        );
        if (bytesRead === 0) return;
        offset += bytesRead;
        yield piece.subarray(0, bytesRead);
      }
    } finally {
      await this.#guard.step(async () => file.close());
    }
  }

  async *#list(
    prefix: string,
    options: ListOptions,
    signal?: AbortSignal,
  ): AsyncGenerator<ListedObject, void> {
    const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
    if (folder !== '' && !isObjectName(folder.slice(0, -1))) return;
    const after = options.after ?? '';
    const entries = await this.#explained('list', async () =>
      unlessGone(fs.readdir(join(this.#root, folder), { withFileTypes: true })),
    );
    const names = (entries ?? [])
      .filter((entry) => isObjectName(entry.name))
      .map((entry) => `${folder}${entry.name}${entry.isDirectory() ? '/' : ''}`)
      .filter((name) => name.startsWith(prefix));
    for (const name of names.toSorted(compareNames)) {
      signal?.throwIfAborted();
      const isLater = compareNames(name, after) > 0;
      if (!name.endsWith('/')) {
        const stats = isLater
          ? await this.#explained('list', async () => unlessGone(fs.stat(join(this.#root, name))))
          : null;
        if (stats?.isFile() === true) yield { name, sizeBytes: stats.size };
      } else if (options.folders === true) {
        if (isLater && (await this.#hasObjects(name, signal))) yield { name, sizeBytes: 0 };
      } else if (isLater || after.startsWith(name)) {
        yield* this.#list(name, options, signal);
      }
    }
  }

  async #remove(name: string): Promise<void> {
    const path = this.#pathOf(name);
    await this.#explained('remove from', async () => unlessGone(this.#disk.remove(path)));
    await this.#explained('remove from', async () => this.#removeEmptyFolders(dirname(path)));
  }

  #pathOf(name: string): string {
    assertObjectName(name);
    return join(this.#root, name);
  }

  async #hasObjects(folder: string, signal: AbortSignal | undefined): Promise<boolean> {
    for await (const _ of this.#list(folder, {}, signal)) return true;
    return false;
  }

  async #publish(draft: string, path: string): Promise<CreateOutcome> {
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#makeDirectory(dirname(path));
        const outcome = await link(draft, path);
        // Another writer may have made the folders or the object, and died before it flushed them.
        for (let folder = path; folder !== this.#root; ) {
          folder = dirname(folder);
          await this.#disk.syncDirectory(folder);
        }
        return outcome;
      } catch (error) {
        // A `remove` takes away a folder that is empty.
        if (diskErrorCode(error) !== 'ENOENT' || attempt === linkAttemptsMax) throw error;
      }
    }
  }

  async #makeDirectory(path: string): Promise<void> {
    if ((await unlessGone(fs.stat(path))) !== null) return;
    if (dirname(path) !== path) await this.#makeDirectory(dirname(path));
    if (!(await this.#disk.makeDirectory(path))) return;
    if (path === this.#root) await ignoreInGit(this.#disk, path);
    await this.#disk.syncDirectory(dirname(path));
  }

  /** A writer that was only slow loses its draft, and fails. */
  async #removeOldDrafts(): Promise<void> {
    for (const name of await fs.readdir(this.#drafts)) {
      const path = join(this.#drafts, name);
      const stats = await unlessGone(fs.lstat(path));
      if (stats?.isFile() === true && Date.now() - stats.mtimeMs > draftMaxAgeMs) {
        await unlessGone(this.#disk.remove(path));
      }
    }
  }

  async #removeEmptyFolders(deepest: string): Promise<void> {
    try {
      for (let folder = deepest; folder !== this.#root; folder = dirname(folder)) await fs.rmdir(folder);
    } catch (error) {
      if (!['ENOTEMPTY', 'EEXIST', 'ENOENT', 'EBUSY'].includes(diskErrorCode(error) ?? '')) throw error;
    }
  }

  async #explained<T>(action: string, step: () => Promise<T>): Promise<T> {
    try {
      return await this.#guard.step(step);
    } catch (error) {
      throw folderError(`cannot ${action} ${this.url}`, error);
    }
  }
}

async function link(draft: string, path: string): Promise<CreateOutcome> {
  try {
    await fs.link(draft, path);
    return 'created';
  } catch (error) {
    if (diskErrorCode(error) !== 'EEXIST') throw error;
    // NFS reports EEXIST for a link that it made, if it had to send the request again.
    return (await fs.stat(draft)).nlink > 1 ? 'created' : 'exists';
  }
}

async function unlessGone<T>(step: Promise<T>): Promise<T | null> {
  try {
    return await step;
  } catch (error) {
    if (diskErrorCode(error) === 'ENOENT') return null;
    throw error;
  }
}

/** Turns an error of the file system into one that says what to do. */
export function folderError(failure: string, cause: unknown): unknown {
  const code = diskErrorCode(cause);
  if (code === null) return cause;
  const { syscall, message } = cause as NodeJS.ErrnoException;
  const error = (kind: BucketError['code'], reason: string): BucketError =>
    new BucketError(kind, `${failure}: ${reason}`, { cause });
  if (syscall === 'link' && ['EPERM', 'ENOTSUP', 'ENOSYS', 'EISDIR'].includes(code)) {
    return error(
      'denied',
      'its file system has no hard links; use one that has, such as ext4, NTFS or NFS, or use S3',
    );
  }
  switch (code) {
    case 'ENOSPC':
    case 'EDQUOT':
    case 'EFBIG':
      return error('full', 'its disk is full; make room, or keep backups for a shorter time');
    case 'EACCES':
    case 'EPERM':
      return error(
        'denied',
        `the user of this process has no permission; give it access to the folder (${message})`,
      );
    case 'EROFS':
      return error('denied', 'its file system is read-only; mount it for writing, or choose another folder');
    case 'ENOTDIR':
    case 'EEXIST':
      return error('denied', `a file is where a folder must be; check the URL (${message})`);
    default:
      return error('unavailable', message);
  }
}
