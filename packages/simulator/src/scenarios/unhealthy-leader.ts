import type { Fault } from '../plan/fault.ts';
import { lastsMs, onsetMs, type PlanChanges, progressPlan } from './progress-plan.ts';
import type { Scenario } from './scenario.ts';

const onLeader = { atMs: onsetMs, target: 'leader', forMs: lastsMs } as const;
const stutter = { ...onLeader, kind: 'stutter', stopMs: 400, everyMs: 500 } as const;

/** The leader is replaced once, no put waits longer than `waitMaxMs`, and the median is back within 5 s. */
function handsOver(
  name: string,
  fault: Fault,
  waitMaxMs: number,
  sign: RegExp,
  changes?: PlanChanges,
): Scenario {
  const demands = { waitMaxMs, medianBackMs: 5000, electionsMax: 1 };
  return { name, plan: (seed) => progressPlan(seed, [fault], demands, changes), signs: [sign] };
}

/** A leader that lives, but does not work. The fault lasts to the end, and the cluster must serve in spite of it. */
export const unhealthyLeaderScenarios: readonly Scenario[] = [
  handsOver('hung-leader', { ...onLeader, kind: 'pause' }, 800, /is paused/),
  handsOver('hung-disk', { ...onLeader, kind: 'disk-stall' }, 800, /over: the disk has not answered/),
  handsOver('slow-disk', { ...onLeader, kind: 'slow-disk', syncMs: 300 }, 5000, /over: the disk takes/),
  handsOver('stuttering-leader', stutter, 800, /goes on/),
  // These followers wait for the whole election timeout, so the leader must notice it itself.
  handsOver('stuttering-unnoticed', stutter, 800, /over: requests wait/, {
    health: { silenceMinMs: null, leaderPriorities: [] },
  }),
  // Its heartbeats still arrive, so the followers wait until it misses its quorum, in up to two election timeouts.
  handsOver('deaf-leader', { ...onLeader, kind: 'one-way', direction: 'in' }, 3000, /one-way/),
];
