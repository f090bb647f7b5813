import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { EngineError } from '@quorate/kv';
import { StoreOwner } from '@quorate/storage/owner';
import { type Scratch, scratchPrefix } from '../reader/scratch-store.ts';

/** An engine in a new folder, in the data directory of a restore or else among the temporary files. Rejects with an EngineError. */
export async function openDiskScratch(dataDir?: string): Promise<Scratch> {
  const parent = dataDir ?? tmpdir();
  // After a kill, the owner's next restore must be able to delete the folder.
  const owner = dataDir === undefined ? null : StoreOwner.of(resolve(dataDir));
  const { SqliteEngine } = await import('@quorate/kv/sqlite');
  const directory = await createFolder(join(parent, scratchPrefix), owner).catch((cause: unknown) => {
    const { code, message } = cause as NodeJS.ErrnoException;
    throw new EngineError(code === 'ENOSPC' ? 'disk-full' : 'not-writable', message, { path: parent, cause });
  });
  const remove = (): Promise<void> => rm(directory, { recursive: true, force: true });
  try {
    const engine = SqliteEngine.open({ directory, owner });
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

/** Appends six random characters to `prefix`, as `mkdtemp` does. */
async function createFolder(prefix: string, owner: StoreOwner | null): Promise<string> {
  if (owner === null) return mkdtemp(prefix);
  const path = `${prefix}${randomBytes(3).toString('hex')}`;
  return (await owner.createDirectory(path, 0o700)) ? path : createFolder(prefix, owner);
}
