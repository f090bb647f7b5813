import { type Engine, MemoryEngine } from '@quorate/kv';
import { importOnce } from '@quorate/protocol/internal';
import { isError } from '@quorate/protocol/internal/realms';
import type { StoreOwner } from '@quorate/storage/internal/owner';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import { ServerError } from '../server-error.ts';

export const importSqlite = importOnce(async () => import('@quorate/kv/sqlite'));
export const importSegments = importOnce(async () => import('@quorate/kv/internal/segments'));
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

export async function importLmdb(): Promise<typeof import('@quorate/kv/lmdb')> {
  try {
    return await importLmdbModule();
  } catch (error) {
    if (error instanceof ServerError) throw error;
    const reason = isError(error) ? error.message.split('\n')[0] : String(error);
    const message = `the engine lmdb cannot be loaded: install the package lmdb, or choose engine sqlite (${reason})`;
    throw new ServerError('engine-unavailable', message, error);
  }
}
