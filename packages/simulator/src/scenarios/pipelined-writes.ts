import type { Fault } from '../plan/fault.ts';
import { modeOf, planWith, repeat, type Scenario } from './scenario.ts';

/**
 * Pipelined writes that change places. A batch of proposals has only a part of a connection's writes. A leader that hands over refuses
 * that part, or the network loses it and the next leader gets it. The other part must not overtake it.
 */
export const pipelinedWrites: Scenario = {
  name: 'pipelined-writes',
  plan: (seed) => {
    const alone = { clientsMax: 0, watchersMax: 0, lessorsMax: 0, lockersMax: 0, usersMax: 0, workersMax: 0 };
    const choices = { ...alone, members: 3, engine: 'memory', mode: modeOf(seed) } as const;
    const { limits, network } = planWith(seed, choices, {}, []);
    return planWith(
      seed,
      choices,
      {
        pipelining: { batchMaxBytes: 75 },
        limits: { ...limits, uncommittedMaxBytes: 1_048_576, pendingProposalsMax: 64 },
        network: { ...network, lossChance: 0.05 },
      },
      repeat(
        20,
        500,
        (atMs, round): Fault => ({ atMs, kind: 'transfer', to: round % 3, lateMs: 100, deafMs: 0 }),
      ),
    );
  },
  signs: [/sends to n\d: DELETE/, /leads in term [4-9]/],
};
