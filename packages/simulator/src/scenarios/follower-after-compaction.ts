import { planWith, repeat, type Scenario } from './scenario.ts';

/**
 * Endless snapshots. A follower comes back after a partition, when the entries that it needs have been compacted. It
 * must receive one snapshot and continue with the log after it. Stores that compacted their logs too early sent one
 * snapshot after the other (etcd, Consul).
 */
export const followerAfterCompaction: Scenario = {
  name: 'follower-after-compaction',
  plan: (seed) => {
    const drawn = planWith(seed, { members: 3, workload: 'write-mostly' }, {}, []);
    return planWith(
      seed,
      { members: 3, workload: 'write-mostly' },
      { compaction: { ...drawn.compaction, entries: 10, tailEntries: 3 } },
      repeat(4, 2000, (atMs, round) => ({ atMs, kind: 'partition', group: [round % 3], forMs: 1200 })),
    );
  },
  signs: [/compacted the log/, /fetches the snapshot of entry/, /installed the snapshot of entry/],
};
