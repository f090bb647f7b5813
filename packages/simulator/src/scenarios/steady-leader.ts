import type { Fault } from '../plan/fault.ts';
import { type Demands, lastsMs, onsetMs, type PlanChanges, progressPlan } from './progress-plan.ts';
import type { Scenario } from './scenario.ts';

const during = { atMs: onsetMs, forMs: lastsMs };
const noElection = { medianBackMs: null, electionsMax: 0 };

function stays(
  name: string,
  faults: readonly Fault[],
  demands: Partial<Demands> & Pick<Demands, 'waitMaxMs'>,
  sign: RegExp,
  changes?: PlanChanges,
): Scenario {
  const plan = (seed: number) => progressPlan(seed, faults, { ...noElection, ...demands }, changes);
  return { name, plan, signs: [sign] };
}

function slowDisks(hosts: readonly number[]): Fault[] {
  return hosts.map((target) => ({ ...during, kind: 'slow-disk', target, syncMs: 300 }));
}

/** Single stalls of the leader, four seconds apart. Each is less than twice as long as the one before. */
function hiccups(kind: 'pause' | 'disk-stall'): Fault[] {
  return [150, 280, 500, 800].map((forMs, round) => {
    return { atMs: onsetMs + round * 4000, kind, target: 'leader', forMs };
  });
}

/** Half an hour with round trips of 50 ms. Half of each delay is jitter, and some packets are sent again. */
const distantMembers: Scenario = {
  name: 'distant-members',
  plan: (seed) => {
    const demands = { ...noElection, waitMaxMs: 2000, putEveryMs: 5000 };
    const { network } = progressPlan(seed, [], demands);
    return progressPlan(seed, [], demands, {
      durationMs: onsetMs + 30 * 60_000,
      network: { ...network, delayMeanUs: 25_000, retransmitChance: 0.001 },
    });
  },
  signs: [/^1800\.\d+ s/],
};

/** So few puts that `vanilla`, which needs two flushes for each, keeps up on slow disks. */
const lightLoad = { waitMaxMs: 3000, putEveryMs: 1000 };
const afterHiccups = { durationMs: onsetMs + 16_000 };

/** Trouble that no other leader would fix. There must be no election. */
export const steadyLeaderScenarios: readonly Scenario[] = [
  // One follower misses the leader and campaigns. The other one hears the leader, and refuses the pre-vote. The link
  // comes back before the end, which must not disturb the leader either.
  stays(
    'cut-link',
    [{ atMs: onsetMs, kind: 'leader-link', forMs: lastsMs - 3000 }],
    { waitMaxMs: 800, medianBackMs: 0 },
    /pre-candidate/,
  ),
  stays('all-disks-slow', slowDisks([0, 1, 2]), lightLoad, /slow-disk/),
  // The one quick member would have to wait for a slow follower.
  stays('most-disks-slow', slowDisks([0, 1]), lightLoad, /n[12] +leads/),
  stays(
    'all-stuttering',
    [0, 1, 2].map((target) => ({ ...during, kind: 'stutter', target, stopMs: 400, everyMs: 500 })),
    lightLoad,
    /goes on/,
  ),
  stays('pausing-leader', hiccups('pause'), { waitMaxMs: 1000, putEveryMs: 100 }, /goes on/, afterHiccups),
  stays(
    'stalling-disk',
    hiccups('disk-stall'),
    { waitMaxMs: 1000, putEveryMs: 100 },
    /disk-stall/,
    afterHiccups,
  ),
  // The first pause of a steady leader is shorter than the floor.
  stays(
    'patient-followers',
    [{ ...during, kind: 'pause', target: 'leader', forMs: 600 }],
    lightLoad,
    /goes on/,
    {
      health: { silenceMinMs: 800, leaderPriorities: [] },
    },
  ),
  distantMembers,
];
