import type { DurableWrite } from '@quorate/protocol';
import type { FileSystem } from '@quorate/storage';
import type { Random } from '../ports.ts';
import { DurabilityLog } from './durability-log.ts';
import { compareOperations, identified } from './recover-operations.ts';

/**
 * The writes in the durability log of a member that has stopped, in the order in which a new leader would append them.
 * Some may be in the Raft log already. `path` is the data directory, which the caller has locked. Rejects with a
 * StorageError.
 */
export async function readHeldWrites(options: {
  readonly fileSystem: FileSystem;
  readonly path: string;
  readonly random: Random;
}): Promise<NonNullable<DurableWrite['write']>[]> {
  const { fileSystem, path, random } = options;
  if (!(await fileSystem.list(path)).includes('durability')) return [];
  const log = await DurabilityLog.open({ fileSystem, directory: `${path}/durability`, random });
  await log.close();
  const ordered = log.recovered.map(identified).sort(compareOperations);
  return ordered.flatMap(({ write }) => write.write ?? []);
}
