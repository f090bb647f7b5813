import type { RandomStream } from '@quorate/raft/testing';
import { defaultTransferLimits } from '@quorate/replica';
import type { Fault } from './fault.ts';
import type { RunPlan } from './plan.ts';

/** What is overloaded, and for how long. */
export type OverloadShape = {
  /** One key of one client, or the cluster by three clients with many keys. */
  readonly target: 'key' | 'cluster';
  /** Whether the cluster stays at version 4, where the order of the writes to a key costs round trips. */
  readonly isVersion4: boolean;
  readonly mode: 'pipelined' | 'nilext';
  readonly timeoutMs: number;
  /** The length of the overload, in timeouts. */
  readonly periods: number;
  /** Whether the rate is demanded only once the queues have noticed the overload. Default false. */
  readonly excusesOnset?: boolean;
  /** How the leader is lost, and at the start of which period. */
  readonly failovers: readonly { readonly kind: 'crash' | 'power-loss'; readonly period: number }[];
};

/** By then the cluster has a leader, and the clients have their leases. */
const fromMs = 5000;
/** A follower gets one message for each flush, with so many entries. That makes the capacity low, and the run cheap. */
const flushMs = 200;
const entriesPerFlush = 5;
const failoverMs = 3000;

/** Three members with the timing of a server, slow disks, and queues that are too long to protect them. */
const slowCluster = {
  members: 3,
  spares: 0,
  reads: 'read-index',
  engine: 'durable-memory',
  tickMs: 100,
  heartbeatTicks: 1,
  preVote: true,
  checkQuorum: true,
  health: { silenceMinMs: 300, leaderPriorities: [] },
  clockRates: [1, 1, 1],
  disk: { accessMeanUs: 30, syncMeanUs: 100 },
  limits: {
    appendMaxEntries: entriesPerFlush,
    inflightMaxMessages: 1,
    inflightMaxBytes: null,
    applyMaxEntries: 1024,
    uncommittedMaxBytes: 67_108_864,
    pendingReadsMax: 65_536,
    pendingProposalsMax: 65_536,
  },
  compaction: { entries: 100_000, bytes: 100_000_000, tailEntries: 5000, tailBytes: 10_000_000 },
  transfer: defaultTransferLimits,
  segmentMaxBytes: 1_048_576,
  logCacheMaxBytes: 8_388_608,
  corruptionCheckIntervalMs: 600_000,
  quotaBytes: undefined,
  retention: undefined,
} as const satisfies Partial<RunPlan>;

/** Turns a plan without faults, features and other clients into an overload. */
export function withOverload(quiet: RunPlan, shape: OverloadShape): RunPlan {
  const { target, isVersion4, mode, timeoutMs, periods } = shape;
  const forMs = periods * timeoutMs;
  const durationMs = fromMs + forMs;
  const slowDisks = [0, 1, 2].map(
    (host): Fault => ({
      kind: 'slow-disk',
      target: host,
      atMs: fromMs - 500,
      syncMs: flushMs,
      forMs: forMs + 500,
    }),
  );
  const failovers = shape.failovers.map(
    ({ kind, period }): Fault => ({
      kind,
      target: 'leader',
      point: 'now',
      atMs: fromMs + period * timeoutMs,
      downMs: 500,
    }),
  );
  const writesPerFlush = target === 'key' && isVersion4 ? 1 : entriesPerFlush;
  return {
    ...quiet,
    ...slowCluster,
    mode,
    durationMs,
    network: { ...quiet.network, delayMeanUs: 500 },
    watch: { ...quiet.watch, compactMeanMs: null },
    versions: isVersion4 ? { old: 4, hasUsers: false, delayMs: 100, joining: [] } : undefined,
    faults: [...slowDisks, ...failovers],
    overload: {
      fromMs,
      forMs,
      timeoutMs,
      ...(target === 'key' ? { clients: 1, keys: 1 } : { clients: 3, keys: 40 }),
      capacityPerSecond: (writesPerFlush * 1000) / flushMs,
      failovers: [
        ...(shape.excusesOnset === true ? [{ atMs: fromMs, forMs: timeoutMs }] : []),
        ...failovers.map(({ atMs }) => ({ atMs, forMs: failoverMs })),
      ],
    },
  };
}

/** The choices for the plan that `withOverload` takes. */
export const quietChoices = {
  faults: [],
  versions: 'current',
  clientsMax: 0,
  watchersMax: 0,
  lessorsMax: 0,
  usersMax: 0,
  workersMax: 0,
} as const;

/** The share of the seeds that are a short overload. */
const overloadChance = 0.03;

/** Null for most seeds. The run is too short to make up for its onset, and its failover only tries the order. */
export function drawOverload(random: RandomStream): OverloadShape | null {
  if (!random.chance(overloadChance)) return null;
  return {
    target: random.pick(['key', 'cluster'] as const),
    isVersion4: random.chance(0.3),
    mode: random.pick(['pipelined', 'nilext'] as const),
    timeoutMs: 5000,
    periods: 5,
    excusesOnset: true,
    failovers: [{ kind: random.pick(['crash', 'power-loss'] as const), period: 4 }],
  };
}
