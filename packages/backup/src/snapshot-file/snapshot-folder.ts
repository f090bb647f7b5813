import { join } from 'node:path';
import { type FileSystem, StorageError } from '@quorate/storage';
import { BackupError } from '../format/backup-error.ts';
import { haveOtherTimelines } from '../format/timeline-record.ts';
import { openBackupFile } from './backup-file.ts';
import { listIfDirectory } from './etcd-backup.ts';
import { type FileHead, readFileHead } from './file-head.ts';

type Candidate = Partial<FileHead> & {
  readonly name: string;
  readonly clusterId: bigint;
  readonly index: number;
};

/**
 * `path` itself if it is no folder. Else the `*.snapshot` in it that is furthest in the log, because clocks may be wrong.
 * Rejects if it is not certain which is the newest: an older state must be the user's choice.
 */
export async function chooseSnapshot(fileSystem: FileSystem, path: string): Promise<string> {
  const names = await listIfDirectory(fileSystem, path);
  if (names === null) return path;
  const all: Candidate[] = [];
  const damaged = new Map<string, StorageError>();
  for (const name of names.filter((each) => /^[^.].*\.snapshot$/.test(each)).sort()) {
    try {
      const file = await openBackupFile(fileSystem, join(path, name));
      try {
        const { clusterId, description } = file.header;
        all.push({ ...(await readFileHead(file)), name, clusterId, index: description.index });
      } finally {
        await file.close();
      }
    } catch (error) {
      if (!(error instanceof StorageError) || error.code !== 'damaged') throw error;
      damaged.set(name, error);
    }
  }
  // A cluster may be bootstrapped again beside a timeline without a write, which has nothing to restore.
  const isVoid = (one: Candidate): boolean =>
    one.revision === 1 &&
    all.some(
      (other) => other.clusterId === one.clusterId && other.revision !== 1 && haveOtherTimelines(one, other),
    );
  const whole = all.filter((one) => !isVoid(one)).sort((a, b) => a.index - b.index);
  const newest = whole.at(-1);
  for (const [name, error] of damaged) {
    if (newest === undefined) throw error;
    if (whole.some((other) => isStampedAfter(other.name, name))) continue;
    throw new BackupError('damaged', `${error.message}. To do without it, name ${join(path, newest.name)}`, {
      cause: error,
    });
  }
  if (newest === undefined) throw new BackupError('missing', `${path} has no *.snapshot: name a file in it`);
  // A cluster that was bootstrapped again has its old cluster id. Without history ids, only its shorter log shows that.
  const rival = whole.findLast(
    (one) =>
      one.clusterId !== newest.clusterId ||
      haveOtherTimelines(one, newest) ||
      isStampedAfter(one.name, newest.name),
  );
  if (rival === undefined) return join(path, newest.name);
  const difference = haveOtherTimelines(rival, newest)
    ? 'is of another history'
    : 'has a later timestamp but a shorter log';
  const reason = rival.clusterId === newest.clusterId ? difference : 'is of another cluster';
  throw new BackupError(
    'ambiguous',
    `in ${path}, ${rival.name} ${reason} than ${newest.name}: name the file to take`,
  );
}

/** Whether the schedule of one member has named both files, and the first one later. */
function isStampedAfter(first: string, second: string): boolean {
  const [a, b] = [first, second].map((name) => /^(.*)-\d{8}T\d{6}Z\.snapshot$/.exec(name)?.[1]);
  return a !== undefined && a === b && first > second;
}
