import type { ReplicationPresetName } from '@quorate/raft';
import type { RandomStream } from '@quorate/raft/testing';
import { defaultTransferLimits } from '@quorate/replica';
import { entriesPerRound } from './capacity.ts';
import type { Fault } from './fault.ts';
import type { RunPlan } from './plan.ts';

/** What is overloaded, and for how long. */
export type OverloadShape = {
  /** One key of one client, or the cluster by three clients with many keys. */
  readonly target: 'key' | 'cluster';
  readonly mode: ReplicationPresetName;
  /** The length of the overload, in timeouts. */
  readonly periods: number;
  /** How the leader is lost, and at the start of which period. */
  readonly failovers: readonly { readonly kind: 'crash' | 'power-loss'; readonly period: number }[];
};

/** By then the cluster has a leader, and the clients have their leases. */
const fromMs = 5000;
/** A follower gets one message for each flush, with so many entries at most. That makes the capacity low, and the run cheap. */
const flushMs = 200;
const entriesPerFlush = 5;
/** Clients wait as long as the cluster needs for so many entries. With full messages, that is their default of 5 s. */
const entriesPerTimeout = 125;
/**
 * A lost leader is replaced within 0.8 s if disks are quick. Slow ones add the flushes that follow each other: the candidate's
 * term, the vote, and the new leader's first entry on its own disk and on a follower's.
 */
const failoverMs = 800 + 4 * flushMs;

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
  waitsForTransfers: false,
  segmentMaxBytes: 1_048_576,
  logCacheMaxBytes: 8_388_608,
  corruptionCheckIntervalMs: 600_000,
  quotaBytes: undefined,
  retention: undefined,
} as const satisfies Partial<RunPlan>;

/** Turns a plan without faults, features and other clients into an overload. */
export function withOverload(quiet: RunPlan, shape: OverloadShape): RunPlan {
  const { target, mode, periods } = shape;
  const entries = entriesPerRound({ ...slowCluster, mode });
  const timeoutMs = (entriesPerTimeout / entries) * flushMs;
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
  return {
    ...quiet,
    ...slowCluster,
    mode,
    durationMs,
    network: { ...quiet.network, delayMeanUs: 500 },
    watch: { ...quiet.watch, compactMeanMs: null },
    faults: [...slowDisks, ...failovers],
    overload: {
      fromMs,
      forMs,
      timeoutMs,
      ...(target === 'key' ? { clients: 1, keys: 1 } : { clients: 3, keys: 40 }),
      capacityPerSecond: (entries * 1000) / flushMs,
      failovers: failovers.map(({ atMs }) => ({ atMs, forMs: failoverMs })),
    },
  };
}

/** Clients whose timeout is only four of their round trips. */
export type DistantShape = { readonly mode: ReplicationPresetName; readonly roundTripMs: number };

/** Each distant client has so many writes in flight on average. */
const writesPerRoundTrip = 20;

/** Turns a plan without faults, features and other clients into one of a healthy cluster with two distant clients. */
export function withDistantClients(quiet: RunPlan, { mode, roundTripMs }: DistantShape): RunPlan {
  const [clients, delayMeanUs, timeoutMs] = [2, 200, 4 * roundTripMs];
  const forMs = 10 * timeoutMs;
  const roundUs = 2 * delayMeanUs + slowCluster.disk.syncMeanUs;
  return {
    ...quiet,
    ...slowCluster,
    mode,
    durationMs: fromMs + forMs,
    network: { ...quiet.network, delayMeanUs },
    watch: { ...quiet.watch, compactMeanMs: null },
    overload: {
      fromMs,
      forMs,
      timeoutMs,
      clients,
      // Writes to one key may wait for each other, and these have no time for that.
      keys: 1_000_000,
      capacityPerSecond: (entriesPerRound({ ...slowCluster, mode }) * 1_000_000) / roundUs,
      distant: { roundTripMs, writesPerSecond: (clients * writesPerRoundTrip * 1000) / roundTripMs },
      failovers: [],
    },
  };
}

/** The choices for the plan that `withOverload` and `withDistantClients` take. */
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

/** Null for most seeds. At least two periods follow that of the failover. */
export function drawOverload(random: RandomStream): OverloadShape | null {
  if (!random.chance(overloadChance)) return null;
  return {
    target: random.pick(['key', 'cluster'] as const),
    mode: random.pick(['vanilla', 'pipelined', 'nilext'] as const),
    periods: 8,
    failovers: [{ kind: random.pick(['crash', 'power-loss'] as const), period: random.between(1, 5) }],
  };
}

/** The share of the other seeds that have distant clients. */
const distantChance = 0.02;

/** Null for most seeds. */
export function drawDistantClients(random: RandomStream): DistantShape | null {
  if (!random.chance(distantChance)) return null;
  return {
    mode: random.pick(['vanilla', 'pipelined', 'nilext'] as const),
    roundTripMs: random.pick([200, 500]),
  };
}
