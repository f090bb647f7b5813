import type { SnapshotHeader } from '@quorate/storage';

/** The cluster id and member ids that are derived from a list of initial members and a token. */
export type BootstrapIds = {
  readonly clusterId: bigint;
  readonly members: readonly { readonly id: bigint }[];
};

/** Describes the cluster whose backup is searched for. */
export type BackupQuery = {
  readonly initialMembers: BootstrapIds;
  /**
   * Present if the cluster is already running. The search then ignores the backups that the running cluster may have
   * written. A backup is ignored if it began after `bootstrappedMs`, or if it carries `historyId`. The history id is a
   * random id that the cluster got at its bootstrap.
   */
  readonly running?: { readonly bootstrappedMs: number; readonly historyId: bigint | undefined };
  /** The search considers only backup objects that were written before this wall-clock time. Default: `Infinity`. */
  readonly writtenBeforeMs?: number;
  readonly signal: AbortSignal;
};

/**
 * A backup of the cluster that the initial members form. At least one key was written before the backup was taken, so
 * bootstrapping that cluster again with an empty store would lose data.
 */
export type OwnBackup = {
  readonly kind: 'url' | 'file';
  /** The URL or path, without credentials. */
  readonly source: string;
  readonly clusterId: bigint;
  /** A lower bound for the latest revision in the backup. */
  readonly revision: number;
  /** Whether the source also has backups of unrelated clusters. If so, a restore must name `clusterId`. */
  readonly isShared: boolean;
};

export type BackupOption = 'backup-url' | 'backup-dir';

/** A bucket or a folder that is searched for backups. */
export type BackupSource = {
  readonly option: BackupOption;
  /** The URL or path, without credentials. */
  readonly source: string;
  readonly search: (query: BackupQuery) => Promise<OwnBackup | null>;
};

/** Whether a source is a path or a `file:` URL. */
export function isFolder({ source }: { readonly source: string }): boolean {
  return !/^(?!file:)\w{2,}:\/\//i.test(source);
}

/** Describes a backup for a message, such as `s3://backups has a backup of cluster c1 with revision 7 or later`. */
export function describeBackup({ kind, source, clusterId, revision }: OwnBackup): string {
  const cluster = `cluster ${clusterId.toString(16)}`;
  return kind === 'url'
    ? `${source} has a backup of ${cluster} with revision ${revision} or later`
    : `${source} is a backup of ${cluster} at revision ${revision}`;
}

/** The revision of a store in which no key was ever written. Such a store has issued no fencing token. */
export const emptyRevision = 1;

/**
 * Whether a snapshot has the initial members' cluster id, or lists one of the initial members. The second test works
 * even if the cluster id differs, because a member id is derived only from the member's name, its peer URL and the
 * token. So a member id stays the same after a restore, a recovery, or a change to other entries of
 * `initial-cluster`.
 */
export function isOfInitialMembers(
  { clusterId, description }: SnapshotHeader,
  initialMembers: BootstrapIds,
): boolean {
  const isInitialMember = ({ id }: { readonly id: bigint }): boolean =>
    initialMembers.members.some((one) => one.id === id);
  return clusterId === initialMembers.clusterId || description.configuration.addresses.some(isInitialMember);
}
