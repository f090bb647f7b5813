import { closeSync, fsyncSync, mkdirSync, openSync, statfsSync } from 'node:fs';
import { open } from 'node:fs/promises';
import path from 'node:path';
import { codeOf } from '@quorate/protocol/internal/realms';
import { diskFull, EngineError } from './engine-error.ts';

/** Windows refuses to flush a directory. NTFS has names in its journal, which the flush of a file writes. */
export const canSyncDirectories = process.platform !== 'win32';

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
    const handle = await open(file, 'r+');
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
export function ensureDirectory(directory: string): void {
  const firstCreated = createDirectory(directory);
  if (firstCreated === null || !canSyncDirectories) return;
  // The name of each new directory is in its parent.
  const top = path.dirname(firstCreated);
  for (let parent = path.dirname(path.resolve(directory)); ; parent = path.dirname(parent)) {
    syncDirectory(parent);
    if (parent === top) return;
  }
}

/** Returns the topmost directory that was created, or null. */
function createDirectory(directory: string): string | null {
  try {
    const firstCreated = mkdirSync(directory, { recursive: true });
    return firstCreated === undefined ? null : path.resolve(firstCreated);
  } catch (error) {
    throw fileSystemError(error, directory);
  }
}

/** The space that is left on the file system of a directory. Throws an error of node:fs. */
export function freeBytes(directory: string): number {
  // Blocks are counted in `frsize`, which older versions of Node.js do not report.
  const { bavail, bsize, frsize }: { bavail: number; bsize: number; frsize?: number } = statfsSync(directory);
  return bavail * (frsize ?? bsize);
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
    default:
      return new EngineError('failed', `${file} cannot be used`, { path: file, cause: error });
  }
}
