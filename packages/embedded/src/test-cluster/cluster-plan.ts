import { productionRaftOptions } from '@quorate/raft';
import { defaultTransferLimits } from '@quorate/replica';
import { defaultCompactionPolicy } from '@quorate/replica/snapshot-options';
import type { ClusterPlan } from '@quorate/simulator/cluster';

/** The most processes without a member. */
export const processesMax = 16;

const mib = 1024 * 1024;

export type ClusterShape = {
  readonly seed: number;
  readonly members: number;
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
};

/** Members with the defaults of production, on fast and sound hosts. */
export function planCluster(shape: ClusterShape): ClusterPlan {
  const { seed, members, heartbeatIntervalMs, electionTimeoutMs } = shape;
  const mode = 'pipelined';
  const electionTimeoutTicks = Math.ceil(electionTimeoutMs / heartbeatIntervalMs);
  const raft = productionRaftOptions({ electionTimeoutTicks, reads: 'read-index', replication: mode });
  return {
    seed,
    members,
    // One more for the test itself.
    spares: processesMax + 1,
    mode,
    reads: raft.reads,
    preVote: raft.preVote,
    checkQuorum: raft.checkQuorum,
    limits: {
      appendMaxEntries: null,
      inflightMaxMessages: null,
      inflightMaxBytes: null,
      applyMaxEntries: raft.applyMaxEntries,
      uncommittedMaxBytes: raft.uncommittedMaxBytes,
      pendingReadsMax: raft.pendingReadsMax,
      pendingProposalsMax: 65_536,
    },
    compaction: defaultCompactionPolicy,
    transfer: defaultTransferLimits,
    tickMs: heartbeatIntervalMs,
    electionTimeoutTicks,
    heartbeatTicks: raft.heartbeatTicks,
    // The memory of this process does not decay.
    corruptionCheckIntervalMs: 60 * 60 * 1000,
    segmentMaxBytes: mib / 4,
    logCacheMaxBytes: raft.logCacheMaxBytes,
    network: {
      delayMeanUs: 500,
      retransmitChance: 0,
      retransmitUs: 0,
      lossChance: 0,
      duplicateChance: 0,
      reorderChance: 0,
      resetChance: 0,
    },
    disk: { accessMeanUs: 20, syncMeanUs: 500 },
    clockRates: [],
    watch: { bufferMaxBytes: 4 * mib, totalMaxBytes: 64 * mib, sliceMaxChanges: 1000 },
  };
}
