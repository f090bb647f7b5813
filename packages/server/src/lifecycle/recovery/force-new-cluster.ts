import { createHash } from 'node:crypto';
import {
  type Revocation,
  restoredContent,
  revocationOfSnapshot,
  type SnapshotSummary,
  summarizeSnapshot,
} from '@quorate/kv';
import type { Catalog } from '@quorate/backup';
import { lateClock, planRestore, revisionAt } from '@quorate/backup/reader';
import {
  type Configuration,
  type MemberAddress,
  type MemberId,
  type SnapshotDescription,
  toLogIndex,
  toTerm,
} from '@quorate/raft';
import {
  CleanupStack,
  type Clock,
  type Logger,
  logHolds,
  type OwnerWaitOptions,
  type Random,
  waitForOwners,
} from '@quorate/replica';
import {
  DataDirectory,
  type FileSystem,
  type Identity,
  removeMark,
  SnapshotDirectory,
  type SnapshotFile,
  type SnapshotHeader,
  type SnapshotName,
  StorageError,
  type StoredIdentity,
  WriteAheadLog,
  writeMark,
} from '@quorate/storage';
import { advice } from '@quorate/text';
import { ConfigurationError, MalformedValue } from '../../configuration/configuration-error.ts';
import { parseAdvertisedUrl } from '../../configuration/network-address.ts';
import { diskOfStore } from '../../platform/disk-of-store.ts';
import { SystemClock } from '../../platform/system-clock.ts';
import { describeRevocation } from '../describe-revocation.ts';
import { diskEngines } from './disk-engines.ts';
import { recoveryMark, wasRecovered } from './recovery-marks.ts';
import { type RecoveryEngines, type Survivor, saveSurvivingState } from './surviving-state.ts';

/** What an operator must know to confirm the recovery. */
export type LostQuorum = {
  readonly name: string;
  readonly memberId: MemberId;
  readonly clusterId: bigint;
  /** The names of the cluster's members, including this one. A member without a name in the log appears by its id. */
  readonly members: readonly string[];
  /** The index of the member's last log entry, and of the last entry that it knows to be committed. */
  readonly lastIndex: number;
  readonly commitIndex: number;
};

export type ForceOptions = OwnerWaitOptions & {
  readonly fileSystem: FileSystem;
  readonly path: string;
  readonly random: Random;
  /** Is told of each step, because a large store takes minutes. */
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** The URLs at which the other members will reach this member. Default: its current peer URLs. */
  readonly peerUrls?: readonly string[] | undefined;
  /** The least number by which the revision is raised. Any bump but 0 compacts the history. */
  readonly bumpRevision?: number | undefined;
  /** Its time chooses the new revision, unless the bump is 0 or leads higher. Default: the host's clock. */
  readonly clock?: Clock;
  /** The listing of the continuous backup. With it, the bump is multiplied to stay above earlier recoveries and restores. */
  readonly catalog?: Catalog | undefined;
  /** The recovery changes nothing unless this resolves to true. */
  readonly confirm: (lost: LostQuorum) => Promise<boolean>;
  /** Default: the engines on the real disk. */
  readonly engines?: RecoveryEngines | undefined;
};

/** `clusterId` is the id of the new cluster. */
export type ForcedCluster = LostQuorum & {
  /** The revision at which the new cluster begins, and the bump that it includes. */
  readonly revision: number;
  readonly bumpRevision: number;
  readonly revoked: Revocation;
  /** Whether the clock has chosen that revision. Otherwise an earlier recovery may have begun at the same one. */
  readonly followsClock: boolean;
  /** The snapshot with the state and the history before the bump. */
  readonly historyFile: string;
  /** The id of the old cluster, to which that snapshot belongs. */
  readonly sourceClusterId: bigint;
};

/** The position and the configuration with which a member's log ends. */
type LogEnd = {
  readonly index: number;
  readonly term: number;
  readonly configuration: Configuration | undefined;
  /** Whether the log ends with a snapshot after which the member has not voted, not even for itself. */
  readonly isUnused: boolean;
};

/**
 * Recovers from the loss of a majority. Makes one member the only member of a new cluster, which others can join. All
 * entries in the member's log take effect, because the majority may have committed any of them. Entries that only the
 * lost members had are lost, so the revision is bumped above theirs. The cluster gets a new id, so that members of the
 * old cluster are refused if they come back. A bump revokes the leases of ephemeral keys, and waits for their owners.
 *
 * The member must be stopped. Until it has started, another call repeats the recovery from the saved history, so the
 * revision is bumped once however often a call is interrupted. packages/storage/FORMAT.md has the steps.
 *
 * Resolves with null if `confirm` resolves to false. Rejects with a StorageError, an EngineError or a SnapshotError,
 * or with a ConfigurationError if a peer URL is invalid, or if the clock is past 2057 and no bump is given.
 */
export async function forceNewCluster(options: ForceOptions): Promise<ForcedCluster | null> {
  const { path, random, logger, signal, clock = new SystemClock() } = options;
  const fileSystem = diskOfStore(options.fileSystem, path);
  const peerUrls = options.peerUrls?.map(checkedUrl);
  const clockRevision = revisionAt(clock.wallMs());
  if (options.bumpRevision === undefined && clockRevision === undefined) {
    const message = advice`${lateClock}. Correct the clock, or ${{ kind: 'recover-with-bump', path }}, where N raises the revision above all that clients have seen`;
    throw new ConfigurationError([{ source: null, message }]);
  }
  await using parts = new CleanupStack();
  const directory = await DataDirectory.open({ fileSystem, path, random, identity: expectFound(path) });
  parts.defer(() => directory.close());
  const log = await WriteAheadLog.open({ fileSystem, directory: directory.logDirectory, random });
  parts.defer(() => log.close());
  const snapshots = await SnapshotDirectory.open(fileSystem, directory.snapshotDirectory);
  const { snapshot, end } = await findEnd(log, snapshots, directory.identity);
  const configuration = soleMember(end, directory.identity, path, peerUrls);
  const lost = describe(log, end, directory.identity);
  if (!(await options.confirm(lost))) return null;

  const beganMs = clock.monotonicMs();
  const engines = options.engines ?? diskEngines(logger);
  const survivor = { fileSystem, random, engines, directory, log, snapshots, snapshot, signal };
  const history =
    (await openSavedHistory(survivor, end)) ??
    (await saveHistory(survivor, end.configuration ?? configuration, logger));
  parts.defer(() => history.close());
  logger.info({}, 'writing the state of the new cluster');
  const summary = await summarizeSnapshot(history.content());
  // Use a later term than any that this member has seen, so that the member can vote for itself.
  const description = { index: toLogIndex(end.index + 1), term: toTerm(end.term + 1), configuration };
  const { clusterId, bumpRevision, replaces } = planRestore(options.catalog, {
    sourceId: history.header.clusterId,
    revision: summary.revision,
    bumpRevision: options.bumpRevision,
    isAlone: true,
    clockRevision,
    idOf: (bump, attempt) => recoveredClusterId(lost, [end.term, bump, attempt]),
  });
  const revoked = await revocationOfSnapshot(() => history.content(), bumpRevision);
  const wait = (): Promise<void> => waitForOwners(revoked, beganMs, { ...options, clock });
  await beginCluster(
    survivor,
    { history, summary, bumpRevision, replaces, wait },
    { clusterId, description },
  );
  const revision = summary.revision + bumpRevision;
  const saved = { historyFile: history.path, sourceClusterId: history.header.clusterId };
  return {
    ...lost,
    clusterId,
    revision,
    bumpRevision,
    revoked,
    followsClock: revision === clockRevision,
    ...saved,
  };
}

/** Tells an operator what a recovery has done to the revisions, and where the history is. */
export function describeBump(forced: ForcedCluster): string {
  const { revision, bumpRevision, followsClock, historyFile, sourceClusterId } = forced;
  const doubt = followsClock
    ? ''
    : ' If an earlier recovery or restore of the old cluster went beyond that revision, repeat this one with a larger bump.';
  const bump =
    bumpRevision === 0
      ? `The revision stays ${revision}, and the history is kept.`
      : `The revision rose by ${bumpRevision} to ${revision}, so that no fencing token is reused. That has compacted the history.${doubt}`;
  return `${bump}${describeRevocation(forced.revoked)} ${historyFile} is a snapshot of the old cluster ${sourceClusterId.toString(16)} with its history, which "quorate undo" can read. Delete its folder when you have checked the data.`;
}

/** Finds the end of the member's log, or of a snapshot that would replace the log at the next start. */
async function findEnd(
  { recovered }: WriteAheadLog,
  snapshots: SnapshotDirectory,
  identity: Identity,
): Promise<{ snapshot: SnapshotName | null; end: LogEnd }> {
  const { hardState, configurations, lastIndex: index } = recovered;
  const { configuration } = configurations.at(-1) ?? recovered.snapshot ?? {};
  const isUnused = recovered.snapshot?.index === index && hardState.vote === null;
  const end = { index, term: hardState.term, configuration, isUnused };
  for (const snapshot of (await snapshots.list()).toReversed()) {
    if (logHolds(recovered, snapshot)) return { snapshot, end };
    const file = await snapshots.openFile(snapshot);
    await file.close();
    // An interrupted recovery has written this file. The new snapshot gets the same name, and so replaces it.
    if (file.header.clusterId !== identity.clusterId) continue;
    const term = Math.max(hardState.term, snapshot.term);
    return { snapshot, end: { ...file.header.description, term, isUnused: true } };
  }
  return { snapshot: null, end };
}

function historyFolder({ fileSystem, directory }: Survivor, clusterId: bigint): Promise<SnapshotDirectory> {
  return SnapshotDirectory.open(fileSystem, `${directory.path}/before-recovery-${clusterId.toString(16)}`);
}

/** The history that an earlier recovery has saved, if the member has not run since. */
async function openSavedHistory(survivor: Survivor, end: LogEnd): Promise<SnapshotFile | null> {
  const { identity } = survivor.directory;
  // A member that runs appends an entry, and records its start and its timeline.
  const isRecorded = identity.lastStart?.wasForced !== true || identity.history !== undefined;
  const hasRun = isRecorded || !end.isUnused || end.configuration?.addresses.length !== 1;
  if (identity.origin === undefined || !wasRecovered(identity) || hasRun) return null;
  return (await historyFolder(survivor, identity.origin.sourceId)).openLatest();
}

async function saveHistory(
  survivor: Survivor,
  configuration: Configuration,
  logger: ForceOptions['logger'],
): Promise<SnapshotFile> {
  logger.info({}, 'applying the log to a copy of the store, and saving a snapshot with the history');
  const folder = await historyFolder(survivor, survivor.directory.identity.clusterId);
  // The member may have run in its old cluster since an interrupted recovery saved a snapshot here.
  await folder.removeBefore(Infinity);
  await saveSurvivingState(survivor, configuration, folder);
  const file = await folder.openLatest();
  if (file === null) throw new TypeError('the history was saved without a snapshot');
  return file;
}

type Beginning = {
  readonly history: SnapshotFile;
  readonly summary: SnapshotSummary;
  readonly bumpRevision: number;
  readonly replaces: readonly bigint[];
  readonly wait: () => Promise<void>;
};

/**
 * Gives the member the first snapshot of the new cluster, which the next start installs like one from a leader (Raft,
 * section 7). The snapshot precedes the identity, and no release starts on a snapshot of another cluster. So a member
 * never serves the new cluster without the bump, nor leads the old cluster alone.
 */
async function beginCluster(survivor: Survivor, beginning: Beginning, header: SnapshotHeader): Promise<void> {
  const { fileSystem, directory, log, snapshots, signal } = survivor;
  const { history, summary, bumpRevision, replaces } = beginning;
  const { index, term } = header.description;
  const mark = `${directory.path}/${recoveryMark}`;
  const restoration = { appliedIndex: index, appliedTerm: term, bumpRevision, keepsRetention: true };
  const writer = await snapshots.create(header);
  try {
    const markCompacted = bumpRevision > 0;
    for await (const chunk of restoredContent(() => history.content(), { ...restoration, markCompacted })) {
      await writer.write(chunk);
      signal?.throwIfAborted();
    }
    if (summary.formatVersion > directory.formatVersion) await directory.raiseFormat(summary.formatVersion);
    await writeMark(fileSystem, mark);
    // If the wait is cut short, the mark refuses a start, and no release finds a snapshot of the new cluster.
    await beginning.wait();
    await writer.finish();
  } catch (error) {
    await writer.discard();
    throw error;
  }
  const startRevision = summary.revision + bumpRevision;
  const origin = { sourceId: history.header.clusterId, sourceRevision: 0, startRevision, replaces };
  await directory.changeIdentity({ ...recovered(directory.identity), clusterId: header.clusterId, origin });
  await replaceLog(log, header.description);
  await removeMark(fileSystem, mark);
}

/**
 * No peer can have other data of the new cluster, so the directory counts as published. The new cluster's first leader
 * starts another timeline, in which no entry is lost. `force-new-cluster` has nothing left to do at the next start.
 */
function recovered(identity: StoredIdentity): Identity {
  const {
    unpublished: _,
    history: _history,
    lostIndex: _lostIndex,
    keptEntry: _keptEntry,
    ...rest
  } = identity;
  return { ...rest, lastStart: { wasForced: true, wasListedAlone: false } };
}

async function replaceLog(log: WriteAheadLog, snapshot: SnapshotDescription): Promise<void> {
  const hardState = { ...log.recovered.hardState, term: snapshot.term, vote: null };
  await log.append([{ hardState, entries: [], sync: true }]);
  await log.removeThrough(snapshot.index, snapshot);
}

function checkedUrl(url: string): string {
  try {
    return parseAdvertisedUrl(url);
  } catch (error) {
    if (!(error instanceof MalformedValue)) throw error;
    throw new ConfigurationError([{ source: null, message: `the peer URL is invalid: ${error.message}` }]);
  }
}

function expectFound(path: string) {
  return async (found: Identity | null): Promise<Identity> => {
    if (found !== null) return found;
    throw new StorageError('damaged', `${path} is no data directory of a member`, { file: path });
  };
}

function describe({ recovered: { hardState } }: WriteAheadLog, end: LogEnd, identity: Identity): LostQuorum {
  const { name, memberId, clusterId } = identity;
  const members = (end.configuration?.addresses ?? []).map((address) => titleOf(address, identity));
  const commitIndex = end.isUnused ? end.index : hardState.commit;
  return { name, memberId, clusterId, members, lastIndex: end.index, commitIndex };
}

/** Members that joined the cluster have no name in the log. */
function titleOf({ id, name }: MemberAddress, own: Identity): string {
  if (id === own.memberId) return own.name;
  return name === '' ? id.toString(16) : name;
}

function soleMember(
  { configuration }: LogEnd,
  { memberId }: Identity,
  path: string,
  peerUrls: readonly string[] | undefined,
): Configuration {
  const own = configuration?.addresses.find(({ id }) => id === memberId);
  if (own === undefined) {
    const reason =
      'its log does not name it as a member: it has just joined, or was removed; recover another member';
    throw new StorageError('damaged', `${path}: ${reason}`, { file: path, reason });
  }
  return {
    voters: [memberId],
    outgoingVoters: [],
    learners: [],
    learnersNext: [],
    addresses: [{ ...own, peerUrls: peerUrls ?? own.peerUrls }],
  };
}

/** Derives the new cluster id from the recovered log, and from the numbers that distinguish two recoveries of it. */
function recoveredClusterId(
  { clusterId, memberId, lastIndex }: LostQuorum,
  numbers: readonly number[],
): bigint {
  const parts = [clusterId.toString(16), memberId.toString(16), lastIndex, ...numbers];
  const hash = createHash('sha256').update(`quorate recovery 1\n${parts.join('\n')}\n`);
  const value = hash.digest().readBigUInt64BE(0);
  return value === 0n ? 1n : value;
}
