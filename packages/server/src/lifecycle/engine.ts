import { existsSync } from 'node:fs';
import { type Engine, MemoryEngine } from '@quorate/kv';
import { importOnce } from '@quorate/protocol/runtime';
import { isError } from '@quorate/protocol/realms';
import type { StoreOwner } from '@quorate/storage/owner';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import { ServerError } from '../server-error.ts';

export const importSqlite = importOnce(async () => import('@quorate/kv/sqlite'));
export const importSegments = importOnce(async () => import('@quorate/kv/segments'));
const importLmdbModule = importOnce(async () => import('@quorate/kv/lmdb'));

/**
 * Opens the configured engine in the member's state directory, and loads only that engine's code. Rejects with a
 * `ServerError` or an `EngineError`.
 */
export async function openEngine(
  engine: ServerConfiguration['engine'],
  directory: string,
  options: { readonly owner?: StoreOwner | null; readonly logBytes?: number } = {},
): Promise<Engine> {
  switch (engine) {
    case 'memory':
      return new MemoryEngine();
    case 'sqlite': {
      const { SqliteEngine } = await importSqlite();
      return SqliteEngine.open({ directory, ...options });
    }
    case 'segments': {
      const { SegmentEngine } = await importSegments();
      const opened = SegmentEngine.open({ directory, ...options });
      // Sync to write the manifest at once, so that a missing manifest always means damage. If the sync fails, `close`
      // rejects with that error.
      await opened.sync().catch(async () => opened.close());
      return opened;
    }
    case 'lmdb': {
      const { LmdbEngine } = await importLmdb();
      return LmdbEngine.open({ directory, ...options });
    }
  }
}

/** Loads lmdb if a start needs it: as the engine, or to copy its data into `segments`. Rejects with a `ServerError`. */
export async function importLmdbIfNeeded({ engine, dataDir }: ServerConfiguration): Promise<void> {
  if (engine === 'lmdb' || (engine === 'segments' && existsSync(`${dataDir}/state/data.mdb`)))
    await importLmdb();
}

async function importLmdb(): Promise<typeof import('@quorate/kv/lmdb')> {
  try {
    const module = await importLmdbModule();
    module.LmdbEngine.load();
    return module;
  } catch (error) {
    if (error instanceof ServerError) throw error;
    const reason = isError(error) ? error.message.split('\n')[0] : String(error);
    const message = `the engine lmdb cannot be loaded: install the package lmdb with "npm install lmdb@latest", and add -g if Quorate is installed globally (${reason})`;
    throw new ServerError('engine-unavailable', message, error);
  }
}
