import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { drawBackup } from './draw-backup.ts';
import { drawDowntime } from './draw-downtime.ts';
import { drawSlips, drawSlipTroubles, type SlipPlan } from './draw-slips.ts';
import type { EngineKind, MemberLimits, RunPlan } from './plan.ts';

/** What only some runs have, with the flag that switches it on and its help. */
export const features = [
  { name: 'backup', flag: 'backup', help: 'keep a continuous backup in a bucket that fails' },
  { name: 'downtime', flag: 'downtime', help: 'let keys expire while the members are stopped or paused' },
  { name: 'counters', flag: 'counters', help: 'increment counters, also in large transactions' },
  { name: 'ballast', flag: 'ballast', help: 'fill the quota with live data, and delete it again' },
  { name: 'quotas', flag: 'quotas', help: 'change quotas of prefixes while tenants write below them' },
  { name: 'memberLimits', flag: 'member-limits', help: 'give the members different limits' },
  { name: 'balancer', flag: 'balancer', help: 'give clients one address, that of a load balancer' },
  { name: 'http', flag: 'http', help: 'read, write, watch and log in over the routes of /kv/' },
  { name: 'services', flag: 'services', help: 'transact, lead and register in a namespace' },
  { name: 'fixedLock', flag: 'fixed-lock', help: 'take a lock with a fixed name, and undo its prefix' },
  { name: 'bulk', flag: 'bulk', help: "fill a client's queue from inside its function of lead" },
  { name: 'slips', flag: 'slips', help: 'start members with missing, old and foreign volumes' },
] as const;

/** Undefined leaves a feature to the seed. */
export type FeatureChoices = { readonly [Name in (typeof features)[number]['name']]?: boolean };

type DrawnFeatures = FeatureChoices & { readonly engine?: EngineKind };

/** Only the padded transactions of counters exceed these. */
export const lowLimits = { transactionMaxOperations: 16, requestMaxBytes: 65_536 } as const;

/** Slips happen to a cluster of their own, which draws its own faults and its own backup. */
const slipsChance = 0.25;
/** The programs of plain HTTP are cheap, and need faults more than other features. */
const httpChance = 0.3;
/** Services need faults, too, and cost about as much as the other clients together. */
const servicesChance = 0.15;
/** A run with ballast draws tenants a second time, because their writes try the reserve. */
const quotasChance = 0.3;
/** A run with ballast draws the lock with a fixed name a second time, too. */
const fixedLockChance = 0.2;
/** Bulk work meets no faults, so its runs differ little. */
const bulkChance = 0.04;

/** The features share one probability, so that most runs stay cheap and some have nearly all of them. */
export function drawFeatures(seed: number): DrawnFeatures {
  const random = seededRandom(seed, 'plan.features');
  const density = random.pick([0, 0, 0.05, 0.1, 0.1, 0.6]);
  const memberLimits = random.chance(density);
  const drawn = {
    memberLimits,
    downtime: density > 0.1,
    counters: random.chance(density / 2) || memberLimits,
    backup: random.chance(density),
    ballast: random.chance(density),
    ...(seededRandom(seed, 'plan.segments').chance(density) && { engine: 'segments' as const }),
    ...(random.chance(density / 2) ? { engine: random.pick(['sqlite', 'lmdb'] as const) } : {}),
    slips: random.chance(slipsChance),
    http: random.chance(httpChance),
    services: random.chance(servicesChance),
    bulk: seededRandom(seed, 'plan.bulk').chance(bulkChance),
  };
  const has = (name: string, chance: number): boolean => {
    const own = seededRandom(seed, `plan.has-${name}`);
    return own.chance(chance) || (drawn.ballast && own.chance(chance));
  };
  return { ...drawn, quotas: has('quotas', quotasChance), fixedLock: has('fixed-lock', fixedLockChance) };
}

/** Adds the chosen features. A plan that demands progress gets no ballast and no quotas, which refuse puts. */
export function withFeatures(drawn: RunPlan, chosen: FeatureChoices, hasFaults: boolean): RunPlan {
  const stream = (name: string): RandomStream => seededRandom(drawn.seed, `plan.${name}`);
  let plan = drawn;
  if (chosen.counters === true) {
    plan = { ...plan, counters: 3, quotaBytes: plan.quotaBytes && plan.quotaBytes + 3000 };
  }
  if (chosen.http === true) {
    plan = { ...plan, http: true, quotaBytes: plan.quotaBytes && plan.quotaBytes + 3000 };
    const batchMaxBytes = stream('pipelining').pick([60, 120, 120, 1_048_576]);
    plan = { ...plan, pipelining: { batchMaxBytes } };
  }
  if (chosen.services === true) {
    plan = { ...plan, services: true, quotaBytes: plan.quotaBytes && plan.quotaBytes + 6000 };
  }
  if (chosen.fixedLock === true) {
    // With ballast, the last quarter of the reserve must hold a lock.
    const addedBytes = chosen.ballast === true ? 30_000 : 3000;
    plan = { ...plan, fixedLock: true, quotaBytes: plan.quotaBytes && plan.quotaBytes + addedBytes };
  }
  if (chosen.bulk === true) plan = { ...plan, bulk: true };
  // The keys of the undos need room.
  if (chosen.backup === true) plan = { ...plan, quotaBytes: plan.quotaBytes && plan.quotaBytes + 1500 };
  if (chosen.quotas === true && plan.progress === undefined) {
    const random = stream('quotas');
    const changeMeanMs = random.pick([100, 300, 800]);
    // A restore opens its own store, which counts in the steps of a server.
    const countStepKeys = chosen.backup === true ? undefined : random.pick([1, 1, 3]);
    plan = {
      ...plan,
      quotas: { changeMeanMs, countStepKeys },
      quotaBytes: plan.quotaBytes && plan.quotaBytes + 6000,
    };
  }
  if (chosen.ballast === true && plan.progress === undefined) plan = withBallast(stream('ballast'), plan);
  const slips = (): SlipPlan => ({
    ...drawSlips(stream('slips'), plan.members),
    ...(hasFaults ? drawSlipTroubles(stream('slip-troubles')) : {}),
  });
  return {
    ...plan,
    backup: chosen.backup === true ? drawBackup(stream('backup'), plan, hasFaults) : undefined,
    downtime: chosen.downtime === true ? drawDowntime(stream('downtime'), plan.members) : undefined,
    slips: chosen.slips === true ? slips() : undefined,
    memberLimits: chosen.memberLimits === true ? drawMemberLimits(stream('member-limits'), plan) : undefined,
  };
}

function withBallast(random: RandomStream, plan: RunPlan): RunPlan {
  const { engine, workload } = plan;
  const pagesBytes = engine === 'sqlite' || engine === 'lmdb' || engine === 'segments' ? 300_000 : 0;
  const quotaBytes = plan.quotaBytes ?? (workload.keys + 3) * workload.valueBytes * 2 + 20_000 + pagesBytes;
  const valueBytes = Math.min(Math.ceil(quotaBytes / 12), lowLimits.requestMaxBytes / 2);
  const ballast = {
    fromMs: random.pick([0, 0, 500, 2000]),
    valueBytes,
    holdMeanMs: random.pick([500, 3000]),
  };
  // Small queues would refuse the large values before the quota does.
  const limits = { ...plan.limits, uncommittedMaxBytes: 65_536, pendingProposalsMax: 64 };
  return { ...plan, limits, quotaBytes, ballast };
}

/** As in the middle of a rolling restart that changes the flags. */
function drawMemberLimits(random: RandomStream, { members, spares, quotaBytes }: RunPlan): MemberLimits[] {
  const first = random.integer(2);
  return Array.from({ length: members + spares }, (_, host) => ({
    ...(host % 2 === first ? lowLimits : {}),
    quotaBytes: quotaBytes && quotaBytes * random.pick([1, 2]),
  }));
}
