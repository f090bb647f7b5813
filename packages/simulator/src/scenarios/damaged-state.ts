import { planWith, repeat, type Scenario } from './scenario.ts';

/**
 * Damaged data of the state machine, at one member after the other. Each member must quarantine its data, and restore
 * the state machine from its log and, if the log is compacted, from a snapshot of another member.
 */
export const damagedState: Scenario = {
  name: 'damaged-state',
  plan: (seed) =>
    planWith(
      seed,
      { members: 3, workload: 'write-mostly', engine: 'durable-memory' },
      { compaction: { entries: 20, bytes: 100_000, tailEntries: 3, tailBytes: 10_000 } },
      repeat(4, 2000, (atMs, round) => ({ atMs, kind: 'state-damage' as const, target: round % 3 })),
    ),
  signs: [/The old one is kept in/, /fetching a snapshot from another member/],
};
