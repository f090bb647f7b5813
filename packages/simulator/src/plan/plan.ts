import type { ReplicationPresetName } from '@quorate/raft';
import type { DiskSpeed } from '../disk/simulated-disk.ts';
import type { NetworkProfile } from '../network/paths.ts';
import type { BackupLimits, CompactionPolicy, RetentionPolicy, TransferLimits } from '@quorate/replica';
import type { BalancerPlan } from './balancer-plan.ts';
import type { DowntimePlan } from './draw-downtime.ts';
import type { SlipPlan } from './draw-slips.ts';
import type { Fault, Release } from './fault.ts';

/**
 * - `memory`: the data ends with the process, and is rebuilt from the log at each start.
 * - `durable-memory`: also in memory, but commits remain when the process ends, as with the real engines. A power loss
 *   removes the latest commits.
 * - `sqlite`, `lmdb`: the real engines, with files in a temporary directory.
 * - `segments`: the real engine, with files on the simulated disk.
 */
export type EngineKind = 'memory' | 'durable-memory' | 'sqlite' | 'lmdb' | 'segments';

export type WorkloadPlan = {
  readonly name: string;
  readonly clients: number;
  readonly keys: number;
  /** How unequally keys are chosen: 0 is uniform, with 1 half of the calls use the first few keys. */
  readonly hotness: number;
  readonly thinkMeanMs: number;
  readonly deadlineMs: number;
  /** The most calls, so that the history can be checked quickly. */
  readonly operationsMax: number;
  /** The size of values, in bytes. */
  readonly valueBytes: number;
  /** The probability that a client gives up a call before it is answered. */
  readonly cancelChance: number;
  /** The probability that a client can open a session, in which it retries writes. */
  readonly sessionChance: number;
  /** The only host that the clients know. Default: each knows all hosts, or any one. */
  readonly host?: number;
  /** The relative frequency of each kind of call. */
  readonly weights: Readonly<Record<OperationKind, number>>;
};

export const operationKinds = [
  'get',
  'put',
  'delete',
  'range',
  'compare-and-set',
  'transaction',
  'delete-range',
  'compact',
] as const;
export type OperationKind = (typeof operationKinds)[number];

/** The limits of a member for those that watch. */
export type WatchLimits = {
  /** The most bytes that wait for a client, and the most changes that are read at once for a slow client. */
  readonly bufferMaxBytes: number;
  /** The most bytes that wait for all clients of a member together. */
  readonly totalMaxBytes: number;
  readonly sliceMaxChanges: number;
  /** The interval of progress reports to watchers that want them. Default: that of the server. */
  readonly progressMeanMs?: number;
};

/** The clients that watch. */
export type WatchPlan = WatchLimits & {
  /** The number of watches. Two of them share a client. */
  readonly clients: number;
  /** The probability that a client reads slowly. */
  readonly slowChance: number;
  /** The mean time that a client stays at a member, and the mean interval of its progress requests. */
  readonly wanderMeanMs: number;
  readonly progressMeanMs: number;
  /** The mean interval of compactions. Null means the frequency of the workload. */
  readonly compactMeanMs: number | null;
};

/** The clients with leases. */
export type LeasePlan = {
  readonly clients: number;
  readonly ttlMaxSeconds: number;
  /** The most renewals before a client stops renewing a lease. */
  readonly renewalsMax: number;
};

/** The clients of the lock. */
export type LockPlan = {
  readonly clients: number;
  readonly ttlSeconds: number;
  /** The longest time between two writes of a holder that does not stall. */
  readonly holdMaxMs: number;
  /** The most writes of a holder, and the probability that it stalls before each. */
  readonly actsMax: number;
  readonly stallChance: number;
};

/** The users whose permissions change while they read, write and watch. Without users there are no logins. */
export type AccessPlan = {
  readonly users: number;
  readonly thinkMeanMs: number;
  /** The most requests of each user. */
  readonly callsMax: number;
  /** The mean interval of the changes of permissions. */
  readonly changeMeanMs: number;
  /** The mean time that a user watches one range. */
  readonly watchMeanMs: number;
  /** Whether the only changes are to disable and enable authentication. Default false. */
  readonly onlyTogglesLogins?: boolean;
};

/** The processes that have scheduled a job of every second, and its rules. */
export type JobPlan = {
  readonly workers: number;
  readonly missed: 'latest' | 'all';
  readonly attemptsMax: number;
};

/**
 * Small limits, so that windows and queues are often full. Null means the limit of the replication mode, or the
 * default.
 */
export type PlanLimits = {
  readonly appendMaxEntries: number | null;
  readonly inflightMaxMessages: number | null;
  readonly inflightMaxBytes: number | null;
  readonly applyMaxEntries: number;
  readonly uncommittedMaxBytes: number;
  readonly pendingReadsMax: number;
  readonly pendingProposalsMax: number;
};

/** Tenants write below quotas of prefixes, which an operator changes. */
export type QuotaPlan = {
  readonly changeMeanMs: number;
  /** See `StoreOptions`. Undefined for that of a server. */
  readonly countStepKeys: number | undefined;
};

/** A cluster that is bootstrapped at an earlier version. Below `servedVersionMin`, its old members only write data. */
export type VersionPlan = {
  /** The highest version that an old member understands. */
  readonly old: number;
  /** See `VersionPolicy`. */
  readonly delayMs: number;
  /** Whether all upgraded members hold the raise back for good, so that the cluster stays at `old`, or at `servedVersionMin` if that is higher. */
  readonly isHeld?: boolean;
  /** By host, the release with which an added member starts. */
  readonly joining: readonly Release[];
};

/** What the members do about an unhealthy leader. See `ReplicaOptions.health`. */
export type HealthPlan = {
  /** Null: followers wait for the whole election timeout. */
  readonly silenceMinMs: number | null;
  /** By host. Default 0. */
  readonly leaderPriorities: readonly number[];
};

/**
 * What a run must achieve while its faults last, from `fromMs` until `durationMs`. Meanwhile a client that knows all
 * members puts keys and renews a lease, and a key is due to expire. No put may fail, and the lease must last.
 */
export type ProgressPlan = {
  readonly fromMs: number;
  /** The client starts so long before `fromMs`, to measure the healthy cluster. Default 1500. */
  readonly leadInMs?: number;
  readonly putEveryMs: number;
  /** The longest time that a put may take. */
  readonly waitMaxMs: number;
  /** So long after `fromMs`, the median of the puts is as it was before. Null if it need not be. */
  readonly medianBackMs: number | null;
  /** How often a leader may be elected. */
  readonly electionsMax: number;
  /** Who may lead: at each of these times, one of these hosts. */
  readonly leaders?: readonly { readonly atMs: number; readonly hosts: readonly number[] }[];
};

/** Programs that write without waiting for answers, from `fromMs` until the faults end. */
export type OverloadPlan = {
  readonly fromMs: number;
  readonly forMs: number;
  readonly clients: number;
  /** The keys of each client. */
  readonly keys: number;
  /** The writes of all clients that the cluster, or the round trip, allows. */
  readonly capacityPerSecond: number;
  /** Clients far away that stay within the capacity, so all their writes must succeed. Default: they ask for three times the capacity. */
  readonly distant?: { readonly roundTripMs: number; readonly writesPerSecond: number };
  readonly timeoutMs: number;
  /** The times in which the cluster may have no leader. */
  readonly failovers: readonly { readonly atMs: number; readonly forMs: number }[];
};

/** A period in which the bucket fails for one host, or for all. With `late-effects` a request fails, and takes effect afterwards. */
export type BucketFault = {
  readonly kind: 'down' | 'slow' | 'hanging' | 'full' | 'lost-answers' | 'late-effects';
  readonly atMs: number;
  readonly forMs: number;
  readonly host: number | null;
};

/** The continuous backup, and its bucket. */
export type BackupPlan = {
  readonly retentionMs: number;
  readonly limits: BackupLimits;
  readonly latencyMeanUs: number;
  readonly faults: readonly BucketFault[];
};

/** Live data that fills the quota. */
export type BallastPlan = {
  /** The pause before each filling. */
  readonly fromMs: number;
  readonly valueBytes: number;
  /** The mean time for which the store stays full. */
  readonly holdMeanMs: number;
};

/** The limits in which one member differs from the plan and from the defaults of a server. */
export type MemberLimits = {
  readonly transactionMaxOperations?: number;
  readonly requestMaxBytes?: number;
  readonly quotaBytes?: number | undefined;
};

/** The parameters of the members, their hosts and the network between them. */
export type ClusterPlan = {
  readonly seed: number;
  /** The number of initial members. */
  readonly members: number;
  /** The number of hosts without an initial member. */
  readonly spares: number;
  readonly mode: ReplicationPresetName;
  readonly reads: 'read-index' | 'lease';
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  readonly limits: PlanLimits;
  /** A program pipelines writes over HTTP, and the members cut their batches of proposals at this size. */
  readonly pipelining?: { readonly batchMaxBytes: number } | undefined;
  /** Caps each member's window of proposals, so that a few writes queue before it. Default: no cap. */
  readonly windowMaxBytes?: number | undefined;
  /** Small thresholds, so that logs are often compacted and members often need snapshots. */
  readonly compaction: CompactionPolicy;
  readonly transfer: TransferLimits;
  /** Whether a running snapshot transfer extends a deadline for progress: see `SnapshotTransfers`. Default false, as in scenarios. */
  readonly waitsForTransfers?: boolean;
  /** Each member's space quota. The history may exceed it, and live data only with `ballast`. Default: none. */
  readonly quotaBytes?: number | undefined;
  /** Default: no quotas of prefixes, and no tenants. */
  readonly quotas?: QuotaPlan | undefined;
  /** By host. Default: all have the same limits. */
  readonly memberLimits?: readonly MemberLimits[] | undefined;
  /** Default: clients have the addresses of the members. */
  readonly balancer?: BalancerPlan | undefined;
  /** How much history leaders keep. Default: all. */
  readonly retention?: RetentionPolicy | undefined;
  readonly tickMs: number;
  readonly electionTimeoutTicks: number;
  readonly heartbeatTicks: number;
  /** The size of the log's segments. They are small, so that there are many. */
  readonly segmentMaxBytes: number;
  /** The entries that the core keeps in memory. With a small cache it often needs older entries from disk. */
  readonly logCacheMaxBytes: number;
  /** How often members compare their data. */
  readonly corruptionCheckIntervalMs: number;
  readonly network: NetworkProfile;
  readonly disk: DiskSpeed;
  /** The rate of each host's clock. */
  readonly clockRates: readonly number[];
  readonly watch: WatchLimits;
  /** Default: the defaults of a replica. */
  readonly health?: HealthPlan;
  /** Default: no users. */
  readonly access?: Pick<AccessPlan, 'users'>;
  /** Default: all members run this release. */
  readonly versions?: VersionPlan | undefined;
};

/** All parameters of a run, drawn from its seed or given by the caller. */
export type RunPlan = ClusterPlan & {
  readonly engine: EngineKind;
  /** Faults and clients stop at this time. */
  readonly durationMs: number;
  readonly workload: WorkloadPlan;
  readonly watch: WatchPlan;
  readonly leases: LeasePlan;
  readonly locks: LockPlan;
  readonly access: AccessPlan;
  readonly jobs: JobPlan;
  /** Default: progress is demanded only after the faults. */
  readonly progress?: ProgressPlan | undefined;
  /** Default: clients wait for their answers. */
  readonly overload?: OverloadPlan | undefined;
  /** The number of programs that increment counters. Default 0. */
  readonly counters?: number | undefined;
  /** Whether programs use `transact`, `lead` and `register` in a namespace. Default: none does. */
  readonly services?: true | undefined;
  /** Whether programs take a lock with a fixed name, and undo its prefix. Default: none does. */
  readonly fixedLock?: true | undefined;
  /** Whether a function of `lead` does bulk work, in a cluster of its own. Default: none does. */
  readonly bulk?: true | undefined;
  /** Whether programs use the routes of `/kv/`. Default: none does. */
  readonly http?: true | undefined;
  /** Default: the live data fits into the quota. */
  readonly ballast?: BallastPlan | undefined;
  /** Default: no continuous backup. */
  readonly backup?: BackupPlan | undefined;
  /** Default: the operator makes no slip. */
  readonly slips?: SlipPlan | undefined;
  /** Default: the run does not begin with outages. */
  readonly downtime?: DowntimePlan | undefined;
  /** In the order of time. */
  readonly faults: readonly Fault[];
};
