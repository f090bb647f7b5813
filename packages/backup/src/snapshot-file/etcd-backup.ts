// The entrance to the reader of etcd's files, which is loaded only when there is such a file.
import path from 'node:path';
import { codeOf } from '@quorate/protocol/realms';
import { toLogIndex, toTerm } from '@quorate/raft';
import { type FileSystem, SnapshotEncoder, StorageError, toStorageError } from '@quorate/storage';
import type { EtcdImport, EtcdSummary } from '../etcd/etcd-import.ts';
import { isBbolt, saveBackup, type SavedBackup } from './backup-file.ts';

/** Called with the completed part of a task, from 0 to 1. */
type Progress = (portion: number) => void;

/** The part of the work that is done when `openEtcdFile` resolves. */
const openedPortion = 0.3;

/**
 * The file of etcd that `name` stands for: itself if it is a snapshot or database of etcd, or `member/snap/db` if it is
 * etcd's data directory. Null for anything else. Rejects with a StorageError.
 */
export async function findEtcdFile(fileSystem: FileSystem, name: string): Promise<string | null> {
  try {
    const names = await listIfDirectory(fileSystem, name);
    if (names === null) return (await isBbolt(fileSystem, name)) ? name : null;
    const inside = [`${name}/member/snap`, `${name}/snap`];
    for (const directory of inside) {
      if ((await listIfDirectory(fileSystem, directory))?.includes('db') === true) return `${directory}/db`;
    }
    return null;
  } catch (error) {
    throw toStorageError(error, 'reading', name);
  }
}

/** Opens and checks a snapshot, database or data directory of etcd. Rejects with a StorageError. */
export async function openEtcdFile(
  fileSystem: FileSystem,
  name: string,
  progress: Progress,
): Promise<EtcdImport> {
  const file = await findEtcdFile(fileSystem, name);
  if (file === null) {
    throw new StorageError('damaged', `${name} is not a snapshot or data directory of etcd`, { file: name });
  }
  await refuseUnlessStopped(fileSystem, file);
  const reader = await import('../etcd/etcd-import.ts');
  return reader.EtcdImport.open(fileSystem, file, (portion) => progress(portion * openedPortion));
}

/**
 * Reads and checks a whole snapshot, database or data directory of etcd. Rejects with a StorageError: `damaged`,
 * `newer-format` for what Quorate cannot take, `locked` if etcd has not stopped cleanly, or one of the disk.
 */
export async function summarizeEtcdFile(
  fileSystem: FileSystem,
  file: string,
  progress: Progress = () => undefined,
): Promise<EtcdSummary> {
  const etcd = await openEtcdFile(fileSystem, file, progress);
  try {
    return await etcd.summary(afterOpening(progress));
  } finally {
    await etcd.close();
  }
}

/**
 * Saves the data of a file of etcd as a snapshot of Quorate, and replaces an existing file `to`. The snapshot is durable
 * when the promise resolves. Rejects as `summarizeEtcdFile` does, and then leaves nothing behind.
 */
export async function convertEtcdFile(
  fileSystem: FileSystem,
  from: string,
  to: string,
  progress: Progress = () => undefined,
): Promise<{ readonly summary: EtcdSummary; readonly saved: SavedBackup }> {
  const etcd = await openEtcdFile(fileSystem, from, progress);
  try {
    const saved = await saveContent(fileSystem, to, {
      clusterId: null,
      digest: etcd.digest,
      content: () => etcd.content(afterOpening(progress)),
    });
    return { summary: await etcd.summary(), saved };
  } finally {
    await etcd.close();
  }
}

/** Saves content that has no header as a snapshot of Quorate, like `saveBackup`. */
export function saveContent(
  fileSystem: FileSystem,
  file: string,
  source: {
    readonly clusterId: bigint | null;
    readonly digest: string;
    content(): AsyncIterable<Uint8Array>;
  },
  index = 1,
): Promise<SavedBackup> {
  async function* bytes(): AsyncGenerator<Uint8Array, void> {
    // etcd's file does not say which cluster it is from, and a restore needs neither that nor the members.
    const configuration = { voters: [], outgoingVoters: [], learners: [], learnersNext: [], addresses: [] };
    const description = { index: toLogIndex(index), term: toTerm(1), configuration };
    const encoder = new SnapshotEncoder({
      clusterId: source.clusterId ?? BigInt(`0x${source.digest.slice(0, 16)}`),
      description,
    });
    yield encoder.header();
    for await (const chunk of source.content()) yield encoder.block(chunk);
    yield encoder.footer();
  }
  return saveBackup(fileSystem, file, bytes());
}

/** The progress of the work after `openEtcdFile`, as a part of the whole. */
export function afterOpening(progress: Progress): Progress {
  return (portion) => progress(openedPortion + portion * (1 - openedPortion));
}

/**
 * etcd commits its database later than its log, and catches up when it stops. While it runs, the directory of its log
 * has a spare file such as `0.tmp`, which it removes when it stops cleanly.
 */
async function refuseUnlessStopped(fileSystem: FileSystem, file: string): Promise<void> {
  const snap = path.dirname(file);
  if (path.basename(file) !== 'db' || path.basename(snap) !== 'snap') return;
  const log = `${path.dirname(snap)}/wal`;
  const names = await listIfDirectory(fileSystem, log).catch((error: unknown) => {
    throw toStorageError(error, 'reading', log);
  });
  const spare = names?.find((name) => /^\d+\.tmp$/.test(name));
  if (spare === undefined) return;
  throw new StorageError(
    'locked',
    `${file} may lack the last writes, because etcd still runs or has not always stopped cleanly (there is ${log}/${spare}): save a snapshot of the running etcd with "etcdctl snapshot save", or stop it with SIGTERM. To take the file as it is, copy it elsewhere`,
    { file },
  );
}

export async function listIfDirectory(
  fileSystem: FileSystem,
  name: string,
): Promise<readonly string[] | null> {
  try {
    return await fileSystem.list(name);
  } catch (error) {
    const code = codeOf(error);
    if (code === 'ENOENT' || code === 'ENOTDIR') return null;
    throw error;
  }
}
