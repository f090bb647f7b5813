import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { EngineError } from '@quorate/kv';
import { type Scratch, scratchPrefix } from '../reader/scratch-store.ts';

/** An engine in a new folder in `parent`. Rejects with an EngineError. */
export async function openDiskScratch(parent: string = tmpdir()): Promise<Scratch> {
  const { SqliteEngine } = await import('@quorate/kv/sqlite');
  const directory = await mkdtemp(join(parent, scratchPrefix)).catch((cause: unknown) => {
    const { code, message } = cause as NodeJS.ErrnoException;
    throw new EngineError(code === 'ENOSPC' ? 'disk-full' : 'not-writable', message, { path: parent, cause });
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
