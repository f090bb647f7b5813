import nodePath from 'node:path';
import {
  createDirectories,
  listIfPresent,
  removeMatching,
  syncWithParents,
  writeMark,
} from './directory-operations.ts';
import type { FileSystem } from './file-system.ts';
import { gitIgnoreDraft, ignoreInGit } from './git-ignore.ts';
import { parseSegmentName, removeIfPresent } from './segment.ts';
import { diskErrorCode, StorageError, toStorageError } from './storage-error.ts';

/**
 * The mark of an unfinished restore. The restore creates it before any data, and finally renames it to the identity
 * file.
 */
export const restoreMark = 'restoring';

/** The snapshot at the log position of a new cluster, unfinished or complete. */
const restoredSnapshot = /^0{15}1-0{15}1\.(tmp|snapshot)$/;

/** The files that a restore writes, by folder. */
export const restoredFiles: Readonly<Record<string, RegExp>> = {
  log: /^(\d{16}\.wal|spare\.tmp)$/,
  snapshot: restoredSnapshot,
};

/** Whether a restore has begun in the directory and has not finished. Rejects with a StorageError. */
export async function hasUnfinishedRestore(fileSystem: FileSystem, path: string): Promise<boolean> {
  const names = await listIfPresent(fileSystem, path);
  if (names.includes('identity.json')) return false;
  if (names.includes(restoreMark)) return true;
  // Releases up to 0.6.0 write no mark. Their restore writes the snapshot before the log, and a member writes its log
  // first.
  const list = async (part: string) =>
    names.includes(part) ? listIfPresent(fileSystem, `${path}/${part}`) : [];
  if (!(await list('snapshot')).some((name) => restoredSnapshot.test(name))) return false;
  const hasLog = (await list('log')).some((name) => parseSegmentName(name) !== null);
  return !hasLog && (await list('state')).length === 0;
}

/**
 * The path without the separators and dots that hide the name of a missing directory, as in `C:\data\`, `data/././` or
 * `data/x/..`. A `..` after an existing folder stays, because that folder may be a link.
 */
export async function plainPath(
  fileSystem: FileSystem,
  path: string,
  paths: typeof nodePath.posix = nodePath,
): Promise<string> {
  const [parent, name] = [paths.dirname(path), paths.basename(path)];
  if (parent === path || name === '') return path;
  const above = await plainPath(fileSystem, parent, paths);
  if (name === '.') return above;
  if (name === '..' && (await isMissing(fileSystem, above))) return paths.dirname(above);
  if (above === parent) return path.slice(0, path.lastIndexOf(name) + name.length);
  return above === paths.parse(above).root ? `${above}${name}` : `${above}/${name}`;
}

/**
 * Only ENOENT counts: a folder that cannot be listed may still be traversed. Other errors show when the path is used.
 */
async function isMissing(fileSystem: FileSystem, path: string): Promise<boolean> {
  return fileSystem.list(path).then(
    () => false,
    (error: unknown) => diskErrorCode(error) === 'ENOENT',
  );
}

/**
 * Creates a missing directory with the mark in it, in one atomic step, because a script may assume that the restore is
 * complete if the directory exists. Resolves to false if the directory exists. `path` must be a `plainPath`.
 */
export async function createMarkedDirectory(fileSystem: FileSystem, path: string): Promise<boolean> {
  if (await exists(fileSystem, path)) return false;
  // The next restore reuses this folder if the process is killed here.
  const staging = `${path}.quorate-restoring`;
  try {
    await createDirectories(fileSystem, staging);
    await ignoreInGit(fileSystem, staging, gitIgnoreDraft);
    await writeMark(fileSystem, `${staging}/${restoreMark}`);
    await fileSystem.rename(staging, path);
    return true;
  } catch (error) {
    // Another process has created the directory meanwhile. The lock decides which process continues.
    if (await exists(fileSystem, path)) return false;
    // Report the caller's path, not the staging folder.
    throw toStorageError(error instanceof StorageError ? error.cause : error, 'creating', path);
  }
}

/**
 * Makes sure that the directory has the mark, durably. An existing mark stays, so that there is no moment without it.
 */
export async function markRestore(fileSystem: FileSystem, path: string): Promise<void> {
  if (!(await listIfPresent(fileSystem, path)).includes(restoreMark))
    await writeMark(fileSystem, `${path}/${restoreMark}`);
  await syncWithParents(fileSystem, path);
}

/** Durably deletes the data of an unfinished restore. The mark stays. */
export async function removeRestoredFiles(fileSystem: FileSystem, path: string): Promise<void> {
  for (const [part, names] of Object.entries(restoredFiles))
    await removeMatching(fileSystem, path, part, names);
}

/**
 * Deletes the data and the mark of an unfinished restore. The caller must hold the directory's lock. Rejects with a
 * StorageError.
 */
export async function abandonRestore(fileSystem: FileSystem, path: string): Promise<void> {
  await removeRestoredFiles(fileSystem, path);
  await removeRestoreMark(fileSystem, path);
}

export async function removeRestoreMark(fileSystem: FileSystem, path: string): Promise<void> {
  try {
    await removeIfPresent(fileSystem, `${path}/${restoreMark}`);
    await fileSystem.syncDirectory(path);
  } catch (error) {
    throw toStorageError(error, 'removing', `${path}/${restoreMark}`);
  }
}

async function exists(fileSystem: FileSystem, path: string): Promise<boolean> {
  try {
    await fileSystem.list(path);
    return true;
  } catch (error) {
    if (diskErrorCode(error) === 'ENOENT') return false;
    throw toStorageError(error, 'creating', path);
  }
}
