import { planWith, repeat, type Scenario } from './scenario.ts';

/**
 * Bits flip on the disk of one member with the engine `segments`, just before the faults end, so that most lie unread.
 * The member must report the damage when it reads them, and get its state machine back.
 */
export const damagedSegment: Scenario = {
  name: 'damaged-segment',
  plan: (seed) =>
    planWith(
      seed,
      {
        members: 3,
        workload: 'write-mostly',
        engine: 'segments',
        watchersMax: 0,
        lessorsMax: 0,
        lockersMax: 0,
        usersMax: 0,
        workersMax: 0,
      },
      { durationMs: 2000, corruptionCheckIntervalMs: 3_600_000 },
      repeat(4, 1, () => ({ atMs: 1999, kind: 'bit-flip' as const, target: 0 })),
    ),
  signs: [/is judged after its repair/, /a bit flips in .*\/state\/.*segment/, /The old one is kept in/],
};
