import { dirname } from 'node:path';
import type { FileSystem } from './file-system.ts';
import { removeIfPresent } from './segment.ts';
import { diskErrorCode, toStorageError } from './storage-error.ts';

/**
 * The name prefix of an empty file or folder that root is about to give to the store's owner (see `StoreOwner`). Such a
 * draft is left behind only if the process is killed.
 */
export const draftPrefix = '.quorate-draft-';

/** Creates a directory and its missing parents. Their names are not durable yet. Resolves to false if it exists. */
export async function createDirectories(fileSystem: FileSystem, path: string): Promise<boolean> {
  const parent = dirname(path);
  try {
    return await fileSystem.makeDirectory(path);
  } catch (error) {
    if (diskErrorCode(error) !== 'ENOENT' || parent === path) throw toStorageError(error, 'creating', path);
    await createDirectories(fileSystem, parent);
    // Try only once more: in some places the parent exists, and creating a directory still fails with ENOENT.
    return fileSystem.makeDirectory(path).catch((again: unknown) => {
      throw toStorageError(again, 'creating', path);
    });
  }
}

/**
 * Makes the names in a directory and in all its parents durable, because an interrupted start may have created any of
 * them. It stops at the first directory that this user cannot access, because this user has created nothing there.
 */
export async function syncWithParents(fileSystem: FileSystem, path: string): Promise<void> {
  try {
    await fileSystem.syncDirectory(path);
  } catch (error) {
    if (foreignDirectoryCodes.has(diskErrorCode(error) ?? '')) return;
    throw toStorageError(error, 'creating', path);
  }
  const parent = dirname(path);
  if (parent !== path) await syncWithParents(fileSystem, parent);
}

/** The error codes for directories that belong to other users or programs, are read-only, or are not real. */
const foreignDirectoryCodes: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EBUSY', 'EROFS', 'EINVAL']);

export async function listIfPresent(fileSystem: FileSystem, directory: string): Promise<readonly string[]> {
  try {
    return await fileSystem.list(directory);
  } catch (error) {
    if (diskErrorCode(error) === 'ENOENT') return [];
    throw toStorageError(error, 'listing', directory);
  }
}

/** Creates an empty file, in place of any earlier one. It is durable when the promise resolves. */
export async function writeMark(fileSystem: FileSystem, path: string): Promise<void> {
  try {
    await removeIfPresent(fileSystem, path);
    const file = await fileSystem.open(path, 'create');
    await file.close();
    await fileSystem.syncDirectory(dirname(path));
  } catch (error) {
    throw toStorageError(error, 'writing', path);
  }
}

/** Removes a file that `writeMark` has created. The removal is durable when the promise resolves. */
export async function removeMark(fileSystem: FileSystem, path: string): Promise<void> {
  try {
    await removeIfPresent(fileSystem, path);
    await fileSystem.syncDirectory(dirname(path));
  } catch (error) {
    throw toStorageError(error, 'removing', path);
  }
}

/** Durably deletes the files that match `names` in one folder of a data directory. */
export async function removeMatching(
  fileSystem: FileSystem,
  path: string,
  part: string,
  names: RegExp,
): Promise<void> {
  if (!(await listIfPresent(fileSystem, path)).includes(part)) return;
  const directory = `${path}/${part}`;
  try {
    for (const name of await fileSystem.list(directory)) {
      if (names.test(name)) await fileSystem.remove(`${directory}/${name}`);
    }
    // Sync even if nothing was removed: an interrupted attempt may have removed the files without a sync.
    await fileSystem.syncDirectory(directory);
  } catch (error) {
    throw toStorageError(error, 'discarding the data in', path);
  }
}
