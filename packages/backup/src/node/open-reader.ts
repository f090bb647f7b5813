import { readCatalog } from '../format/catalog.ts';
import { BackupReader } from '../reader/backup-reader.ts';
import type { ChainFilter } from '../reader/choose-span.ts';
import type { BucketOptions } from './bucket-url.ts';
import { openDiskScratch } from './disk-scratch.ts';
import { checkJoinedKey } from './joined-key.ts';
import { readBackupKey } from './key-file.ts';
import { openBucket } from './open-bucket.ts';
import { createSealer } from './sealer.ts';

export type BackupReaderOptions = ChainFilter & {
  readonly url: string;
  readonly keyFile?: string | undefined;
  readonly bucket?: BucketOptions | undefined;
  /** Where states are built. It must exist by the time that one is read. Default: the system's temporary directory. */
  readonly scratchDirectory?: string | undefined;
  /** Ends all work of the reader. */
  readonly signal?: AbortSignal | undefined;
};

/** Lists the backup at a URL. Rejects with a BackupError or a BucketError. */
export async function openBackupReader(options: BackupReaderOptions): Promise<BackupReader> {
  const { url, keyFile, signal } = options;
  const key = keyFile === undefined ? null : await readBackupKey(keyFile);
  const sealer = createSealer(key?.bytes ?? null);
  const bucket = await openBucket(url, options.bucket);
  if (key?.isJoined) await checkJoinedKey(key, bucket, signal);
  const source = { bucket, sealer, signal, openScratch: () => openDiskScratch(options.scratchDirectory) };
  const catalog = await readCatalog(bucket, '', signal);
  return new BackupReader({ ...source, nowMs: Date.now() }, catalog, options);
}
