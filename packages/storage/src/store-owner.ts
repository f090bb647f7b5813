import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { lstat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { draftPrefix } from './directory-operations.ts';
import { diskErrorCode } from './storage-error.ts';

/** The codes by which a file system, a container, a quota or the permission model of Node.js forbids a call. */
const forbiddenCodes = ['EPERM', 'EACCES', 'EINVAL', 'ENOTSUP', 'ENOSYS', 'EDQUOT', 'ERR_ACCESS_DENIED'];
const writableByOthers = 0o022;

/**
 * The user who owns a store. A process that runs as root makes this user the owner of the files that it creates, as
 * SQLite does with its journals. Otherwise one script under `sudo` would lock the service out.
 *
 * Root creates a file or folder as an empty draft, changes its owner through the descriptor, and only then gives it its
 * final name. So root never gives away an existing file or the target of a link, and a kill leaves at most a draft that
 * nothing opens. If the system forbids the change of owner, or root could not open the file afterwards, root keeps the
 * file. Other system errors are thrown.
 */
export class StoreOwner {
  readonly #uid: number;
  readonly #gid: number;

  private constructor({ uid, gid }: fs.Stats) {
    this.#uid = uid;
    this.#gid = gid;
  }

  /**
   * The owner of `identity.json`, or else of the directory, or else of the folder in which the directory will be
   * created. Null if there is nothing to give away, because this process is not root or the store is root's.
   */
  static of(dataDir: string): StoreOwner | null {
    if (process.geteuid?.() !== 0) return null;
    let found = ifVisible(() => fs.lstatSync(`${dataDir}/identity.json`));
    for (let folder = dataDir; found === null; folder = dirname(folder)) {
      found = ifVisible(() => fs.statSync(folder));
      if (dirname(folder) === folder) break;
    }
    return found === null || found.uid === 0 ? null : new StoreOwner(found);
  }

  /** Like `of`, for a file that the user may put anywhere. Null unless the file's folder has that owner too. */
  static ofFile(dataDir: string, file: string): StoreOwner | null {
    const owner = StoreOwner.of(dataDir);
    const local = owner === null ? null : StoreOwner.of(dirname(file));
    return owner !== null && local !== null && local.#uid === owner.#uid ? owner : null;
  }

  /**
   * Creates an empty file. Returns false if the name is taken. Never opens an existing file, because closing the
   * descriptor would release this process's locks on that file.
   */
  createFileSync(path: string, mode: number): boolean {
    if (fs.lstatSync(path, { throwIfNoEntry: false }) !== undefined) return false;
    const draft = draftBeside(path);
    try {
      this.#createInPlace(draft, mode);
      // Unlike a rename, a hard link never replaces a file. Some file systems have no hard links.
      if (!isAllowed(() => fs.linkSync(draft, path))) this.#createInPlace(path, mode);
      return true;
    } catch (error) {
      if (diskErrorCode(error) === 'EEXIST') return false;
      throw error;
    } finally {
      fs.rmSync(draft, { force: true });
    }
  }

  /** Creates a folder in an existing parent. Returns false if the name is taken. */
  createDirectorySync(path: string, mode: number): boolean {
    if (fs.lstatSync(path, { throwIfNoEntry: false }) !== undefined) return false;
    const draft = draftBeside(path);
    fs.mkdirSync(draft, { mode });
    try {
      const { O_RDONLY, O_DIRECTORY, O_NOFOLLOW } = fs.constants;
      const descriptor = fs.openSync(draft, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
      try {
        // `mkdir` returns no descriptor, so another folder may have taken the draft's name.
        if (fs.readdirSync(draft).length === 0) this.#give(descriptor, draft);
      } finally {
        fs.closeSync(descriptor);
      }
      fs.renameSync(draft, path);
      return true;
    } catch (error) {
      fs.rmdirSync(draft);
      if (['EEXIST', 'ENOTEMPTY'].includes(diskErrorCode(error) ?? '')) return false;
      throw error;
    }
  }

  /** Like `createFileSync`, but an already hung mount does not block the event loop. */
  async createFile(path: string, mode: number): Promise<boolean> {
    return (await isFree(path)) && this.createFileSync(path, mode);
  }

  /** Like `createDirectorySync`, but an already hung mount does not block the event loop. */
  async createDirectory(path: string, mode: number): Promise<boolean> {
    return (await isFree(path)) && this.createDirectorySync(path, mode);
  }

  /**
   * Gives away a socket that this process has just bound. Uses the path, because a socket's descriptor does not refer
   * to its file.
   */
  giveSocket(path: string): void {
    const found = fs.lstatSync(path);
    if (found.isSocket() && found.nlink === 1)
      this.#change(path, found, (uid, gid) => fs.lchownSync(path, uid, gid));
  }

  #createInPlace(path: string, mode: number): void {
    const descriptor = fs.openSync(path, 'wx', mode);
    try {
      this.#give(descriptor, path);
    } finally {
      fs.closeSync(descriptor);
    }
  }

  #give(descriptor: number, path: string): void {
    this.#change(path, fs.fstatSync(descriptor), (uid, gid) => fs.fchownSync(descriptor, uid, gid));
  }

  #change(path: string, before: fs.Stats, chown: (uid: number, gid: number) => void): void {
    if (!this.#mayHaveFilesIn(dirname(path)) || !isAllowed(() => chown(this.#uid, this.#gid))) return;
    // In a container, root may have the capability to change owners, but not that to open the files of others.
    if (!isAllowed(() => fs.accessSync(path, fs.constants.R_OK | fs.constants.W_OK)))
      chown(before.uid, before.gid);
  }

  /**
   * Whether root may give away files in this folder. A symbolic link may lead to another disk of the owner, but must
   * not give the owner a file in a folder where that user cannot write.
   */
  #mayHaveFilesIn(folder: string): boolean {
    const { uid, mode } = fs.statSync(folder);
    return (
      uid === this.#uid || (mode & writableByOthers) !== 0 || fs.realpathSync(folder) === resolve(folder)
    );
  }
}

function draftBeside(path: string): string {
  return `${dirname(path)}/${draftPrefix}${randomUUID()}`;
}

/** Makes a call, and returns false if the system forbids it. */
function isAllowed(call: () => void): boolean {
  try {
    call();
    return true;
  } catch (error) {
    if (forbiddenCodes.includes(diskErrorCode(error) ?? '')) return false;
    throw error;
  }
}

/** Null for a path that is missing or unusable. An unusable path is reported later, when the store is opened. */
function ifVisible(look: () => fs.Stats): fs.Stats | null {
  try {
    return look();
  } catch (error) {
    const codes = ['ENOENT', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG', ...forbiddenCodes];
    if (codes.includes(diskErrorCode(error) ?? '')) return null;
    throw error;
  }
}

async function isFree(path: string): Promise<boolean> {
  try {
    await lstat(path);
    return false;
  } catch (error) {
    if (diskErrorCode(error) === 'ENOENT') return true;
    throw error;
  }
}
