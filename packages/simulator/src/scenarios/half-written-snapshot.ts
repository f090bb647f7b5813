import { planWith, repeat, type Scenario } from './scenario.ts';

/**
 * A follower fetches a snapshot that its leader is still writing, and sometimes the leader dies before the end. The follower
 * must neither install a part nor wait for the rest forever.
 */
export const halfWrittenSnapshot: Scenario = {
  name: 'half-written-snapshot',
  plan: (seed) => {
    const choices = { members: 3, workload: 'write-mostly', engine: 'durable-memory' } as const;
    const drawn = planWith(seed, choices, {}, []);
    return planWith(
      seed,
      choices,
      {
        disk: { accessMeanUs: 30, syncMeanUs: 5000 },
        workload: { ...drawn.workload, thinkMeanMs: 60, valueBytes: 2000 },
        compaction: { ...drawn.compaction, entries: 10, tailEntries: 0 },
        transfer: { ...drawn.transfer, chunkMaxBytes: 4000, windowChunks: 2, patienceMs: 2000, offerMs: 500 },
      },
      [
        ...repeat(5, 3000, (atMs, round) => ({ atMs, kind: 'partition', group: [round % 3], forMs: 1000 })),
        ...repeat(5, 3000, (atMs, round) => ({
          atMs: atMs + 2400 - 250 * round,
          kind: 'crash',
          target: 'leader',
          point: 'now',
          downMs: 400,
        })),
      ],
    );
  },
  signs: [
    /fetches the snapshot of entry .* still being written/,
    /a call for a snapshot failed|got no snapshot/,
    /installed the snapshot of entry/,
  ],
};
