import { resolve } from 'node:path';
import { listIfDirectory, openBackupFile, readFileHead } from '@quorate/backup/internal/files';
import { type FileSystem, StorageError } from '@quorate/storage';
import { madeAt } from './backup-schedule.ts';
import {
  emptyRevision,
  isOfInitialMembers,
  type OwnBackup,
  type BackupQuery,
} from '@quorate/replica/internal';

/** Looks for the newest snapshot of the initial members' cluster in a `backup-dir`. Rejects if the folder cannot be read. */
export async function searchFolder(
  fileSystem: FileSystem,
  directory: string,
  search: BackupQuery,
): Promise<OwnBackup | null> {
  const { running, signal } = search;
  const files = ((await listIfDirectory(fileSystem, directory)) ?? [])
    .filter((name) => /^[^.].*\.snapshot$/.test(name))
    .map((name) => ({ name, madeMs: madeAt(name.slice(0, name.lastIndexOf('-')), name) }))
    // The names have whole seconds.
    .filter(({ madeMs }) => running === undefined || (madeMs ?? Infinity) + 1_000 <= running.bootstrappedMs)
    .toSorted((a, b) => (b.madeMs ?? 0) - (a.madeMs ?? 0));
  for (const { name } of files) {
    signal.throwIfAborted();
    search.answered?.();
    const found = await examine(fileSystem, resolve(directory, name), search);
    if (found !== null) return found;
  }
  return null;
}

async function examine(
  fileSystem: FileSystem,
  path: string,
  { initialMembers, running }: BackupQuery,
): Promise<OwnBackup | null> {
  const file = await openBackupFile(fileSystem, path).catch((error: unknown) => {
    // Nothing can be restored from such a file, and nothing says whose it is.
    if (error instanceof StorageError && error.code === 'damaged') return null;
    throw error;
  });
  if (file === null) return null;
  try {
    const head = isOfInitialMembers(file.header, initialMembers) ? await readFileHead(file) : null;
    if (head === null || head.revision <= emptyRevision) return null;
    if (head.historyId !== undefined && head.historyId === running?.historyId) return null;
    const { clusterId } = file.header;
    return { kind: 'file', source: path, clusterId, revision: head.revision, isShared: false };
  } finally {
    await file.close();
  }
}
