import { closeSync, constants, fsyncSync, mkdirSync, openSync, statfsSync } from 'node:fs';
import path from 'node:path';
import { openFile, toSpace } from '@quorate/protocol/runtime';
import { codeOf, messageOf } from '@quorate/protocol/realms';
import { diskFull, EngineError } from './engine-error.ts';

/** Windows refuses to flush a directory. NTFS journals file names, and flushing a file also writes the journal. */
export const canSyncDirectories = process.platform !== 'win32';

/**
 * Creates files and folders for another user, if root runs an engine in that user's store. Each method returns false if
 * the name is taken.
 */
export interface FileOwner {
  createFileSync(path: string, mode: number): boolean;
  createDirectorySync(path: string, mode: number): boolean;
}

/** Creates and opens a file, as `openSync` does with these flags. Throws an error of node:fs. */
export function openNewFile(file: string, flags: 'w' | 'wx+', mode: number, owner: FileOwner | null): number {
  if (owner?.createFileSync(file, mode) !== true) return openSync(file, flags, mode);
  return openSync(file, constants.O_RDWR | constants.O_NOFOLLOW);
}

/** Creates any missing files for `owner`, before a library can create them as root. Throws an EngineError. */
export function prepareFiles(files: readonly string[], mode: number, owner: FileOwner | null): void {
  for (const file of files) {
    try {
      owner?.createFileSync(file, mode);
    } catch (error) {
      throw fileSystemError(error, file);
    }
  }
}

/** Makes the names in a directory durable. Throws an EngineError. */
export function syncDirectory(directory: string): void {
  if (canSyncDirectories) flush(directory, 'r');
}

/** Like `syncFile`, but blocks. Throws an EngineError. */
export function syncFileNow(file: string): void {
  flush(file, 'r+');
}

function flush(file: string, flags: 'r' | 'r+'): void {
  try {
    const descriptor = openSync(file, flags);
    try {
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  } catch (error) {
    throw fileSystemError(error, file);
  }
}

/** Makes the content of a file durable. Rejects with an EngineError. */
export async function syncFile(file: string): Promise<void> {
  try {
    // Windows flushes only a file that is open for writing.
    const handle = await openFile(file, 'r+');
    try {
      await handle.datasync();
    } finally {
      await handle.close();
    }
  } catch (error) {
    throw fileSystemError(error, file);
  }
}

/** Creates an engine's directory if necessary, durably. Throws an EngineError. */
export function ensureDirectory(directory: string, owner: FileOwner | null = null): void {
  const firstCreated = createDirectory(directory, owner);
  if (firstCreated === null || !canSyncDirectories) return;
  // The name of each new directory is in its parent.
  const top = path.dirname(firstCreated);
  for (let parent = path.dirname(path.resolve(directory)); ; parent = path.dirname(parent)) {
    syncDirectory(parent);
    if (parent === top) return;
  }
}

/** Returns the topmost directory that was created, or null. */
function createDirectory(directory: string, owner: FileOwner | null): string | null {
  try {
    if (owner?.createDirectorySync(directory, 0o777) === true) return path.resolve(directory);
    const firstCreated = mkdirSync(directory, { recursive: true });
    return firstCreated === undefined ? null : path.resolve(firstCreated);
  } catch (error) {
    throw fileSystemError(error, directory);
  }
}

/** The space that is left on the file system of a directory, or Infinity if it reports no size. Throws an error of node:fs. */
export function freeBytes(directory: string): number {
  return toSpace(statfsSync(directory))?.freeBytes ?? Infinity;
}

/** Converts an error of node:fs. */
export function fileSystemError(error: unknown, file: string): EngineError {
  const code = codeOf(error);
  switch (code) {
    case 'EACCES':
    case 'EPERM':
    case 'EROFS':
    case 'ENOTDIR':
    case 'EEXIST':
    case 'ENOENT':
      return new EngineError('not-writable', `${file} cannot be written`, { path: file, cause: error });
    case 'ENOSPC':
    case 'EDQUOT':
      return diskFull(file, error);
    case 'EMFILE':
    case 'ENFILE':
      return new EngineError(
        'failed',
        `too many files and connections are open to use ${file}: raise the limit (ulimit -n, LimitNOFILE) or find what leaves them open, then start the member again`,
        { path: file, cause: error },
      );
    case 'ERR_ACCESS_DENIED':
      return new EngineError(
        'failed',
        `the permission model of Node.js forbids a call for ${file}: allow the call if Node.js has a flag for it, or run without the permission model (${messageOf(error)})`,
        { path: file, cause: error },
      );
    default:
      return new EngineError('failed', `${file} cannot be used`, { path: file, cause: error });
  }
}
