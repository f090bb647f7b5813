import { type Engine, MemoryEngine } from '@quorate/kv';
import { isError } from '@quorate/protocol/internal/realms';
import type { StoreOwner } from '@quorate/storage/internal/owner';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import { ServerError } from '../server-error.ts';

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
      const { SqliteEngine } = await import('@quorate/kv/sqlite');
      return SqliteEngine.open({ directory, ...options });
    }
    case 'segments': {
      const { SegmentEngine } = await import('@quorate/kv/internal/segments');
      const opened = SegmentEngine.open({ directory, ...options });
      // With a manifest from the start, a missing one is damage. After a failure, `close` rejects with it.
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
    return await import('@quorate/kv/lmdb');
  } catch (error) {
    if (error instanceof ServerError) throw error;
    const reason = isError(error) ? error.message.split('\n')[0] : String(error);
    const message = `the engine lmdb cannot be loaded: install the package lmdb, or choose engine sqlite (${reason})`;
    throw new ServerError('engine-unavailable', message, error);
  }
}
