import type { Store } from '@quorate/kv';
import type { Configuration, LogIndex, MemberId, RaftOptions, Role, Term } from '@quorate/raft';
import type { FileSystem, WriteAheadLog } from '@quorate/storage';
import type { OpenRenewalFile } from './renewal-file.ts';
import type { MemberData } from '../member-data.ts';
import type { BackupOptions } from './backup-options.ts';
import type { CoreObserver } from './core-observer.ts';
import type { RetentionPolicy } from './history-options.ts';
import type { Peer, PeerEvents, PeerTransport } from '../peers/peer-transport.ts';
import type { Clock, Logger, Random } from '../ports.ts';
import type { SnapshotOptions } from './snapshot-options.ts';
import type { VersionPolicy } from './version-policy.ts';

/** The parts of a member. `openMember` assembles them. */
export type ReplicaOptions = {
  /** The owner of log, store and snapshots. The replica closes it. */
  readonly data: MemberData;
  readonly memberId: MemberId;
  readonly clusterId: bigint;
  /** The version of this release. Peers can ask for it. */
  readonly version: string;
  readonly versionPolicy: VersionPolicy;
  /** The settings of the core, except those that the replica provides. */
  readonly raft: Omit<RaftOptions, 'id' | 'random' | 'electionTimeoutMs'>;
  /** Milliseconds between ticks. */
  readonly tickMs: number;
  readonly log: WriteAheadLog;
  readonly fileSystem: FileSystem;
  /** Whether the member takes one-round-trip writes, and turns them on or off when it leads. */
  readonly nilext: boolean;
  /**
   * The first configuration of a new cluster, which must be equal on all initial members. Ignored if the log is not
   * empty. Null if the member must not bootstrap a cluster.
   */
  readonly founding: Configuration | null;
  /**
   * For a member that has joined a cluster: the log index of a configuration that contains it. A later configuration
   * without the member means that the member was removed. The log may be empty, and the member then waits for a leader.
   */
  readonly joinedAt?: LogIndex;
  /**
   * The other members in that configuration, to which the member connects until its log has a later configuration.
   * Default: none.
   */
  readonly joinedPeers?: readonly Peer[];
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Cancels the opening. No effect afterwards. */
  readonly starting?: AbortSignal | undefined;
  /** Called once while opening. The transport must be ready to send. */
  readonly connect: (events: PeerEvents) => PeerTransport;
  /** The time between two slices of the corruption check. 0 turns the check off. */
  readonly corruptionCheckIntervalMs: number;
  readonly limits: ReplicaLimits;
  readonly health: HealthOptions;
  readonly snapshots: SnapshotOptions;
  /** How much history the member keeps while it leads. Default: all that `limits` allow. */
  readonly retention?: RetentionPolicy | undefined;
  /** Default: no continuous backup. */
  readonly backup?: BackupOptions | undefined;
  /** @internal Opens the file that lets ownership leases count downtime without log entries. The replica closes it. */
  readonly openRenewalFile?: OpenRenewalFile | undefined;
  /** For tests: observes the core. */
  readonly observer?: CoreObserver;
};

/** When leadership moves away from a leader that is still running. */
export type HealthOptions = {
  /** The shortest silence after which followers replace their leader, in milliseconds. Default: the election timeout. */
  readonly silenceMinMs?: number;
  /** A leader hands over to a healthy voter with a higher priority. A 32-bit integer. */
  readonly leaderPriority: number;
};

/** Limits of a member's memory and disk space. Beyond them, callers get `overloaded` or `request-too-large`. */
export type ReplicaLimits = {
  /** The largest encoded command in bytes. Default 1.5 MiB. */
  readonly requestMaxBytes: number;
  /** The most unanswered writes of this member's clients, by number and size. Default 65,536 and 256 MiB. */
  readonly pendingProposalsMax: number;
  readonly pendingProposalsMaxBytes: number;
  /** The most unanswered reads of this member's clients. Default 65,536. */
  readonly pendingReadsMax: number;
  /** Writes are refused while more committed entries than this are not applied. Default 5,000, as in etcd. */
  readonly applyLagMaxEntries: number;
  /** The space that the state machine may use, in bytes. Beyond it, the alarm NOSPACE is raised. Default 2 GiB. */
  readonly spaceQuotaBytes: number;
  /** Whether the member compacts the oldest history before history fills the quota. */
  readonly compactsAtQuota: boolean;
  /** With `compactsAtQuota`, the most replaced versions in the index, which is in memory. */
  readonly historyMaxVersions: number;
  /** How many of one user's long leases without keys may stay in memory. By default only the quota limits them. */
  readonly keylessLeasesMax?: number;
  /** The most waiting inputs of the core. Messages beyond it are dropped, like in a network. Default 65,536. */
  readonly inputQueueMax: number;
};

/** The state of a member and its view of the cluster. */
export type ReplicaStatus = {
  readonly memberId: MemberId;
  readonly clusterId: bigint;
  /**
   * The random id of the cluster's timeline. Each bootstrap, restore and forced recovery starts another one, even with the same
   * cluster id. Absent below the cluster version 5, and until this member knows it.
   */
  readonly historyId?: bigint | undefined;
  readonly role: Role;
  readonly term: Term;
  readonly leader: MemberId | null;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  /** The first and last entry of the log. If it is empty, the first is one more than the last. */
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly configuration: Configuration;
};

/** The present load of a member, and its counters since the start. */
export type ReplicaMeasures = {
  /** The unanswered writes and reads of this member's clients. */
  readonly pendingWrites: number;
  readonly pendingReads: number;
  /** The inputs that wait for the next iteration. */
  readonly inputs: number;
  /** The bytes of entries that are not durable on this member yet. */
  readonly unwrittenBytes: number;
  /** The number of leader changes that the member has seen. */
  readonly leaderChanges: number;
  /** The number of batches that took long to apply. */
  readonly slowApplies: number;
  /** The requests for a read index that had no answer in time, and were made again. */
  readonly slowReadIndexes: number;
  /** The heartbeats that this member sent as a leader more than two ticks after the last, one for each peer. */
  readonly lateHeartbeats: number;
  /** The writes and reads of this member's clients that failed without an answer from the cluster. */
  readonly writesFailed: number;
  readonly readsFailed: number;
};
