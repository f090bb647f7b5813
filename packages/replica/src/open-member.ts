import type { Configuration } from '@quorate/raft';
import type { Identity } from '@quorate/storage';
import type { OpenRenewalFile } from './options/renewal-file.ts';
import { MemberData, type MemberDataOptions } from './member-data.ts';
import type { ReplicaOptions } from './options/replica-options.ts';
import type { CompactionPolicy, TransferLimits } from './options/snapshot-options.ts';
import type { PeerEvents, PeerTransport } from './peers/peer-transport.ts';
import { Replica } from './replica.ts';

/** The options of a member. Its data directory has everything else. */
export type MemberOptions = MemberDataOptions &
  Pick<
    ReplicaOptions,
    | 'version'
    | 'versionPolicy'
    | 'raft'
    | 'tickMs'
    | 'clock'
    | 'random'
    | 'logger'
    | 'starting'
    | 'corruptionCheckIntervalMs'
    | 'limits'
    | 'health'
    | 'backup'
    | 'retention'
    | 'observer'
    | 'nilext'
  > & {
    /**
     * Returns the first configuration of a new cluster, which must be equal on all initial members. Called only if the
     * log is empty and the member has not joined a cluster. Null if the member must not bootstrap one.
     */
    readonly founding: (identity: Identity) => Promise<Configuration | null>;
    /** Called once while opening. The transport must be ready to send. The member closes it. */
    readonly connect: (events: PeerEvents, data: MemberData) => PeerTransport;
    readonly compaction: CompactionPolicy;
    readonly transfer: TransferLimits;
    /** @internal See `ReplicaOptions`. */
    readonly openRenewalFile?: OpenRenewalFile | undefined;
  };

/**
 * Opens a member: its data directory, its log and its state machine. Missing or damaged parts of the state machine are
 * rebuilt from the log and from other members, which may have to wait until one of them answers.
 *
 * Rejects with a StorageError, an EngineError, a ReplicaError, or the error of a function among the options. Then
 * nothing is open, and the member can be started again.
 */
export async function openMember(options: MemberOptions): Promise<Replica> {
  const { connect, compaction, transfer, observer } = options;
  const data = await MemberData.open(options);
  const { directory, log, store, snapshots } = data;
  const { clusterId, memberId, joinedAt, joinedPeers } = directory.identity;
  observer?.opened?.(log, store);
  let founding: Configuration | null = null;
  try {
    const isBeginner = joinedAt === undefined && log.recovered.lastIndex === 0;
    if (isBeginner) founding = await options.founding(directory.identity);
  } catch (error) {
    await data.abandon(error);
    throw error;
  }
  return Replica.open({
    ...options,
    data,
    clusterId,
    memberId,
    ...(joinedAt === undefined ? {} : { joinedAt }),
    ...(joinedPeers === undefined ? {} : { joinedPeers }),
    founding,
    log,
    store,
    snapshots: { directory: snapshots, compaction, transfer },
    connect: (events) => connect(events, data),
  });
}
