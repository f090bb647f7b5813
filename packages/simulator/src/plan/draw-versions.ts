import { clusterVersionMax } from '@quorate/kv';
import type { RandomStream } from '@quorate/raft/testing';
import { servedVersionMin } from '@quorate/replica';
import type { FaultSetting } from './draw-faults.ts';
import type { Fault, Release } from './fault.ts';
import type { RunPlan, VersionPlan } from './plan.ts';

/** `mixed` starts at an earlier cluster version, and `current` at the highest. */
export type VersionChoice = 'current' | 'mixed';

/** The share of seeds that start at an earlier cluster version. */
const mixedChance = 0.2;
/** The share of those whose old members serve clients, and the share that is never raised beyond that version. */
const servingChance = 0.5;
const heldChance = 0.2;
/** Enough for the initial members and the spares of any plan. */
const hostsMax = 16;

/**
 * Undefined if all members run this release. Version 2 has no raise, so its directories are like those of 1. No run
 * starts there, and none in the mode `nilext` starts below it.
 */
export function drawVersions(
  random: RandomStream,
  { mode, durationMs }: Pick<RunPlan, 'mode' | 'durationMs'>,
  choice: VersionChoice | undefined,
): VersionPlan | undefined {
  const isMixed = random.chance(mixedChance);
  const old = random.between(1, servedVersionMin - 1);
  if (choice === 'current' || (choice === undefined && !isMixed)) return undefined;
  const plan = {
    old: old > 2 ? old : mode === 'nilext' ? 3 : 1,
    delayMs: Math.ceil(durationMs * random.pick([0.01, 0.04, 0.12])),
    joining: Array.from({ length: hostsMax }, () => random.pick(['old', 'old', 'new', 'held'] as const)),
  };
  const [serves, isHeld] = [random.chance(servingChance), random.chance(heldChance)];
  return { ...plan, ...(serves && { old: random.between(servedVersionMin, clusterVersionMax - 1) }), isHeld };
}

/**
 * Draws what the operator does in a mixed run: an early upgrade of the hosts, together or one by one, some rollbacks
 * and holds that end again, requests for the raise, and a learner.
 */
export function drawUpgrades(
  { members, durationMs }: FaultSetting,
  spares: number,
  random: RandomStream,
): Fault[] {
  const timeMs = (from: number, to: number): number =>
    Math.ceil(durationMs * (from + (to - from) * random.fraction()));
  const release = (atMs: number, target: number, to: Release, afterAnswer = false): Fault => {
    return { atMs, kind: 'release', target, to, downMs: random.pick([1, 20, 200]), afterAnswer };
  };
  const faults: Fault[] = [];
  const togetherMs = random.chance(0.4) ? timeMs(0.05, 0.25) : null;
  for (let host = 0; host < members + spares; host += 1) {
    const atMs = host < members ? (togetherMs ?? timeMs(0.05, 0.25)) : timeMs(0.25, 0.5);
    faults.push(release(atMs, host, random.chance(0.12) ? 'held' : 'new'));
  }
  for (let count = random.integer(4); count > 0; count -= 1) {
    const [atMs, host] = [timeMs(0.1, 0.3), random.integer(members)];
    faults.push(
      release(atMs, host, random.pick(['old', 'old', 'old', 'held']), random.chance(0.4)),
      release(atMs + timeMs(0.02, 0.15), host, 'new'),
    );
  }
  for (let count = random.pick([0, 0, 2, 6]); count > 0; count -= 1) {
    faults.push({ atMs: timeMs(0.1, 0.6), kind: 'raise' });
  }
  if (spares > 0) faults.push({ atMs: timeMs(0.05, 0.25), kind: 'membership', change: 'add-learner' });
  return faults.filter(({ atMs }) => atMs < durationMs);
}
