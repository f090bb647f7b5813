import { assert } from '@quorate/raft';
import { StorageError, toStorageError } from '@quorate/storage';
import type { ReplicaOptions } from '../options/replica-options.ts';
import { DurabilityLog } from './durability-log.ts';

/**
 * Opens the durability log of a member in the mode `nilext`. Returns null for a member in another mode. Rejects with
 * `not-empty` if that member was in the mode `nilext` before, and has writes that the cluster has not ordered yet.
 */
export async function openDurabilityLog(
  options: Pick<ReplicaOptions, 'data' | 'fileSystem' | 'random' | 'nilext'>,
): Promise<DurabilityLog | null> {
  const { data, fileSystem, random, nilext = false } = options;
  if (data === undefined || fileSystem === undefined) {
    assert(!nilext, 'the mode nilext needs a data directory: use openMember');
    return null;
  }
  const { path } = data.directory;
  const directory = `${path}/durability`;
  const names = await fileSystem.list(path);
  const exists = names.includes('durability');
  if (!exists && !nilext) return null;
  try {
    if (!exists) {
      await fileSystem.makeDirectory(directory);
      await fileSystem.syncDirectory(path);
    }
  } catch (error) {
    throw toStorageError(error, 'creating', directory);
  }
  const log = await DurabilityLog.open({ fileSystem, directory, random });
  if (nilext) return log;
  const unordered = log.recovered.filter(({ write }) => {
    const { session = 0n, sequence = 0 } = write?.session ?? {};
    return !data.store.sessions.isFinished(session, sequence);
  });
  await log.close();
  if (unordered.length === 0) return null;
  throw new StorageError(
    'not-empty',
    `${directory} has ${unordered.length} writes that may have no place in the log yet: start this member with --replication nilext once more, and stop all members before you change the mode`,
    { file: directory },
  );
}
