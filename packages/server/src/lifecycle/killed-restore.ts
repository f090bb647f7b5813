import { existsSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { scratchPrefix } from '@quorate/backup/internal/source';
import type { FileSystem } from '@quorate/storage';

const scratchName = new RegExp(`^${scratchPrefix}[a-zA-Z\\d]{6}$`);
/** The unfinished snapshot at the log position of a new cluster, which no running member writes. */
const unfinishedSnapshot = 'snapshot/0000000000000001-0000000000000001.tmp';

/**
 * Deletes what a killed restore has left in a data directory, so that it can be repeated. It does not touch the directory of a
 * member, or one that another process uses: the restore then refuses those.
 */
export async function clearKilledRestore(fileSystem: FileSystem, dataDir: string): Promise<void> {
  // A restore writes this file from before it builds any state until it is nearly done.
  if (!existsSync(join(dataDir, unfinishedSnapshot))) return;
  const result = await fileSystem.lock(`${dataDir}/lock`);
  if (result.kind !== 'acquired') return;
  try {
    const names = await readdir(dataDir);
    if (names.includes('identity.json')) return;
    for (const name of [...names.filter((each) => scratchName.test(each)), unfinishedSnapshot]) {
      await rm(join(dataDir, name), { recursive: true, force: true });
    }
  } finally {
    await result.lock.release();
  }
}
