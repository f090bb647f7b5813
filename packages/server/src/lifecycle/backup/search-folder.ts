import { resolve } from 'node:path';
import { listIfDirectory, openBackupFile, readFileHead } from '@quorate/backup/files';
import { type FileSystem, StorageError } from '@quorate/storage';
import { madeAt } from './backup-schedule.ts';
import { emptyRevision, isOfInitialMembers, type OwnBackup, type BackupQuery } from '@quorate/replica';

/** A snapshot of the initial members' cluster. `historyId` is undefined below cluster version 5. */
type Found = { readonly backup: OwnBackup; readonly historyId: bigint | undefined };

/**
 * Finds the newest snapshot of the initial members' cluster in a `backup-dir`. Rejects if the folder cannot be read.
 */
export async function searchFolder(
  fileSystem: FileSystem,
  directory: string,
  search: BackupQuery,
): Promise<OwnBackup | null> {
  for await (const { backup, historyId } of snapshotsIn(fileSystem, directory, search)) {
    const isOwn = historyId !== undefined && historyId === search.running?.historyId;
    if (backup.revision > emptyRevision && !isOwn) return backup;
  }
  return null;
}

/** Yields the snapshots of the initial members' cluster, the newest first. */
async function* snapshotsIn(
  fileSystem: FileSystem,
  directory: string,
  search: BackupQuery,
): AsyncGenerator<Found, void> {
  const { running, signal } = search;
  const files = ((await listIfDirectory(fileSystem, directory)) ?? [])
    .filter((name) => /^[^.].*\.snapshot$/.test(name))
    .map((name) => ({ name, madeMs: madeAt(name.slice(0, name.lastIndexOf('-')), name) }))
    // The time in a file name is rounded down to whole seconds.
    .filter(({ madeMs }) => running === undefined || (madeMs ?? Infinity) + 1_000 <= running.bootstrappedMs)
    .toSorted((a, b) => (b.madeMs ?? 0) - (a.madeMs ?? 0));
  for (const { name } of files) {
    signal.throwIfAborted();
    const found = await examine(fileSystem, resolve(directory, name), search);
    if (found !== null) yield found;
  }
}

async function examine(
  fileSystem: FileSystem,
  path: string,
  { initialMembers }: BackupQuery,
): Promise<Found | null> {
  const file = await openBackupFile(fileSystem, path).catch((error: unknown) => {
    // Skip a damaged file: it cannot be restored, and its cluster is unknown.
    if (error instanceof StorageError && error.code === 'damaged') return null;
    throw error;
  });
  if (file === null) return null;
  try {
    const head = isOfInitialMembers(file.header, initialMembers) ? await readFileHead(file) : null;
    if (head === null) return null;
    const { revision, historyId } = head;
    const { clusterId } = file.header;
    return { backup: { kind: 'file', source: path, clusterId, revision, isShared: false }, historyId };
  } finally {
    await file.close();
  }
}
