import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { chainPrefix } from '@quorate/backup/internal';
import {
  type BackupReader,
  type Moment,
  optionsFor,
  type ReplayObserver,
  type StoreAside,
} from '@quorate/backup/internal/reader';
import { type RestoredBackup, restoreFrom, type RestoreOptions } from './restore-backup.ts';

/** The options of `quorate backup restore` that give the same moment on any host and at any later time. */
export function exactOptions({ chain, point, rest }: Moment): string {
  return rest === null ? optionsFor(chain, point) : `--chain ${chain.chain} --revision ${rest.revision}`;
}

/**
 * Does what `restoreBackup` does, with the state of a moment. The id of the new cluster depends on the moment, but not on how
 * it was named or from which snapshot it was reached.
 */
export async function restoreMoment(
  reader: BackupReader,
  moment: Moment,
  options: Omit<RestoreOptions, 'file' | 'progress'>,
  observer: ReplayObserver,
): Promise<RestoredBackup> {
  const { chain, point, rest } = moment;
  const identity = [chainPrefix(chain), point.index, point.link, rest?.revision].join(' ');
  const { dataDir } = options.configuration;
  const isNew = !existsSync(dataDir);
  let aside: StoreAside | undefined;
  let isBegun = false;
  return restoreFrom(
    {
      digest: createHash('sha256').update(identity).digest('hex'),
      // The download begins only when the data directory is known to be usable.
      async *content() {
        isBegun = true;
        aside ??= await reader.openStore(moment, observer);
        const totalBytes = aside.store.sizeInUseBytes;
        const snapshot = aside.store.openSnapshot();
        try {
          let bytes = 0;
          for await (const chunk of snapshot.backupStream()) {
            reader.source.signal?.throwIfAborted();
            observer.progress((bytes += chunk.length) / totalBytes, 'writing the data directory');
            yield chunk;
          }
        } finally {
          snapshot.close();
        }
      },
      restored: null,
      details: () => Promise.resolve({}),
      close: async () => aside?.close(),
    },
    { ...options, file: reader.source.bucket.url },
  ).catch(async (error: unknown) => {
    if (isNew && isBegun) await removeVacant(dataDir);
    throw error;
  });
}

/** Removes the lock file and the empty folders that a failed restoration leaves, unless there is anything else. */
async function removeVacant(dataDir: string): Promise<void> {
  const entries = await readdir(dataDir, { recursive: true, withFileTypes: true });
  if (entries.every((entry) => entry.isDirectory() || entry.name === 'lock'))
    await rm(dataDir, { recursive: true });
}
