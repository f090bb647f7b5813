import { createHash } from 'node:crypto';
import { type Configuration, type MemberAddress, type MemberId, toLogIndex, toTerm } from '@quorate/raft';
import { logHolds } from '@quorate/replica';
import { hasRestoredState } from '@quorate/replica/internal';
import {
  DataDirectory,
  type FileSystem,
  type Identity,
  SnapshotDirectory,
  type SnapshotWriter,
  StorageError,
  WriteAheadLog,
} from '@quorate/storage';
import type { StoredIdentity } from '@quorate/storage/internal';
import { ConfigurationError, MalformedValue } from '../../configuration/configuration-error.ts';
import { parseAdvertisedUrl } from '../../configuration/network-address.ts';
import { diskOfStore } from '../../platform/disk-of-store.ts';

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

export type ForceOptions = {
  readonly fileSystem: FileSystem;
  readonly path: string;
  readonly random: { integer(bound: number): number };
  /** The URLs at which the other members will reach this member. Default: its current peer URLs. */
  readonly peerUrls?: readonly string[] | undefined;
  /** The recovery changes nothing unless this resolves to true. */
  readonly confirm: (lost: LostQuorum) => Promise<boolean>;
};

/** `clusterId` is the id of the new cluster. */
export type ForcedCluster = LostQuorum & { readonly clusterId: bigint };

/**
 * Recovers from the loss of a majority. Makes one member the only member of a new cluster, which others can join, by
 * appending a configuration to its log. All entries in the member's log become committed, because the majority may have
 * committed any of them. Entries that only the lost members had are lost. The cluster gets a new id, so that members of
 * the old cluster are refused if they come back.
 *
 * The member must be stopped, and must have installed its latest snapshot. An interrupted recovery can be repeated.
 * Resolves with null if `confirm` resolves to false. Rejects with a StorageError, or with a ConfigurationError if a
 * peer URL is invalid.
 */
export async function forceNewCluster(options: ForceOptions): Promise<ForcedCluster | null> {
  const { path, random, confirm } = options;
  const fileSystem = diskOfStore(options.fileSystem, path);
  const peerUrls = options.peerUrls?.map(checkedUrl);
  const directory = await DataDirectory.open({ fileSystem, path, random, identity: expectFound(path) });
  try {
    const log = await WriteAheadLog.open({ fileSystem, directory: directory.logDirectory, random });
    try {
      const configuration = soleMember(log, directory.identity, path, peerUrls);
      const snapshots = await SnapshotDirectory.open(fileSystem, directory.snapshotDirectory);
      await expectInstalled(snapshots, log, path);
      const lost = describe(log, directory.identity);
      if (!(await confirm(lost))) return null;
      const clusterId = recoveredClusterId(lost, log.recovered.hardState.term);
      await moveSnapshot(snapshots, clusterId);
      // No peer can have other data of the new cluster, so the directory counts as published. The new cluster's first
      // leader starts another timeline, in which no entry is lost.
      const {
        unpublished: _,
        history: _history,
        lostIndex: _lostIndex,
        keptEntry: _keptEntry,
        ...identity
      }: StoredIdentity = directory.identity;
      const origin = { sourceId: identity.clusterId, sourceRevision: 0, startRevision: 0, replaces: [] };
      const lastStart = { wasForced: false, wasListedAlone: false };
      // Keep the fact that the directory began with a restored state, which is in no log entry. The new origin hides
      // it.
      const restored = hasRestoredState(identity) && { restoredFrom: [] };
      await directory.changeIdentity({ ...identity, ...restored, clusterId, origin, lastStart });
      // Write this after the identity. After a crash in between, the member must not lead alone with the old cluster's
      // id.
      await appendConfiguration(log, configuration);
      return { ...lost, clusterId };
    } finally {
      await log.close();
    }
  } finally {
    await directory.close();
  }
}

/** Whether the directory's cluster was made by `forceNewCluster`. Only a restore has a start revision above 0. */
export function wasRecovered({ origin }: Identity): boolean {
  return origin?.startRevision === 0;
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

function describe(log: WriteAheadLog, identity: Identity): LostQuorum {
  const { hardState, lastIndex } = log.recovered;
  const { name, memberId, clusterId } = identity;
  const members = (latestConfiguration(log)?.addresses ?? []).map((address) => titleOf(address, identity));
  return { name, memberId, clusterId, members, lastIndex, commitIndex: hardState.commit };
}

/** Members that joined the cluster have no name in the log. */
function titleOf({ id, name }: MemberAddress, own: Identity): string {
  if (id === own.memberId) return own.name;
  return name === '' ? id.toString(16) : name;
}

function latestConfiguration({ recovered }: WriteAheadLog): Configuration | undefined {
  return recovered.configurations.at(-1)?.configuration ?? recovered.snapshot?.configuration;
}

function soleMember(
  log: WriteAheadLog,
  { memberId }: Identity,
  path: string,
  peerUrls: readonly string[] | undefined,
): Configuration {
  const own = latestConfiguration(log)?.addresses.find(({ id }) => id === memberId);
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

/**
 * Requires that the latest snapshot is installed. Otherwise the next start would install it and replace the log. The
 * new configuration would be lost, and the old one would be in force again.
 */
async function expectInstalled(
  snapshots: SnapshotDirectory,
  log: WriteAheadLog,
  path: string,
): Promise<void> {
  const latest = (await snapshots.list()).at(-1);
  if (latest === undefined || logHolds(log.recovered, latest)) return;
  const reason = `it was stopped while it installed a snapshot of entry ${latest.index}: start the member once and stop it, then try again`;
  throw new StorageError('damaged', `${path}: ${reason}`, { file: path, reason });
}

async function appendConfiguration(log: WriteAheadLog, configuration: Configuration): Promise<void> {
  const { hardState, lastIndex } = log.recovered;
  const index = toLogIndex(lastIndex + 1);
  // Use a later term than any that this member has seen, so that the member can vote for itself.
  const term = toTerm(hardState.term + 1);
  const entry = { kind: 'configuration', term, index, configuration } as const;
  await log.append([{ hardState: { term, vote: null, commit: index }, entries: [entry], sync: true }]);
}

/** Rewrites the snapshot with the new cluster's id, because a cluster refuses the snapshots of other clusters. */
async function moveSnapshot(snapshots: SnapshotDirectory, clusterId: bigint): Promise<void> {
  const file = await snapshots.openLatest();
  if (file === null) return;
  let writer: SnapshotWriter | null = null;
  try {
    try {
      writer = await snapshots.create({ ...file.header, clusterId });
      for await (const content of file.content()) await writer.write(content.slice());
    } finally {
      // Close the old file first: the new file has the same name, and Windows cannot replace an open file.
      await file.close();
    }
    await writer.finish();
  } catch (error) {
    await writer?.discard();
    throw error;
  }
}

/** Derives the new cluster id from the recovered log. */
function recoveredClusterId({ clusterId, memberId, lastIndex }: LostQuorum, term: number): bigint {
  const parts = [clusterId.toString(16), memberId.toString(16), lastIndex, term];
  const hash = createHash('sha256').update(`quorate recovery 1\n${parts.join('\n')}\n`);
  const value = hash.digest().readBigUInt64BE(0);
  return value === 0n ? 1n : value;
}
