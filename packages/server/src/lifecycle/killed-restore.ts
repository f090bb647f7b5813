import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { scratchPrefix } from '@quorate/backup/internal/source';
import type { FileSystem } from '@quorate/storage';
import { hasUnfinishedRestore } from '@quorate/storage/internal';

const scratchName = new RegExp(`^${scratchPrefix}[a-zA-Z\\d]{6}$`);

/**
 * Deletes the scratch folders that a killed restore has left in a data directory, so that it can be repeated. `DataDirectory.create`
 * deletes the rest. It does not touch the directory of a member, or one that another process uses: the restore then refuses those.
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

/** The caller holds the lock of the directory. */
export async function removeScratchFolders(dataDir: string): Promise<void> {
  for (const name of await readdir(dataDir)) {
    if (scratchName.test(name)) await rm(join(dataDir, name), { recursive: true, force: true });
  }
}
