import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { toStorageError } from '@quorate/storage';
import type { Scratch } from '../reader/store-aside.ts';

/** An engine in the system's temporary directory. */
export async function openDiskScratch(): Promise<Scratch> {
  const { SqliteEngine } = await import('@quorate/kv/sqlite');
  const directory = await mkdtemp(join(tmpdir(), 'quorate-backup-')).catch((error: unknown) => {
    throw toStorageError(error, 'writing', tmpdir());
  });
  const remove = (): Promise<void> => rm(directory, { recursive: true, force: true });
  try {
    const engine = SqliteEngine.open({ directory });
    const pause = async (): Promise<void> => {
      await setImmediate();
      while (engine.upkeep === 'finishing') await setTimeout(1);
    };
    return { engine, pause, remove };
  } catch (error) {
    await remove();
    throw error;
  }
}
