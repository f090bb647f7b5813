import { getHeapStatistics } from 'node:v8';
import { Store } from '@quorate/kv';
import { type Configuration, productionRaftOptions, toMemberId } from '@quorate/raft';
import {
  type BackupOptions,
  type Clock,
  createdWithout,
  defaultTransferLimits,
  defaultVersionPolicy,
  type Logger,
  type MemberData,
  openMember,
  type PeerEvents,
  type Random,
  type Replica,
  type ReplicaLimits,
  sourcesOf,
} from '@quorate/replica';
import { DataDirectory, type FileSystem, hasUnfinishedRestore, type Identity } from '@quorate/storage';
import { StoreOwner } from '@quorate/storage/owner';
import { bootstrapConfiguration, tokenHashOf } from '../configuration/cluster-identity.ts';
import { logSizes } from '../configuration/log-sizes.ts';
import type { MemoryBudget } from '../configuration/memory-budget.ts';
import { retentionOf } from '../configuration/retention.ts';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import { changeEngine } from './change-engine.ts';
import type { DirectoryHost } from './directory-host.ts';
import { openEngine } from './engine.ts';
import {
  bootstrapOrJoin,
  type BootstrapOrJoinOptions,
  type JoiningHooks,
} from './joining/bootstrap-or-join.ts';
import { memberIdentity } from './joining/member-identity.ts';
import { nameTheDifference } from './joining/name-the-difference.ts';
import { admitCaller } from './joining/peer-admission.ts';
import { refuseEtcdData } from './joining/refuse-etcd-data.ts';
import { backupOptionsOf } from './joining/refuse-older-history.ts';
import { startAfterUnfinishedRestore } from './joining/start-after-restore.ts';
import type { Listener } from '../network/listen/listener.ts';
import { withReplacement } from './log-damage.ts';
import { preloadOptions } from './preload-options.ts';
import { MeasuredEngine } from '../observability/metrics/measured-engine.ts';
import { measuredFileSystem } from '../observability/metrics/measured-file-system.ts';
import type { MemberRegistry } from '../observability/metrics/member-registry.ts';
import { peerVersionMin } from '../network/peer/greeting.ts';
import { NewMemberAnswers } from '../network/peer/new-member-answers.ts';
import type { PeerLinks } from '../network/peer/peer-links.ts';
import {
  memberNames,
  TcpPeerTransport,
  type TcpPeerTransportOptions,
} from '../network/peer/tcp-peer-transport.ts';
import { defaultTransportLimits } from '../network/peer/transport-limits.ts';
import { NodeRenewalFile } from '../platform/node-renewal-file.ts';

/** The environment of a member. */
export type MemberHost = JoiningHooks & {
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The version of this release. */
  readonly version: string;
  readonly metrics: MemberRegistry;
  readonly peerListener: Listener;
  readonly links: PeerLinks;
  readonly budget: MemoryBudget;
  /** The most memory that the process can get. */
  readonly memoryBytes: number;
  /** Undefined: there is no continuous backup. */
  readonly backup: BackupOptions | undefined;
  readonly isEmbedded?: boolean | undefined;
  readonly directoryHost?: DirectoryHost | undefined;
  readonly bootstrapGuard?: BootstrapOrJoinOptions['bootstrapGuard'];
  /** Cancels the start. */
  readonly signal: AbortSignal | undefined;
};

/**
 * Opens the member that the configuration describes. `initialMembers` returns the configuration with the initial
 * members, which may need DNS. It is called only if the member has no log yet, or has an alias for its peer URL.
 * Rejects like `openMember`, or with a ServerError.
 */
export async function openConfiguredMember(
  configuration: ServerConfiguration,
  initialMembers: () => Promise<ServerConfiguration>,
  host: MemberHost,
): Promise<Replica> {
  const { fileSystem, clock, random, logger, version, metrics, signal, budget } = host;
  const { segmentMaxBytes, engineLogBytes, ...compactionSizes } = logSizes(configuration);
  let replica: Replica | null = null;
  try {
    using _ = await announceRestore(configuration, host);
    replica = await openMember({
      fileSystem: measuredFileSystem(fileSystem, clock, metrics, 'log'),
      path: configuration.dataDir,
      identity: async (found) => identityOf(configuration, found, initialMembers, host),
      founding: async (identity) => bootstrapConfigurationOf(identity, initialMembers),
      openStore: async (directory) => openStore(configuration, directory, engineLogBytes, host),
      openRenewalFile: async (directory) => openRenewalFile(configuration, directory, host),
      version,
      versionPolicy: {
        ...defaultVersionPolicy,
        isHeld: configuration.holdClusterVersion,
        delayMs: configuration.clusterVersionDelay,
        olderSuccessor: () => host.directoryHost?.olderSuccessor() ?? null,
      },
      raft: raftOptions(configuration, budget),
      health: healthOptions(configuration),
      segmentMaxBytes,
      recoveredCacheMaxBytes,
      nilext: configuration.replication === 'nilext',
      tickMs: configuration.heartbeatInterval,
      clock,
      random,
      logger: logger.child({ component: 'raft' }),
      connect: (events, data) => connect(configuration, events, data, host, () => replica),
      corruptionCheckIntervalMs: configuration.corruptionCheckInterval,
      compaction: {
        entries: configuration.snapshotCount,
        tailEntries: configuration.snapshotCatchupEntries,
        ...compactionSizes,
      },
      transfer: defaultTransferLimits,
      backup: host.backup,
      retention: retentionOf(configuration),
      limits: replicaLimits(configuration, host),
      starting: signal,
    });
    return replica;
  } catch (error) {
    throw await withReplacement(
      await nameTheDifference(error, configuration, fileSystem),
      configuration,
      fileSystem,
    );
  }
}

async function identityOf(
  configuration: ServerConfiguration,
  found: Identity | null,
  initialMembers: () => Promise<ServerConfiguration>,
  host: MemberHost,
): Promise<Identity> {
  if (found === null) await refuseEtcdData(host.fileSystem, configuration.dataDir);
  const needsDns = found === null || configuration.peerUrlAlias !== undefined;
  const known = needsDns ? await initialMembers() : configuration;
  const identity = await memberIdentity(known, found, async () => {
    const options = { ...host, configuration: known };
    const isUnfinished = await hasUnfinishedRestore(host.fileSystem, configuration.dataDir);
    return isUnfinished ? startAfterUnfinishedRestore(options) : bootstrapOrJoin(options);
  });
  if (found !== null || identity.joinedAt !== undefined) return identity;
  const given = backupOptionsOf(configuration);
  return { ...identity, ...createdWithout(given, configuration.startEmpty, host.clock.wallMs()) };
}

/**
 * Tells peers about this member's restored state while the member opens. That state may take minutes to load, and
 * initial members without data must learn meanwhile that it exists.
 */
async function announceRestore(
  { dataDir }: ServerConfiguration,
  host: MemberHost,
): Promise<Disposable | null> {
  const identity = await DataDirectory.identityOf(host.fileSystem, dataDir);
  const restoredFrom = identity?.unpublished === true ? sourcesOf(identity) : null;
  if (identity === null || restoredFrom === null) return null;
  const answers = new NewMemberAnswers({
    ...host,
    clusterId: identity.clusterId,
    hasData: true,
    restoredFrom,
  });
  host.peerListener.serve((socket) => answers.accept(socket));
  return answers;
}

function beginningOf(identity: Identity): NonNullable<TcpPeerTransportOptions['beginning']> {
  const { origin, token, tokenHash } = identity;
  return {
    restoredFrom: sourcesOf(identity) ?? undefined,
    restoredRevisions: origin && {
      sourceRevision: origin.sourceRevision,
      startRevision: origin.startRevision,
    },
    tokenHash: token === undefined ? tokenHash : tokenHashOf(token),
  };
}

/** The first configuration of an empty log. Null if the member does not bootstrap this cluster. */
async function bootstrapConfigurationOf(
  { clusterId }: Identity,
  initialMembers: () => Promise<ServerConfiguration>,
): Promise<Configuration | null> {
  const known = await initialMembers();
  return clusterId === known.clusterId ? bootstrapConfiguration(known.members) : null;
}

async function openStore(
  { engine: name, maxTxnOps, dataDir }: ServerConfiguration,
  directory: string,
  engineLogBytes: number,
  { clock, logger, metrics, signal, isEmbedded, memoryBytes, budget: { bytes, counts } }: MemberHost,
): Promise<Store> {
  await changeEngine(name, directory, logger, signal);
  const opened = await openEngine(name, directory, {
    owner: StoreOwner.of(dataDir),
    logBytes: engineLogBytes,
  });
  opened.onWarning?.((warning) => {
    const isLasting = 'isLasting' in warning && warning.isLasting === true;
    logger.warn({ err: warning.cause, ...(isLasting && { standing: 'engine' }) }, warning.message);
  });
  const engine = new MeasuredEngine(opened, clock, metrics);
  try {
    const store = Store.open(engine, {
      transactionMaxOperations: maxTxnOps,
      readsMaxBytes: bytes.reads,
      listCacheMaxBytes: bytes.listCache,
      watch: {
        watchersMax: counts.watchers,
        totalMaxBytes: bytes.watchEvents,
        longRangesMaxBytes: bytes.watchRanges,
      },
    });
    void opened.preload?.(preloadOptions(isEmbedded === true, memoryBytes));
    return store;
  } catch (error) {
    await engine.close();
    throw error;
  }
}

/**
 * Creates the renewal file only for an embedded member without peers, because only the client of such a member grants
 * ownership leases. Any other member may inherit such leases, together with the file.
 */
async function openRenewalFile(
  { listenPeerUrls }: ServerConfiguration,
  directory: string,
  { fileSystem, logger, isEmbedded, directoryHost }: MemberHost,
): Promise<NodeRenewalFile | null> {
  const isEmbeddedAlone = isEmbedded === true && listenPeerUrls.length === 0;
  return NodeRenewalFile.open(directory, {
    fileSystem,
    logger,
    creates: isEmbeddedAlone,
    hasOutsideOwners: !isEmbeddedAlone || directoryHost !== undefined,
    clockStepMs: () => directoryHost?.clockStepMs() ?? 0,
  });
}

function connect(
  { initialAdvertisePeerUrls, initialCluster, members, name }: ServerConfiguration,
  events: PeerEvents,
  { directory, log, store }: MemberData,
  { clock, random, logger, metrics, peerListener, links, budget }: MemberHost,
  replica: () => Replica | null,
): TcpPeerTransport {
  const initialMemberName = memberNames(members);
  const transport = new TcpPeerTransport({
    own: {
      clusterId: directory.identity.clusterId,
      self: directory.identity.memberId,
      peerUrl: initialAdvertisePeerUrls[0] ?? '',
      isUnpublished: () => directory.identity.unpublished === true,
      requiredVersion: () => Math.max(store.versions.formatVersion, directory.formatVersion, peerVersionMin),
    },
    links,
    limits: { ...defaultTransportLimits, queueMaxBytes: budget.bytes.replication },
    events,
    clock,
    random,
    logger: logger.child({ component: 'peers' }),
    nameOf: (id) => store.memberAttributes().get(id)?.name ?? initialMemberName(id),
    initialUrls: initialCluster.filter((member) => member.name !== name).map(({ peerUrl }) => peerUrl),
    beginning: beginningOf(directory.identity),
    startedMembers: () => [...store.memberAttributes().keys()].map(toMemberId),
    admit: async (application) =>
      admitCaller(replica(), application, { links, clock, logger, signal: undefined }),
    // A new leader may have replaced the end of the log.
    hasReadLog: () => store.appliedIndex >= Math.min(log.recovered.lastIndex, log.lastIndex),
  });
  metrics.followPeers(() => transport.peers());
  peerListener.serve((socket) => transport.accept(socket));
  return transport;
}

function raftOptions(
  { heartbeatInterval, electionTimeout, reads, replication }: ServerConfiguration,
  { bytes }: MemoryBudget,
) {
  const electionTimeoutTicks = Math.ceil(electionTimeout / heartbeatInterval);
  const options = productionRaftOptions({ electionTimeoutTicks, reads, replication });
  // The bytes in flight must fit into the send queue to a peer, which would drop the excess.
  const inflightMaxBytes = Math.min(options.replication.inflightMaxBytes, Math.floor(bytes.replication / 2));
  return {
    ...options,
    uncommittedMaxBytes: bytes.replication,
    replication: { ...options.replication, inflightMaxBytes },
  };
}

function healthOptions({ electionTimeoutMin, leaderPriority }: ServerConfiguration) {
  return { leaderPriority, ...(electionTimeoutMin !== undefined && { silenceMinMs: electionTimeoutMin }) };
}

/** This cache can be small, because most of the log is already applied at startup. The rest is read from the disk. */
const recoveredCacheMaxBytes = 2 * 1024 * 1024;

/** A replaced version takes 16 to 128 bytes of the index, so the history gets at most a quarter of the memory. */
const memoryBytesPerVersion = 512;
const memoryBytesPerLease = 1024;

function replicaLimits(
  configuration: ServerConfiguration,
  { budget, memoryBytes }: MemberHost,
): ReplicaLimits {
  const { maxRequestBytes, quotaBackendBytes, quotaCompaction } = configuration;
  // Leases are objects on the heap, whose limit is far below the memory of a large host.
  const leasesBytes = Math.min(memoryBytes / 4, getHeapStatistics().heap_size_limit / 2);
  return {
    requestMaxBytes: maxRequestBytes,
    pendingProposalsMax: 65_536,
    pendingProposalsMaxBytes: budget.bytes.writes,
    pendingReadsMax: 65_536,
    inputQueueMax: 65_536,
    applyLagMaxEntries: 5_000,
    spaceQuotaBytes: quotaBackendBytes,
    compactsAtQuota: quotaCompaction,
    historyMaxVersions: Math.floor(memoryBytes / memoryBytesPerVersion),
    keylessLeasesMax: Math.floor(leasesBytes / memoryBytesPerLease),
  };
}
