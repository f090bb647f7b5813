import { planWith, repeat, type Scenario } from './scenario.ts';

/**
 * A history of many times the quota. Members compact it by themselves while they crash, so that compactions meet
 * elections, snapshots, watchers and reads of the past. No write may be refused for want of space.
 */
export const fullQuota: Scenario = {
  name: 'full-quota',
  plan: (seed) => {
    const mode = seed % 3 === 0 ? 'nilext' : 'pipelined';
    const choices = { members: 3, mode, workload: 'write-mostly', engine: 'durable-memory' } as const;
    const { workload, watch } = planWith(seed, choices, {}, []);
    return planWith(
      seed,
      choices,
      {
        quotaBytes: 20_000,
        workload: { ...workload, keys: 8, valueBytes: 1000, weights: { ...workload.weights, range: 2 } },
        watch: { ...watch, compactMeanMs: null },
      },
      repeat(6, 700, (atMs, round) => ({
        atMs,
        kind: 'power-loss',
        target: round % 3,
        point: 'now',
        downMs: 300,
      })),
    );
  },
  signs: [/compacted revisions before \d+ to stay within the quota/, /starts again/],
};
