import { createDirectories, draftPrefix } from './directory-operations.ts';
import type { FileSystem } from './file-system.ts';
import { removeIfPresent } from './segment.ts';
import { toStorageError } from './storage-error.ts';

export const gitIgnore = '.gitignore';

/**
 * The name of a data directory's `.gitignore` until the directory has an identity. Release 2.0.0 refuses to restore
 * into a directory that has a `.gitignore`, but overlooks drafts. The draft also tells a later start that an
 * interrupted one has created the directory.
 */
export const gitIgnoreDraft = `${draftPrefix}gitignore`;

/**
 * Keeps `git add` from taking the files in a directory. Call it only for a directory that this process has just
 * created, because any other may be the user's project. Rejects with the error of the file system.
 */
export async function ignoreInGit(
  fileSystem: FileSystem,
  directory: string,
  name: string = gitIgnore,
): Promise<void> {
  await removeIfPresent(fileSystem, `${directory}/${name}`);
  const file = await fileSystem.open(`${directory}/${name}`, 'create');
  try {
    await file.write(Buffer.from('*\n'), 0);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Creates a missing data directory, which Git ignores once a member has opened it. Rejects with a StorageError. */
export async function createIgnoredDirectory(fileSystem: FileSystem, path: string): Promise<void> {
  if (!(await createDirectories(fileSystem, path))) return;
  await ignoreInGit(fileSystem, path, gitIgnoreDraft).catch((error: unknown) => {
    throw toStorageError(error, 'creating', path);
  });
}

/** Gives the draft its final name, if the directory's `names` include one. Rejects with a StorageError. */
export async function installGitIgnore(
  fileSystem: FileSystem,
  path: string,
  names: readonly string[],
): Promise<void> {
  if (!names.includes(gitIgnoreDraft) || names.includes(gitIgnore)) return;
  await fileSystem.rename(`${path}/${gitIgnoreDraft}`, `${path}/${gitIgnore}`).catch((error: unknown) => {
    throw toStorageError(error, 'writing', `${path}/${gitIgnore}`);
  });
}
