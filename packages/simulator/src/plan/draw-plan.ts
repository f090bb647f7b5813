import type { ReplicationPresetName } from '@quorate/raft';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import type { NetworkProfile } from '../network/paths.ts';
import { drawFaults, type FaultSetting } from './draw-faults.ts';
import { drawHealth, drawLastingFault } from './draw-health.ts';
import { drawModeChanges } from './draw-modes.ts';
import { drawUpgrades, drawVersions, type VersionChoice } from './draw-versions.ts';
import {
  constantFaultKinds,
  faultKinds,
  type FaultKind,
  impairmentKinds,
  scheduledFaultKinds,
} from './fault.ts';
import {
  type CompactionPolicy,
  defaultTransferLimits,
  pieceMaxBytes,
  type TransferLimits,
} from '@quorate/replica';
import type {
  AccessPlan,
  EngineKind,
  JobPlan,
  LeasePlan,
  LockPlan,
  PlanLimits,
  RunPlan,
  WatchPlan,
  WorkloadPlan,
} from './plan.ts';
import { drawWrongClocks } from './draw-backup.ts';
import { drawBalancer } from './balancer-plan.ts';
import { drawFeatures, type FeatureChoices, withFeatures } from './draw-features.ts';
import {
  drawDistantClients,
  drawOverload,
  quietChoices,
  withDistantClients,
  withOverload,
} from './overload-plan.ts';
import { drawWorkload } from './workloads.ts';

const electionTimeoutTicks = 10;
/** Runs are short, so members compare their data often. */
const corruptionCheckIntervalMs = 500;

/** The choices of the caller. All other parts of a plan are drawn from the seed. */
export type PlanChoices = FeatureChoices & {
  readonly members?: number;
  readonly mode?: ReplicationPresetName;
  readonly reads?: 'read-index' | 'lease';
  readonly engine?: EngineKind;
  readonly workload?: string;
  readonly durationMs?: number;
  readonly versions?: VersionChoice;
  /** Draw only these kinds of faults. An empty list means no faults. With a list, the seed draws no features. */
  readonly faults?: readonly FaultKind[];
  /** Use all allowed kinds, instead of a random part of them. */
  readonly allFaults?: boolean;
  /** Leave out the scheduled faults at these positions, and these kinds of constant faults. */
  readonly drop?: readonly number[];
  readonly calm?: readonly FaultKind[];
  /** The most clients, and the most calls. */
  readonly clientsMax?: number;
  readonly operationsMax?: number;
  /** The most clients that watch. */
  readonly watchersMax?: number;
  /** The most clients with leases. */
  readonly lessorsMax?: number;
  /** The most clients of a lock. */
  readonly lockersMax?: number;
  /** The most users whose permissions change. */
  readonly usersMax?: number;
  /** The most processes with a scheduled job. */
  readonly workersMax?: number;
};

/**
 * Draws the plan of a run. The same seed and the same choices always give the same plan.
 *
 * Each run has a random part of the kinds of faults, because some faults hide the effects of others. For example, a
 * cluster that crashes every second never shows the effects of a slow disk.
 */
export function drawPlan(seed: number, choices: PlanChoices): RunPlan {
  // An overload has its own cluster and clients, so any choice rules it out, except those of no plain HTTP, services, quotas or fixed lock.
  const isFree = Object.entries(choices).every(
    ([name, choice]) => ['http', 'services', 'quotas', 'fixedLock'].includes(name) && choice === false,
  );
  const overload = isFree ? drawOverload(seededRandom(seed, 'plan.load')) : null;
  if (overload !== null) return withOverload(drawPlan(seed, quietChoices), overload);
  const distant = isFree ? drawDistantClients(seededRandom(seed, 'plan.distance')) : null;
  if (distant !== null) return withDistantClients(drawPlan(seed, quietChoices), distant);
  const { faults, allFaults, drop, durationMs } = choices;
  const chosen = faults === undefined ? { ...drawFeatures(seed), ...choices } : choices;
  const plan = drawSwarmPlan(seed, chosen);
  const areFaultsFree = [faults, allFaults, drop, durationMs].every((choice) => choice === undefined);
  const drawn = areFaultsFree ? drawLastingFault(seededRandom(seed, 'plan.lasting'), plan) : plan;
  const isBalanced = choices.balancer ?? (faults === undefined ? undefined : false);
  const balancer = drawBalancer(
    seededRandom(seed, 'plan.balancer'),
    drawn.progress !== undefined,
    isBalanced,
  );
  const windowMaxBytes = faults === undefined ? drawWindow(seededRandom(seed, 'plan.window')) : undefined;
  return withFeatures(
    { ...drawn, balancer, windowMaxBytes, waitsForTransfers: true },
    chosen,
    faults?.length !== 0,
  );
}

/** The writes of a simulation never fill a real window of proposals, so a fifth of the seeds have a tiny one. */
function drawWindow(random: RandomStream): number | undefined {
  return random.chance(0.2) ? random.pick([1, 100, 400]) : undefined;
}

function drawSwarmPlan(seed: number, choices: PlanChoices): RunPlan {
  const drawn = drawShape(seededRandom(seed, 'plan'));
  const shape = { ...drawn, ...definedOf(choices) };
  const { members, reads, durationMs } = shape;
  const versions = drawVersions(seededRandom(seed, 'plan.versions'), shape, choices.versions);
  const { kinds, intensity } = drawSwarm(seed, choices, versions !== undefined);
  const spares = kinds.has('membership') ? 6 : 0;
  const drawnWorkload = drawWorkload(seededRandom(seed, 'plan.workload'), choices.workload ?? null);
  const workload = limitWorkload(drawnWorkload, choices);
  const leases = drawLeases(seededRandom(seed, 'plan.leases'), choices);
  const jobs = drawJobs(seededRandom(seed, 'plan.jobs'), choices);
  const network = drawNetwork(seed, kinds, choices);
  const setting = {
    members,
    durationMs,
    hopMs: (network.delayMeanUs + drawn.disk.syncMeanUs) / 1000,
    electionTimeoutMs: electionTimeoutTicks * drawn.tickMs,
    reads,
    intensity,
  };
  return {
    seed,
    members,
    spares,
    mode: shape.mode,
    reads,
    engine: shape.engine,
    preVote: drawn.preVote,
    // Leases need voters that check their leader.
    checkQuorum: drawn.checkQuorum || reads === 'lease',
    limits: drawLimits(seededRandom(seed, 'plan.limits')),
    compaction: drawCompaction(seededRandom(seed, 'plan.compaction')),
    transfer: drawTransfer(seededRandom(seed, 'plan.transfer'), workload.valueBytes),
    quotaBytes: drawQuota(seededRandom(seed, 'plan.quota'), workload, shape.engine, jobs),
    retention: drawRetention(seededRandom(seed, 'plan.retention')),
    tickMs: drawn.tickMs,
    electionTimeoutTicks: electionTimeoutTicks,
    heartbeatTicks: drawn.heartbeatTicks,
    segmentMaxBytes: drawn.segmentMaxBytes,
    logCacheMaxBytes: drawn.logCacheMaxBytes,
    durationMs,
    corruptionCheckIntervalMs,
    network,
    disk: drawn.disk,
    clockRates: drawClockRates(seededRandom(seed, 'plan.clocks'), members + spares, kinds.has('clock-drift')),
    workload,
    watch: drawWatch(seededRandom(seed, 'plan.watch'), choices),
    leases,
    locks: drawLocks(seededRandom(seed, 'plan.locks'), leases, choices),
    access: drawAccess(seededRandom(seed, 'plan.access'), choices),
    jobs,
    versions,
    health: drawHealth(
      seededRandom(seed, 'plan.health'),
      drawn.tickMs * drawn.heartbeatTicks,
      members + spares,
      kinds.size > 0,
    ),
    faults: [...scheduledFaultKinds, ...impairmentKinds]
      .filter((kind) => kinds.has(kind) && isPromised(kind, reads, leases, kinds))
      .flatMap((kind) => drawFaults(kind, setting, seededRandom(seed, `plan.faults.${kind}`)))
      .concat(
        versions === undefined ? [] : drawUpgrades(setting, spares, seededRandom(seed, 'plan.upgrades')),
      )
      .concat(drawFeatureFaults(seed, shape, setting, choices))
      .sort((one, other) => one.atMs - other.atMs)
      .filter((_, position) => choices.drop?.includes(position) !== true),
  };
}

/** The faults that only a mode or a feature gives a meaning. */
function drawFeatureFaults(
  seed: number,
  { mode }: Shape,
  setting: FaultSetting,
  choices: PlanChoices,
): RunPlan['faults'] {
  if (choices.faults !== undefined) return [];
  return [
    ...(mode === 'nilext' ? drawModeChanges(setting, seededRandom(seed, 'plan.modes')) : []),
    ...(choices.backup === true ? drawWrongClocks(seededRandom(seed, 'plan.dates'), setting) : []),
  ];
}

function drawWatch(random: RandomStream, { watchersMax }: PlanChoices): WatchPlan {
  const clients = random.pick([0, 1, 2, 4, 6]);
  return {
    clients: Math.min(clients, watchersMax ?? clients),
    slowChance: random.pick([0, 0.3, 0.6]),
    wanderMeanMs: random.pick([300, 1000, 4000]),
    progressMeanMs: random.pick([50, 300]),
    bufferMaxBytes: random.pick([1, 1000, 5000, 1_048_576]),
    sliceMaxChanges: random.pick([1, 4, 1024]),
    compactMeanMs: random.pick([null, null, 150]),
    totalMaxBytes: random.pick([1, 3000, 1_048_576, 1_048_576]),
  };
}

function drawLeases(random: RandomStream, { lessorsMax }: PlanChoices): LeasePlan {
  const clients = random.pick([0, 0, 2, 4]);
  return {
    clients: Math.min(clients, lessorsMax ?? clients),
    ttlMaxSeconds: random.pick([2, 5]),
    renewalsMax: random.pick([1, 5, 20]),
  };
}

/** Draws the clients of the lock. Only runs with leases have them, because their clocks do not leap. */
function drawLocks(random: RandomStream, leases: LeasePlan, { lockersMax }: PlanChoices): LockPlan {
  const drawn = random.pick([0, 2, 4]);
  const clients = leases.clients > 0 ? drawn : 0;
  return {
    clients: Math.min(clients, lockersMax ?? clients),
    ttlSeconds: random.pick([1, 2]),
    holdMaxMs: random.pick([50, 500]),
    actsMax: random.pick([1, 4]),
    stallChance: random.pick([0.1, 0.4]),
  };
}

function drawAccess(random: RandomStream, { usersMax }: PlanChoices): AccessPlan {
  const users = random.pick([0, 0, 0, 2, 3]);
  return {
    users: Math.min(users, usersMax ?? users),
    thinkMeanMs: random.pick([20, 60]),
    callsMax: 120,
    changeMeanMs: random.pick([30, 150, 500]),
    watchMeanMs: random.pick([300, 2000]),
  };
}

function drawJobs(random: RandomStream, { workersMax }: PlanChoices): JobPlan {
  const workers = random.pick([0, 0, 0, 3]);
  return {
    workers: Math.min(workers, workersMax ?? workers),
    missed: random.pick(['latest', 'all']),
    attemptsMax: random.pick([1, 1, 2]),
  };
}

function limitWorkload(workload: WorkloadPlan, { clientsMax, operationsMax }: PlanChoices): WorkloadPlan {
  return {
    ...workload,
    clients: Math.min(workload.clients, clientsMax ?? workload.clients),
    operationsMax: Math.min(workload.operationsMax, operationsMax ?? workload.operationsMax),
  };
}

type Shape = Pick<
  RunPlan,
  | 'members'
  | 'mode'
  | 'reads'
  | 'engine'
  | 'durationMs'
  | 'preVote'
  | 'checkQuorum'
  | 'tickMs'
  | 'heartbeatTicks'
  | 'segmentMaxBytes'
  | 'logCacheMaxBytes'
  | 'disk'
>;

/** Draws all values, even those that the caller chooses, so that a choice does not change the later ones. */
function drawShape(random: RandomStream): Shape {
  return {
    members: random.pick([1, 3, 3, 3, 3, 5, 5]),
    mode: random.pick(['vanilla', 'pipelined', 'pipelined', 'nilext']),
    reads: random.pick(['read-index', 'read-index', 'lease']),
    engine: random.pick(['memory', 'memory', 'durable-memory', 'durable-memory']),
    durationMs: random.between(8, 16) * 1000,
    preVote: random.chance(0.85),
    checkQuorum: random.chance(0.9),
    tickMs: random.pick([20, 50, 100]),
    heartbeatTicks: random.pick([1, 1, 2, 3]),
    segmentMaxBytes: random.pick([4096, 16_384, 65_536, 262_144]),
    logCacheMaxBytes: random.pick([1024, 16_384, 1_048_576]),
    disk: { accessMeanUs: random.pick([5, 30, 150]), syncMeanUs: random.pick([100, 400, 2000, 8000]) },
  };
}

type FixedShape = Pick<PlanChoices, 'members' | 'mode' | 'reads' | 'engine' | 'durationMs'>;

function definedOf({ members, mode, reads, engine, durationMs }: PlanChoices): FixedShape {
  return {
    ...(members === undefined ? {} : { members }),
    ...(mode === undefined ? {} : { mode }),
    ...(reads === undefined ? {} : { reads }),
    ...(engine === undefined ? {} : { engine }),
    ...(durationMs === undefined ? {} : { durationMs }),
  };
}

/**
 * Removes combinations of faults that a cluster need not survive. Leases require clocks without leaps and with little
 * drift. If a disk is damaged unnoticed while the voters change, or a state machine while disks are lost, the last copy
 * of a majority may be gone. With `membership`, disks are lost only when the cluster can survive that.
 */
function isPromised(
  kind: FaultKind,
  reads: 'read-index' | 'lease',
  leases: LeasePlan,
  kinds: ReadonlySet<FaultKind>,
): boolean {
  const leapsOverLeases = kind === 'clock-leap' && (reads === 'lease' || leases.clients > 0);
  const losesDisks = kinds.has('membership') || (kind === 'state-damage' && kinds.has('bit-flip'));
  return !leapsOverLeases && !((kind === 'bit-flip' || kind === 'state-damage') && losesDisks);
}

/** The kinds of faults in a run, and their frequency. */
type Swarm = { readonly kinds: ReadonlySet<FaultKind>; readonly intensity: number };

/** Usually many kinds of faults, and sometimes only a few kinds, but often. */
function drawSwarm(seed: number, choices: PlanChoices, isMixed: boolean): Swarm {
  const random = seededRandom(seed, 'plan.swarm');
  const density = random.pick([0, 0.15, 0.3, 0.3, 0.5, 0.8]);
  const usual = [...scheduledFaultKinds, ...constantFaultKinds];
  const broad = usual.filter(() => random.fraction() < density);
  const allowed = choices.faults ?? faultKinds;
  const isFocused = random.chance(0.3) && allowed.length > 0;
  const focused = random.shuffled(choices.faults ?? usual).slice(0, random.between(1, 3));
  const drawn = isFocused ? focused : broad.filter((kind) => allowed.includes(kind));
  // A leader shows that it is unhealthy only while it stays, so these kinds are as frequent in calm runs as in wild ones.
  const unhealthy = seededRandom(seed, 'plan.illnesses');
  const impairments = impairmentKinds.filter((kind) => unhealthy.chance(0.2) && allowed.includes(kind));
  const chosen = choices.allFaults === true ? allowed : [...drawn, ...impairments];
  const kinds = new Set(chosen.filter((kind) => choices.calm?.includes(kind) !== true));
  const intensity = isFocused && choices.allFaults !== true ? random.pick([1, 2, 4]) : 1;
  if (isMixed && allowed.includes('membership') && random.chance(0.4)) kinds.add('membership');
  return { kinds, intensity };
}

function drawLimits(random: RandomStream): PlanLimits {
  return {
    appendMaxEntries: random.pick([null, null, 1, 3]),
    inflightMaxMessages: random.pick([null, null, 1, 2]),
    inflightMaxBytes: random.pick([null, null, 200, 2000]),
    applyMaxEntries: random.pick([1, 4, 64]),
    uncommittedMaxBytes: random.pick([500, 4096, 65_536]),
    pendingReadsMax: random.pick([2, 64]),
    pendingProposalsMax: random.pick([2, 64]),
  };
}

function drawCompaction(random: RandomStream): CompactionPolicy {
  return {
    entries: random.pick([5, 10, 30, 100]),
    bytes: random.pick([2000, 20_000, 1_000_000]),
    tailEntries: random.pick([0, 1, 5, 20]),
    tailBytes: random.pick([500, 5000, 1_000_000]),
  };
}

function drawRetention(random: RandomStream): RunPlan['retention'] {
  const retentionMs = random.pick([500, 2000]);
  const count = random.pick([5, 100]);
  if (random.chance(0.5)) return undefined;
  const byDefault = { mode: 'default', retentionMs, minVersions: count } as const;
  return random.pick([
    byDefault,
    byDefault,
    { mode: 'periodic', retentionMs },
    { mode: 'revision', revisions: count },
  ]);
}

/** A quota that the live data fits into. The real engines get none, because their empty pages or their metadata would fill it. */
function drawQuota(
  random: RandomStream,
  { keys, valueBytes }: WorkloadPlan,
  engine: EngineKind,
  { workers }: JobPlan,
): number | undefined {
  if (engine === 'sqlite' || engine === 'lmdb' || engine === 'segments' || random.chance(0.5))
    return undefined;
  // A transaction puts up to three values. The rest is for the keys of leases, locks, users and jobs.
  return (keys + 3) * (valueBytes + 50) * random.pick([2, 4]) + (workers > 0 ? 7000 : 3000);
}

/** The size of a snapshot's parts: a few values, so that a transfer has many parts but still ends. */
function drawTransfer(random: RandomStream, valueBytes: number): TransferLimits {
  return {
    ...defaultTransferLimits,
    chunkMaxBytes: Math.min(pieceMaxBytes, (valueBytes + 100) * random.pick([3, 10, 100])),
    windowChunks: random.pick([1, 2, 4]),
    callTimeoutMs: random.pick([200, 1000]),
    retryMs: random.pick([5, 50]),
    patienceMs: random.pick([100, 1000, 5000]),
    leaseMs: random.pick([200, 2000]),
    offerMs: random.pick([100, 500, 2000]),
    filesMax: random.pick([1, 2]),
  };
}

function drawNetwork(seed: number, swarm: ReadonlySet<FaultKind>, { faults }: PlanChoices): NetworkProfile {
  const random = seededRandom(seed, 'plan.network');
  const delayMeanUs = random.pick([200, 1000, 1000, 5000, 20_000]);
  const rates = {
    loss: random.pick([0.001, 0.01, 0.1]),
    duplication: random.pick([0.01, 0.1]),
    reordering: random.pick([0.01, 0.1, 0.5]),
    retransmission: random.pick([0.001, 0.01]),
    reset: random.pick([0.0005, 0.005]),
  };
  return {
    delayMeanUs,
    wanderEveryUs: faults === undefined ? drawWander(seededRandom(seed, 'plan.wander')) : undefined,
    lossChance: swarm.has('loss') ? rates.loss : 0,
    duplicateChance: swarm.has('duplication') ? rates.duplication : 0,
    reorderChance: swarm.has('reordering') ? rates.reordering : 0,
    retransmitChance: swarm.has('retransmission') ? rates.retransmission : 0,
    retransmitUs: 200_000,
    resetChance: swarm.has('flaky-connections') ? rates.reset : 0,
  };
}

/** In a quarter of the runs, the latency of each link wanders. */
function drawWander(random: RandomStream): number | undefined {
  return random.chance(0.25) ? random.pick([100_000, 600_000, 3_000_000]) : undefined;
}

/** Rates from 0.92 to 1.08. Two clocks then differ by at most 17 %, and leases allow 20 %. */
function drawClockRates(random: RandomStream, hosts: number, drift: boolean): number[] {
  return Array.from({ length: hosts }, () => {
    const rate = 0.92 + random.fraction() * 0.16;
    return drift ? rate : 1;
  });
}
