import { planWith, repeat, type Scenario } from './scenario.ts';

/** A leader writes a snapshot in tiny pieces, and compacts its log beyond it before the first follower can fetch it. */
export const outdatedDraft: Scenario = {
  name: 'outdated-draft',
  plan: (seed) => {
    const choices = {
      members: 3,
      mode: 'pipelined',
      workload: 'write-mostly',
      engine: 'durable-memory',
    } as const;
    const drawn = planWith(seed, choices, {}, []);
    return planWith(
      seed,
      choices,
      {
        disk: { accessMeanUs: 150, syncMeanUs: 2000 },
        compaction: { ...drawn.compaction, entries: 3, tailEntries: 0 },
        transfer: { ...drawn.transfer, chunkMaxBytes: 300, windowChunks: 1 },
      },
      repeat(8, 700, (atMs, round) => ({ atMs, kind: 'partition', group: [round % 3], forMs: 300 })),
    );
  },
  signs: [/compacted beyond the snapshot/, /installed the snapshot of entry/],
};
