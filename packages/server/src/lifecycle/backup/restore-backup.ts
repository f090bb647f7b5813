import { openSource } from '@quorate/backup/source';
import type { Clock, OwnerWaitOptions } from '@quorate/replica';
import { type FileSystem, plainPath } from '@quorate/storage';
import { diskOfStore } from '../../platform/disk-of-store.ts';
import { SystemClock } from '../../platform/system-clock.ts';
import { createDirectory, type InitialMemberOptions, type RestoredBackup } from '../restore.ts';

export type { RestoredBackup };

export type RestoreOptions = OwnerWaitOptions & {
  /** Default: the host's clock. */
  readonly clock?: Clock;
  readonly fileSystem: FileSystem;
  /** A snapshot of Quorate or of etcd, or the database or data directory of an etcd that has stopped cleanly. */
  readonly file: string;
  /**
   * The member, and the initial members of the new cluster. All of them must restore the same file with the same
   * options.
   */
  readonly configuration: InitialMemberOptions;
  readonly random: { integer(bound: number): number };
  /** The number by which the revision is raised. If it is not 0, the history is compacted, too. */
  readonly bumpRevision: number;
  /** Called during the restore with the completed fraction, from 0 to 1. */
  readonly progress: (portion: number) => void;
};

/**
 * Creates the data directory of an initial member whose new cluster starts with the content of a snapshot.
 *
 * Rejects with a StorageError or a SnapshotError, and then leaves the directory empty, if the disk allows it.
 */
export async function restoreBackup(options: RestoreOptions): Promise<RestoredBackup> {
  const { file: path, configuration, clock = new SystemClock() } = options;
  const fileSystem = diskOfStore(
    options.fileSystem,
    await plainPath(options.fileSystem, configuration.dataDir),
  );
  const warn = (message: unknown): void => process.emitWarning(String(message), 'QuorateWarning');
  await using source = await openSource(
    { fileSystem, path },
    { progress: (portion) => options.progress(portion), warn },
  );
  return await createDirectory(source, configuration, { ...options, fileSystem, clock, warn });
}
