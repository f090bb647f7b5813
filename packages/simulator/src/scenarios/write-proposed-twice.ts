import type { Fault } from '../plan/fault.ts';
import { noWeights } from '../plan/workloads.ts';
import { modeOf, planWith, type Scenario } from './scenario.ts';

const rounds = 3;
const roundMs = 3000;
const deadlineMs = 2000;

/** The first host is cut off for about one deadline. Meanwhile the others change their leader, and compact their logs. */
function faultsOfRound(round: number): Fault[] {
  const atMs = 500 + round * roundMs;
  const transfers = [1, 2, 1, 2, 1].map(
    (to, step): Fault => ({ atMs: atMs + 800 + 200 * step, kind: 'transfer', to, lateMs: 0, deafMs: 0 }),
  );
  return [{ atMs, kind: 'partition', group: [0], forMs: deadlineMs + 100 * (round + 1) }, ...transfers];
}

/**
 * A write that is said to have had no effect, and takes effect. A member returns from a partition with chains of writes to one key,
 * whose first ones have just expired. It forwards the others to a new leader, installs a snapshot, and forwards them again. The state
 * machine refuses the first copy of a write for its predecessor, and executes the second, when the client has no time left to ask again.
 */
export const writeProposedTwice: Scenario = {
  name: 'write-proposed-twice',
  plan: (seed) => {
    const alone = { watchersMax: 0, lessorsMax: 0, lockersMax: 0, usersMax: 0, workersMax: 0 };
    const choices = { ...alone, members: 3, engine: 'memory', mode: modeOf(seed) } as const;
    const drawn = planWith(seed, choices, {}, []);
    return planWith(
      seed,
      choices,
      {
        durationMs: rounds * roundMs,
        preVote: true,
        checkQuorum: true,
        corruptionCheckIntervalMs: 60_000,
        limits: { ...drawn.limits, uncommittedMaxBytes: 1_048_576, pendingProposalsMax: 1024 },
        disk: { accessMeanUs: 5, syncMeanUs: 4000 },
        workload: {
          name: 'chains',
          clients: 6,
          host: 0,
          keys: 1,
          hotness: 0,
          thinkMeanMs: 100,
          deadlineMs,
          operationsMax: 600,
          valueBytes: 0,
          cancelChance: 0,
          sessionChance: 1,
          weights: { ...noWeights, put: 1 },
        },
        compaction: { ...drawn.compaction, entries: 3, tailEntries: 0 },
      },
      Array.from({ length: rounds }, (_, round) => faultsOfRound(round)).flat(),
    );
  },
  signs: [/installed the snapshot of entry/, /leads in term [4-9]/],
};
