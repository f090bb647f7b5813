import type { RandomStream } from '@quorate/raft/testing';
import { servedVersionMin } from '@quorate/replica';
import { withinCapacity } from './capacity.ts';
import type { Fault } from './fault.ts';
import type { HealthPlan, RunPlan } from './plan.ts';

/** The share of seeds with one lasting fault, of those whose cluster can mask it. */
const lastingChance = 0.1;
const onsetMs = 5000;
const lastsMs = 9000;

/** Some followers are so nervous that a late heartbeat alarms them. Priorities cause handovers, so only with faults. */
export function drawHealth(
  random: RandomStream,
  heartbeatMs: number,
  hosts: number,
  hasFaults: boolean,
): HealthPlan {
  const heartbeats = random.pick([null, 1.5, 3, 3]);
  const hasPriorities = random.chance(0.3) && hasFaults;
  return {
    silenceMinMs: heartbeats === null ? null : heartbeats * heartbeatMs,
    leaderPriorities: Array.from({ length: hasPriorities ? hosts : 0 }, () => random.pick([-1, 0, 0, 1, 2])),
  };
}

/**
 * By chance, replaces the faults of a plan by one that hits one member and lasts, and demands progress meanwhile. Other
 * runs cannot demand that, because their faults overlap and may take the majority. The bounds are wide, since the
 * settings and the load are drawn. The scenarios have tight ones.
 */
export function drawLastingFault(random: RandomStream, plan: RunPlan): RunPlan {
  const { members, preVote, checkQuorum, versions, network, limits } = plan;
  // Below that version, a half upgraded cluster serves nobody.
  const serves = versions === undefined || versions.old >= servedVersionMin;
  const canMask = members >= 3 && preVote && checkQuorum && serves;
  if (!random.chance(lastingChance) || !canMask) return plan;
  const on = {
    atMs: onsetMs,
    forMs: lastsMs,
    target: random.chance(0.7) ? 'leader' : random.integer(members),
  } as const;
  const fault = random.pick<Fault>([
    { ...on, kind: 'pause' },
    { ...on, kind: 'disk-stall' },
    { ...on, kind: 'disk-stall' },
    { ...on, kind: 'slow-disk', syncMs: 300 },
    { ...on, kind: 'stutter', stopMs: 400, everyMs: 500 },
    { ...on, kind: 'one-way', direction: random.pick(['in', 'out']) },
    { atMs: onsetMs, forMs: lastsMs, kind: 'leader-link' },
  ]);
  return withinCapacity({
    ...plan,
    durationMs: onsetMs + lastsMs,
    // The cluster must not be overloaded, nor lose messages, without the fault.
    network: { ...network, delayMeanUs: Math.min(network.delayMeanUs, 1000), lossChance: 0, resetChance: 0 },
    limits: { ...limits, uncommittedMaxBytes: 1_048_576, pendingReadsMax: 1024, pendingProposalsMax: 1024 },
    // A new segment for each value would cost several flushes for each write.
    segmentMaxBytes: Math.max(plan.segmentMaxBytes, 40 * plan.workload.valueBytes),
    quotaBytes: undefined,
    progress: {
      fromMs: onsetMs,
      // The client needs four writes in a row, and a small window of replication makes them queue.
      leadInMs: 4500,
      putEveryMs: 100,
      waitMaxMs: 4500,
      medianBackMs: null,
      electionsMax: 5,
    },
    faults: [fault, ...drawOperations(random, plan)].sort((one, other) => one.atMs - other.atMs),
  });
}

/** What an operator does around a lasting fault. A healthy majority remains: upgrades come before it, and only one of five leaves. */
function drawOperations(random: RandomStream, { members, spares, versions }: RunPlan): Fault[] {
  const hosts = random.shuffled(Array.from({ length: members }, (_, host) => host));
  const upgraded = versions === undefined ? [] : hosts.slice(0, random.between(1, members - 1));
  const changes = ['add', 'add-learner', 'promote', ...(members >= 5 ? (['remove'] as const) : [])] as const;
  return [
    ...upgraded.map((target, at): Fault => {
      return { atMs: 300 + at * 100, kind: 'release', target, to: 'new', downMs: 20, afterAnswer: false };
    }),
    ...(spares === 0 ? [] : changes).map((change): Fault => {
      return { atMs: onsetMs + random.between(-1000, 5000), kind: 'membership', change };
    }),
  ];
}
