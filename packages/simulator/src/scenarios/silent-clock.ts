import { modeOf, planWith, repeat, type Scenario } from './scenario.ts';

/**
 * One voter answers a second late, and the clocks of the other two differ. After each restart the leader waits for the third clock before it
 * times the leases. None may end early for that, or later than by that wait.
 */
export const silentClock: Scenario = {
  name: 'silent-clock',
  plan: (seed) => {
    const alone = { watchersMax: 0, lockersMax: 0, usersMax: 0, workersMax: 0 };
    const choices = { ...alone, members: 3, mode: modeOf(seed) } as const;
    const leases = { clients: 6, ttlMaxSeconds: 2, renewalsMax: 1 };
    return planWith(seed, choices, { leases, electionTimeoutTicks: 25, durationMs: 15_000 }, [
      { atMs: 1500, kind: 'wall-clock-jump', target: 0, byMs: -3_600_000 },
      { atMs: 1500, kind: 'slow-link', target: 2, direction: 'out', delayMs: 1000, forMs: 13_000 },
      ...repeat(2, 5000, (atMs) => ({ atMs, kind: 'crash-all', power: false, downMs: 100 })),
    ]);
  },
  signs: [/^ *10\.\d+ s +n[12] +now leader/, /^ *10\.\d+ s +n[12] .* n3: call \d+ ping/],
};
