import { planWith, repeat, type Scenario } from './scenario.ts';

/**
 * A state whose snapshots have many chunks, and whose index file has many parts. Members lose their power, which damages
 * that file, and then need a snapshot. It is offered half-written, and the thread that reads it dies on the way.
 */
export const largeState: Scenario = {
  name: 'large-state',
  plan: (seed) => {
    const choices = { members: 3, workload: 'write-mostly', engine: 'durable-memory' } as const;
    const drawn = planWith(seed, choices, {}, []);
    return planWith(
      seed,
      choices,
      {
        disk: { accessMeanUs: 30, syncMeanUs: 2000 },
        workload: { ...drawn.workload, clients: 4, keys: 500, hotness: 0, thinkMeanMs: 50, valueBytes: 4000 },
        compaction: { ...drawn.compaction, entries: 10, tailEntries: 0 },
        transfer: {
          ...drawn.transfer,
          chunkMaxBytes: 32_000,
          windowChunks: 2,
          patienceMs: 2000,
          offerMs: 500,
        },
      },
      repeat(6, 2500, (atMs, round) => ({
        atMs,
        kind: 'power-loss',
        target: round % 3,
        point: 'now',
        downMs: 1000,
      })),
    );
  },
  signs: [
    /made a snapshot of entry \d+: \d{7,} bytes/,
    /fetches the snapshot of entry .* still being written/,
    /the thread that reads the store for snapshots has failed: it has died after [1-9]/,
    /the index file is missing, old or damaged/,
    /installed the snapshot of entry/,
  ],
};
