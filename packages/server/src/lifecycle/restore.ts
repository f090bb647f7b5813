import { existsSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import type { EtcdSummary } from '@quorate/backup/files';
import { defaultBumpRevision, lateClock, type RestorePlan, revisionAt } from '@quorate/backup/reader';
import type { Source } from '@quorate/backup/source';
import {
  type Revocation,
  restoredContent,
  revocationOfSnapshot,
  SnapshotError,
  type SnapshotSummary,
  summarizeSnapshot,
} from '@quorate/kv';
import { advice, flag, flags, type Wording } from '@quorate/text';
import { toLogIndex, toTerm } from '@quorate/raft';
import { type Clock, foundLog, type OwnerWaitOptions, type Random, waitForOwners } from '@quorate/replica';
import {
  DataDirectory,
  type FileSystem,
  plainPath,
  SnapshotDirectory,
  type SnapshotHeader,
  StorageError,
  WriteAheadLog,
} from '@quorate/storage';
import { StoreOwner } from '@quorate/storage/owner';
import { NodeFileSystem } from '@quorate/storage/node';
import { bootstrapConfiguration } from '../configuration/cluster-identity.ts';
import { ConfigurationError } from '../configuration/configuration-error.ts';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import { SystemClock } from '../platform/system-clock.ts';
import { SystemRandom } from '../platform/system-random.ts';
import { discoverMembers } from './discovery/discover-members.ts';
import { type Dns, SystemDns } from './discovery/dns.ts';
import { clearKilledRestore } from './killed-restore.ts';
import { originOf, planCluster } from './plan-cluster.ts';

export { describeRevocation } from './describe-revocation.ts';

export type RestoredBackup = SnapshotSummary & {
  readonly clusterId: bigint;
  /** The number by which the revision was raised. */
  readonly bumpRevision: number;
  readonly revoked: Revocation;
  /** The revision bump that was used. Set only if earlier restores required more than the request and the clock. */
  readonly raisedBump?: number;
  /** What the source contained. Set only if the source is from etcd. */
  readonly etcd?: EtcdSummary;
};

export type InitialMemberOptions = Pick<
  ServerConfiguration,
  'dataDir' | 'name' | 'memberId' | 'clusterId' | 'members' | 'initialClusterToken'
>;

type Restoration = OwnerWaitOptions & {
  readonly clock: Clock;
  readonly fileSystem: FileSystem;
  readonly random: Random;
  /** The least number by which the revision is raised, if the user has given one. Any bump but 0 compacts the history. */
  readonly bumpRevision?: number | undefined;
  /** The revision that the clock asks for. */
  readonly clockRevision?: number | undefined;
  readonly warn: (message: Wording) => void;
};

type RestoreOptions = Pick<Restoration, 'bumpRevision' | 'warn' | keyof OwnerWaitOptions> & {
  readonly dns?: Dns;
  readonly clock?: Clock;
};

/** The log position of a new cluster's bootstrap configuration. */
const restoredAt = { index: toLogIndex(1), term: toTerm(1) };

/**
 * Creates the data directory from which the configured member bootstraps a new cluster with the state of `source`.
 * A bump revokes the leases of ephemeral keys, and the directory is complete only after the wait for their owners.
 * Rejects with the error of the source, the reason of the signal, or a ConfigurationError, ServerError, StorageError or
 * SnapshotError, and then leaves no data behind.
 */
export async function restore(
  source: Source,
  configuration: ServerConfiguration,
  options: RestoreOptions,
): Promise<RestoredBackup> {
  const { bumpRevision, dns = new SystemDns(), clock = new SystemClock() } = options;
  if (bumpRevision === undefined && source.kind === 'etcd') throw unchosenBump(source);
  const { name, discovery, initialClusterState } = configuration;
  const parts = { dns, clock, signal: undefined };
  const initialMember =
    discovery === null
      ? configuration
      : await discoverMembers({ ...configuration, initialClusterState: 'new' }, parts);
  const initialMembers = initialMember.initialCluster.map((member) => member.name).join(', ');
  if (discovery === null && !initialMember.initialCluster.some((member) => member.name === name)) {
    const message = `${name} is not an initial member; restore only ${initialMembers}, and let ${name} join them without data`;
    throw new ConfigurationError([{ source: null, message }]);
  }
  const isAlone = initialMember.members.length === 1;
  const clockRevision = revisionAt(clock.wallMs());
  if (isAlone && bumpRevision === undefined && clockRevision === undefined) {
    const message = advice`${lateClock}. Correct the clock, or let ${flag('bump-revision')} raise the revision above all that clients have seen`;
    throw new ConfigurationError([{ source: null, message }]);
  }
  if (initialClusterState === 'existing') {
    options.warn(
      `${name} is configured to join, but now bootstraps a cluster of ${initialMembers}: start the others with that same list and without data`,
    );
  }
  const dataDir = await plainPath(new NodeFileSystem(), configuration.dataDir);
  const isNew = !existsSync(dataDir);
  try {
    const host = { fileSystem: new NodeFileSystem(StoreOwner.of(dataDir)), random: new SystemRandom() };
    await clearKilledRestore(host.fileSystem, dataDir);
    const restoration = { ...options, ...host, clock, clockRevision };
    const restored = await createDirectory(source, { ...initialMember, dataDir }, restoration);
    warnOfReuse(source, restored, isAlone, restoration);
    return restored;
  } catch (error) {
    // A point-in-time restore may have built its scratch state in the directory.
    if (source.kind === 'moment') await source[Symbol.asyncDispose]();
    // A directory that is locked belongs to another process.
    const isLocked = error instanceof StorageError && error.code === 'locked';
    if (isNew && !isLocked && existsSync(dataDir)) await removeVacant(dataDir);
    throw error;
  }
}

/** A restore of etcd's data may be a move or a recovery, and only the user knows which. */
function unchosenBump(source: Source): ConfigurationError {
  const keep = flags({ 'bump-revision': 0 });
  const bump = flags({ 'bump-revision': defaultBumpRevision });
  const message = advice`${source.name} has etcd's data, so choose a revision bump. If etcd took no write after this state, add ${keep}, which keeps revisions and history. If later writes are lost, add ${bump}, which compacts the history, and keeps revisions and fencing tokens from being reused`;
  return new ConfigurationError([{ source: null, message }]);
}

/** Warns if the clock has not chosen the revision, because the same restore may then have begun there before. */
function warnOfReuse(
  { kind }: Source,
  { revision, bumpRevision }: RestoredBackup,
  isAlone: boolean,
  { clockRevision = 0, warn }: Restoration,
): void {
  if (bumpRevision === 0 && kind !== 'snapshot') return;
  // Several hosts rely on the records of a continuous backup, and `planRestore` has warned of what those show.
  if (isAlone ? revision === clockRevision : kind === 'moment') return;
  const toClock = clockRevision - revision + bumpRevision;
  const remedy =
    !isAlone && toClock > bumpRevision
      ? advice`${flags({ 'bump-revision': toClock })}, which the clock asks for, on every host that you restore`
      : advice`a larger value for ${flag('bump-revision')}`;
  warn(
    advice`if the old cluster or an earlier restore went beyond revision ${revision}, fencing tokens are reused. To avoid that, restore again with ${remedy}`,
  );
}

/**
 * The part of `restore` that works on any file system. Writes the log of a new cluster, and a snapshot that holds the
 * state after the log's first entry. The first start loads that snapshot into the member's engine.
 */
export async function createDirectory(
  source: Source,
  initialMember: InitialMemberOptions,
  restoration: Restoration,
): Promise<RestoredBackup> {
  const { fileSystem, random } = restoration;
  const { dataDir: path, name, memberId, members } = initialMember;
  const beganMs = restoration.clock.monotonicMs();
  const owner = {
    memberId,
    name,
    token: initialMember.initialClusterToken,
    unpublished: true,
  } as const;
  const initialConfiguration = bootstrapConfiguration(members);
  let written!: { plan: RestorePlan; summary: SnapshotSummary; revoked: Revocation };
  const identity = () => {
    const { plan, summary } = written;
    return { clusterId: plan.clusterId, ...owner, ...originOf(source, plan, summary.revision) };
  };
  await DataDirectory.create({ fileSystem, path, identity }, async (parts) => {
    const named = (error: unknown): never => {
      throw naming(source, error);
    };
    // A continuous backup builds its content in the directory, so this cannot come earlier.
    const revoked = await revocationOfSnapshot(() => source.content(), restoration.bumpRevision).catch(named);
    const plan = await planCluster(source, initialMember, restoration, revoked).catch(named);
    const { clusterId, bumpRevision } = plan;
    const description = { ...restoredAt, configuration: initialConfiguration };
    const summary = await writeSnapshot(source, { fileSystem, bumpRevision }, parts.snapshotDirectory, {
      clusterId,
      description,
    });
    written = { plan, summary, revoked };
    const log = await WriteAheadLog.open({ fileSystem, directory: parts.logDirectory, random });
    try {
      await foundLog(log, initialConfiguration);
    } finally {
      await log.close();
    }
    // The directory has no identity yet, so no member can start on it, even if this process is killed.
    await waitForOwners(revoked, beganMs, restoration);
    return summary.formatVersion;
  });
  const { plan, summary, revoked } = written;
  const { clusterId, bumpRevision } = plan;
  for (const warning of plan.warnings) restoration.warn(warning);
  const isRaised =
    bumpRevision > (restoration.bumpRevision ?? defaultBumpRevision) &&
    summary.revision !== restoration.clockRevision;
  return {
    ...summary,
    clusterId,
    bumpRevision,
    revoked,
    ...(isRaised && { raisedBump: bumpRevision }),
    ...(source.kind === 'etcd' && { etcd: await source.etcd.summary() }),
  };
}

async function writeSnapshot(
  source: Source,
  { fileSystem, bumpRevision }: { readonly fileSystem: FileSystem; readonly bumpRevision: number },
  directory: string,
  header: SnapshotHeader,
): Promise<SnapshotSummary> {
  // Content from etcd has been checked, and already has the form that a new cluster needs.
  const known = source.kind === 'etcd' && bumpRevision === 0 ? source.etcd.contentSummary : null;
  const snapshots = await SnapshotDirectory.open(fileSystem, directory);
  const writer = await snapshots.create(header);
  try {
    const markCompacted = bumpRevision > 0;
    const { index: appliedIndex, term: appliedTerm } = restoredAt;
    const restoration = { appliedIndex, appliedTerm, bumpRevision, markCompacted };
    const chunks = known === null ? restoredContent(() => source.content(), restoration) : source.content();
    for await (const chunk of chunks) await writer.write(chunk);
    await writer.finish();
  } catch (error) {
    await writer.discard();
    throw naming(source, error);
  }
  return known ?? summarizeWritten(fileSystem, directory);
}

/** Adds the name of the source to an error about its content. */
function naming(source: Source, error: unknown): unknown {
  if (!(error instanceof SnapshotError)) return error;
  return new SnapshotError(error.code, `${source.name}: ${error.message}`, { cause: error });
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

/** Removes the directory after a failed restore, if it contains only the lock file and empty folders. */
async function removeVacant(dataDir: string): Promise<void> {
  const entries = await readdir(dataDir, { recursive: true, withFileTypes: true });
  if (entries.every((entry) => entry.isDirectory() || entry.name === 'lock'))
    await rm(dataDir, { recursive: true });
}
