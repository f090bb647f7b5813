import type { RandomStream } from '@quorate/raft/testing';
import type { FaultSetting } from './draw-faults.ts';
import type { Fault, Release } from './fault.ts';
import type { RunPlan, VersionPlan } from './plan.ts';

/** `mixed` starts on any earlier release, and a number on the release of that version. `current` has no old member. */
export type VersionChoice = 'current' | 'mixed' | '1' | '2' | '3' | '4' | '5';

/** The share of seeds that start on an earlier release. */
const mixedChance = 0.2;
/** Enough for the initial members and the spares of any plan. */
const hostsMax = 16;

/** Undefined if all members run this release. The release of version 1 has no mode `nilext`, so that starts on version 2. */
export function drawVersions(
  random: RandomStream,
  { mode, durationMs }: Pick<RunPlan, 'mode' | 'durationMs'>,
  choice: VersionChoice | undefined,
  users: number,
): VersionPlan | undefined {
  const isMixed = random.chance(mixedChance);
  const drawn = random.pick([1, 2, 3, 4, 5] as const);
  if (choice === 'current' || (choice === undefined && !isMixed)) return undefined;
  const wanted = ({ mixed: drawn, 1: 1, 2: 2, 3: 3, 4: 4, 5: 5 } as const)[choice ?? 'mixed'];
  const old = mode === 'nilext' && wanted === 1 ? 2 : wanted;
  return {
    old,
    hasUsers: old >= 2 && users > 0,
    delayMs: Math.ceil(durationMs * random.pick([0.01, 0.04, 0.12])),
    joining: Array.from({ length: hostsMax }, () => random.pick(['old', 'old', 'new', 'held'] as const)),
  };
}

/**
 * Draws what the operator does in a mixed run: an upgrade of each host in the first half, some rollbacks and holds that
 * end again, requests for the raise, and a learner.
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
  for (let host = 0; host < members + spares; host += 1) {
    const atMs = host < members ? timeMs(0.1, 0.4) : timeMs(0.5, 0.9);
    faults.push(release(atMs, host, random.chance(0.12) ? 'held' : 'new'));
  }
  for (let count = random.integer(4); count > 0; count -= 1) {
    const [atMs, host] = [timeMs(0.25, 0.6), random.integer(members)];
    faults.push(
      release(atMs, host, random.pick(['old', 'old', 'old', 'held']), random.chance(0.4)),
      release(atMs + timeMs(0.02, 0.3), host, 'new'),
    );
  }
  for (let count = random.pick([0, 0, 2, 6]); count > 0; count -= 1) {
    faults.push({ atMs: timeMs(0.2, 1), kind: 'raise' });
  }
  if (spares > 0) faults.push({ atMs: timeMs(0.1, 0.4), kind: 'membership', change: 'add-learner' });
  return faults.filter(({ atMs }) => atMs < durationMs);
}
