import type { FileSystem, Identity } from '@quorate/storage';

/** The name of a file in the data directory that exists while a recovery replaces the snapshot, the identity and the log. */
export const recoveryMark = 'recovering';

/** Whether a recovery has begun to change the data directory at `path`, and has not finished. */
export async function hasUnfinishedRecovery(fileSystem: FileSystem, path: string): Promise<boolean> {
  return (await fileSystem.list(path)).includes(recoveryMark);
}

/** Whether the directory's cluster was made by a recovery. Only a restore records the revision of its source. */
export function wasRecovered({ origin }: Identity): boolean {
  return origin?.sourceRevision === 0;
}
