import {
  afterOpening,
  type EtcdSummary,
  findEtcdFile,
  openBackupFile,
  openEtcdFile,
} from '@quorate/backup/internal/files';
import { restoredContent, SnapshotError, type SnapshotSummary, summarizeSnapshot } from '@quorate/kv';
import { toLogIndex, toTerm } from '@quorate/raft';
import { foundLog } from '@quorate/replica';
import {
  DataDirectory,
  type FileSystem,
  SnapshotDirectory,
  type SnapshotHeader,
  WriteAheadLog,
} from '@quorate/storage';
import { foundingConfiguration, restoredClusterId } from '../../configuration/cluster-identity.ts';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';

export type RestoreOptions = {
  readonly fileSystem: FileSystem;
  /** A snapshot of Quorate or of etcd, or the database or data directory of an etcd that has stopped cleanly. */
  readonly file: string;
  /**
   * The member, and the founding members of the new cluster. All of them must restore the same file with the same
   * options.
   */
  readonly configuration: Pick<
    ServerConfiguration,
    'dataDir' | 'name' | 'memberId' | 'clusterId' | 'members' | 'initialClusterToken'
  >;
  readonly random: { integer(bound: number): number };
  /** The number by which the revision is raised. If it is not 0, the history is compacted, too. */
  readonly bumpRevision: number;
  /** Called during the restoration with the completed part, from 0 to 1. */
  readonly progress: (portion: number) => void;
};

export type RestoredBackup = SnapshotSummary & {
  readonly clusterId: bigint;
  /** What the file had, if it is one of etcd. */
  readonly etcd?: EtcdSummary;
};

/** The content to restore, wherever it comes from. */
type Backup = {
  readonly digest: string;
  content(): AsyncIterable<Uint8Array>;
  /** The figures of content that is checked, and is already that of a new cluster. Else null. */
  readonly restored: SnapshotSummary | null;
  /** What the kind of the file adds to the result. */
  details(): Promise<Pick<RestoredBackup, 'etcd'>>;
  close(): Promise<void>;
};

/** The log position of a new cluster's founding configuration. */
const restoredAt = { index: toLogIndex(1), term: toTerm(1) };

/**
 * Creates the data directory of a founding member whose new cluster starts with the content of a snapshot. The
 * directory gets the log of a new cluster, and the snapshot as the state after its first entry. The first start loads
 * it into the member's engine.
 *
 * Rejects with a StorageError or a SnapshotError, and then leaves the directory empty, if the disk allows it.
 */
export async function restoreBackup(options: RestoreOptions): Promise<RestoredBackup> {
  return restoreFrom(await openBackup(options), options);
}

/** Does the work of `restoreBackup`, and closes the backup. `file` names it in errors. */
export async function restoreFrom(
  backup: Backup,
  options: Omit<RestoreOptions, 'progress'>,
): Promise<RestoredBackup> {
  const { fileSystem, configuration, bumpRevision } = options;
  const { dataDir: path, name, memberId, members } = configuration;
  try {
    const clusterId = restoredClusterId(configuration.clusterId, backup.digest, bumpRevision);
    const identity = { clusterId, memberId, name, token: configuration.initialClusterToken };
    const founding = foundingConfiguration(members);
    let summary: SnapshotSummary | null = null;
    await DataDirectory.create({ fileSystem, path, identity }, async (parts) => {
      const description = { ...restoredAt, configuration: founding };
      await writeSnapshot(options, backup, parts.snapshotDirectory, { clusterId, description });
      summary = backup.restored ?? (await summarizeWritten(fileSystem, parts.snapshotDirectory));
      const directory = parts.logDirectory;
      const log = await WriteAheadLog.open({ fileSystem, directory, random: options.random });
      try {
        await foundLog(log, founding);
      } finally {
        await log.close();
      }
      return summary.formatVersion;
    });
    if (summary === null) throw new TypeError('the directory was made without a snapshot');
    return { ...(summary as SnapshotSummary), clusterId, ...(await backup.details()) };
  } finally {
    await backup.close();
  }
}

async function writeSnapshot(
  { fileSystem, file, bumpRevision }: Omit<RestoreOptions, 'progress'>,
  backup: Backup,
  directory: string,
  header: SnapshotHeader,
): Promise<void> {
  const snapshots = await SnapshotDirectory.open(fileSystem, directory);
  const writer = await snapshots.create(header);
  try {
    const markCompacted = bumpRevision > 0;
    const { index: appliedIndex, term: appliedTerm } = restoredAt;
    const restoration = { appliedIndex, appliedTerm, bumpRevision, markCompacted };
    const chunks =
      backup.restored === null ? restoredContent(() => backup.content(), restoration) : backup.content();
    for await (const chunk of chunks) await writer.write(chunk);
    await writer.finish();
  } catch (error) {
    await writer.discard();
    if (!(error instanceof SnapshotError)) throw error;
    throw new SnapshotError(error.code, `${file}: ${error.message}`, { cause: error });
  }
}

async function openBackup({ fileSystem, file, bumpRevision, progress }: RestoreOptions): Promise<Backup> {
  if ((await findEtcdFile(fileSystem, file)) !== null) {
    const etcd = await openEtcdFile(fileSystem, file, progress);
    return {
      digest: etcd.digest,
      content: () => etcd.content(afterOpening(progress)),
      restored: bumpRevision === 0 ? etcd.contentSummary : null,
      details: async () => ({ etcd: await etcd.summary() }),
      close: () => etcd.close(),
    };
  }
  const backup = await openBackupFile(fileSystem, file);
  return {
    digest: backup.digest,
    async *content() {
      let readBytes = 0;
      for await (const bytes of backup.content()) {
        yield bytes;
        readBytes += bytes.length;
        progress(readBytes / backup.sizeBytes);
      }
    },
    restored: null,
    details: () => Promise.resolve({}),
    close: () => backup.close(),
  };
}

/** Reads the written snapshot again, which verifies it. */
async function summarizeWritten(fileSystem: FileSystem, directory: string): Promise<SnapshotSummary> {
  const snapshots = await SnapshotDirectory.open(fileSystem, directory);
  const written = await snapshots.openFile(restoredAt);
  try {
    return await summarizeSnapshot(written.content());
  } finally {
    await written.close();
  }
}
