import { planWith, type Scenario } from './scenario.ts';

const choices = {
  members: 1,
  workload: 'registers',
  mode: 'vanilla',
  lessorsMax: 0,
  lockersMax: 0,
  usersMax: 0,
  workersMax: 0,
} as const;

/**
 * A member with the smallest buffer sends one revision at a time, and a client with the smallest window lets it send once for each
 * round trip. A distant watcher then needs a minute for a few hundred writes, although nothing is stuck.
 */
export const watchBacklog: Scenario = {
  name: 'watch-backlog',
  plan: (seed) => {
    const { network, workload } = planWith(seed, choices, {}, []);
    return planWith(
      seed,
      choices,
      {
        durationMs: 6000,
        network: { ...network, delayMeanUs: 50_000 },
        disk: { accessMeanUs: 5, syncMeanUs: 100 },
        workload: {
          ...workload,
          clients: 8,
          keys: 1,
          thinkMeanMs: 20,
          operationsMax: 600,
          valueBytes: 0,
          weights: { ...workload.weights, get: 0, put: 1, compact: 0 },
        },
        watch: {
          // Only some clients are distant, and only some watches see puts.
          clients: 32,
          slowChance: 0,
          wanderMeanMs: 4000,
          progressMeanMs: 300,
          bufferMaxBytes: 1,
          totalMaxBytes: 1_048_576,
          sliceMaxChanges: 1,
          compactMeanMs: null,
        },
      },
      [],
    );
  },
  signs: [/w\d+ +is still behind, and widens its window/],
};
