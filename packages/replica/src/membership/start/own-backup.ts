import type { SnapshotHeader } from '@quorate/storage';

/** The ids that a list of initial members and a token give. */
export type BootstrapIds = {
  readonly clusterId: bigint;
  readonly members: readonly { readonly id: bigint }[];
};

/** Whose backup is looked for. */
export type BackupQuery = {
  readonly initialMembers: BootstrapIds;
  /** Set if their cluster runs. Then only what began before it counts, and nothing with its history id. */
  readonly running?: { readonly bootstrappedMs: number; readonly historyId: bigint | undefined };
  /** Only what a chain had before this time counts. Default: all of it. */
  readonly writtenBeforeMs?: number;
  readonly signal: AbortSignal;
  /** Called whenever the bucket or the folder has answered. */
  readonly answered?: () => void;
};

/** A backup with writes that an empty cluster of these initial members lacks. */
export type OwnBackup = {
  readonly kind: 'url' | 'file';
  /** Holds no secret. */
  readonly source: string;
  readonly clusterId: bigint;
  /** The backup has reached at least this one. */
  readonly revision: number;
  /** Whether the source also has unrelated clusters, so that a restore must name this one. */
  readonly isShared: boolean;
};

/** A bucket or a folder. */
export type BackupSource = {
  readonly option: 'backup-url' | 'backup-dir';
  /** Holds no secret. */
  readonly source: string;
  readonly search: (query: BackupQuery) => Promise<OwnBackup | null>;
};

/** Whether a source is a path or a `file:` URL. */
export function isFolder({ source }: { readonly source: string }): boolean {
  return !/^(?!file:)\w{2,}:\/\//i.test(source);
}

/** Such as `s3://backups has a backup of cluster c1 with revision 7 or later`. */
export function describeBackup({ kind, source, clusterId, revision }: OwnBackup): string {
  const cluster = `cluster ${clusterId.toString(16)}`;
  return kind === 'url'
    ? `${source} has a backup of ${cluster} with revision ${revision} or later`
    : `${source} is a backup of ${cluster} at revision ${revision}`;
}

/** The revision of a store in which no key was ever written. It has given out no fencing token. */
export const emptyRevision = 1;

/**
 * Whether a snapshot has their cluster id, or one of them as a member. A member's id follows from its name, its peer URL and
 * the token, so it outlasts a restore, a recovery and changes to the rest of the list.
 */
export function isOfInitialMembers(
  { clusterId, description }: SnapshotHeader,
  initialMembers: BootstrapIds,
): boolean {
  const isInitialMember = ({ id }: { readonly id: bigint }): boolean =>
    initialMembers.members.some((one) => one.id === id);
  return clusterId === initialMembers.clusterId || description.configuration.addresses.some(isInitialMember);
}
