import { BackupError } from '../format/backup-error.ts';
import { type Catalog, keptFrom } from '../format/catalog.ts';
import type { ChainId } from '../format/object-name.ts';
import type { BackupSource } from './chain-reader.ts';

/** Throws if `error` is that of a missing object, and retention has removed the state at `index` since the listing. */
export async function throwIfExpired(
  { source, catalog }: { readonly source: BackupSource; readonly catalog: Catalog },
  chain: ChainId,
  index: number,
  error: unknown,
): Promise<void> {
  if (!(error instanceof BackupError) || error.code !== 'missing') return;
  if (index >= (await keptFrom(source.bucket, catalog, chain, source.signal))) return;
  throw new BackupError(
    'moment',
    'this state has expired while it was read: a running cluster removes what is older than its retention. Stop that cluster or lengthen its retention, and choose a later moment',
    { cause: error },
  );
}
