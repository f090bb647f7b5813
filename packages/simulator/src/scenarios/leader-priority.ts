import { onsetMs, progressPlan } from './progress-plan.ts';
import type { Scenario } from './scenario.ts';

const [tieBreaker, preferred, standby] = [0, 1, 2];
const health = { silenceMinMs: 300, leaderPriorities: [-1, 1, 0] };
const downMs = 15_000;
const backMs = onsetMs + downMs;
const endMs = backMs + 15_000;

/**
 * Two sites, and a tie-breaker that avoids leading. The preferred site fails and comes back. The tie-breaker has the
 * lowest id, so it campaigns first, wins, and must hand over.
 */
export const leaderPriority: Scenario = {
  name: 'leader-priority',
  plan: (seed) =>
    progressPlan(
      seed,
      [{ atMs: onsetMs, kind: 'power-loss', target: preferred, point: 'now', downMs }],
      {
        putEveryMs: 100,
        waitMaxMs: 800,
        medianBackMs: null,
        electionsMax: 3,
        leaders: [
          { atMs: onsetMs, hosts: [preferred] },
          { atMs: onsetMs + 5000, hosts: [standby] },
          { atMs: endMs, hosts: [preferred] },
        ],
      },
      { durationMs: endMs, health },
    ),
  signs: [new RegExp(`n${tieBreaker + 1} +leads in term [3-9]`)],
};

/**
 * The disk of the preferred member is slow three times. It hands over leadership and rests for 30 s, leads again, and hands over for
 * 60 s. When that rest ends it is slow once more, and so is passed over.
 */
export const unhealthyFavourite: Scenario = {
  name: 'ill-favourite',
  plan: (seed) => {
    const slow = (atMs: number, forMs: number) =>
      ({ atMs, kind: 'slow-disk', target: preferred, syncMs: 300, forMs }) as const;
    const others = [tieBreaker, standby];
    const leaders = [
      { atMs: onsetMs, hosts: [preferred] },
      { atMs: 35_000, hosts: others },
      { atMs: 50_000, hosts: [preferred] },
      { atMs: 105_000, hosts: others },
    ];
    return progressPlan(
      seed,
      [slow(onsetMs, 7000), slow(50_000, 7000), slow(105_000, 20_000)],
      { putEveryMs: 500, waitMaxMs: 3000, medianBackMs: null, electionsMax: 3, leaders },
      { durationMs: 125_000, health },
    );
  },
  signs: [/which has a higher priority/, /over: the disk takes/],
};
