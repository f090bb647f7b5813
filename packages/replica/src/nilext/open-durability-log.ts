import { firstRaisedVersion } from '@quorate/kv';
import { advice, carryAdvice, flags } from '@quorate/text';
import { StorageError, toStorageError } from '@quorate/storage';
import type { ReplicaOptions } from '../options/replica-options.ts';
import { DurabilityLog } from './durability-log.ts';

/**
 * Opens the durability log of a member that has the option `nilext`, or had it before. Returns null for other members.
 * Below the cluster version 3, leaders without the option recover nothing. So at those versions this rejects with
 * `not-empty` if the option is gone and the log has writes that the cluster has not ordered yet.
 */
export async function openDurabilityLog(
  options: Pick<ReplicaOptions, 'data' | 'fileSystem' | 'random' | 'nilext'>,
): Promise<DurabilityLog | null> {
  const { data, fileSystem, random, nilext } = options;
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
  const formatVersion = Math.max(data.directory.formatVersion, data.store.versions.formatVersion);
  if (nilext || formatVersion >= firstRaisedVersion) return log;
  const unordered = log.recovered.filter(({ write }) => {
    const { session = 0n, sequence = 0 } = write?.session ?? {};
    return !data.store.sessions.isFinished(session, sequence);
  });
  await log.close();
  if (unordered.length === 0) return null;
  const message = advice`${directory} has ${unordered.length} writes that may have no place in the log yet: start this member with ${flags({ replication: 'nilext' })} once more, and change the mode when the cluster has version ${firstRaisedVersion}`;
  throw carryAdvice(new StorageError('not-empty', String(message), { file: directory }), message);
}
