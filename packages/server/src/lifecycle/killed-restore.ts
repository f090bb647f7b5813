import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { scratchPrefix } from '@quorate/backup/source';
import { type FileSystem, hasUnfinishedRestore } from '@quorate/storage';

const scratchName = new RegExp(`^${scratchPrefix}[a-zA-Z\\d]{6}$`);

/**
 * Deletes the scratch folders that a killed restore has left in a data directory, so that the restore can be repeated.
 * `DataDirectory.create` deletes the remaining files. Does not touch a directory that belongs to a member, or that
 * another process uses: the restore then refuses such a directory.
 */
export async function clearKilledRestore(fileSystem: FileSystem, dataDir: string): Promise<void> {
  if (!(await hasUnfinishedRestore(fileSystem, dataDir))) return;
  const result = await fileSystem.lock(`${dataDir}/lock`);
  if (result.kind !== 'acquired') return;
  try {
    if (await hasUnfinishedRestore(fileSystem, dataDir)) await removeScratchFolders(dataDir);
  } finally {
    await result.lock.release();
  }
}

/** The caller must hold the lock of the directory. */
export async function removeScratchFolders(dataDir: string): Promise<void> {
  for (const name of await readdir(dataDir)) {
    if (scratchName.test(name)) await rm(join(dataDir, name), { recursive: true, force: true });
  }
}
