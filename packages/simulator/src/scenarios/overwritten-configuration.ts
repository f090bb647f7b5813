import { planWith, repeat, type Scenario } from './scenario.ts';

/**
 * A leader appends a change of members that reaches nobody. A configuration counts as soon as it is in the log, so the
 * member must go back to the earlier one when the next leader overwrites the entry.
 */
export const overwrittenConfiguration: Scenario = {
  name: 'overwritten-configuration',
  plan: (seed) =>
    planWith(seed, { members: 5, clientsMax: 2 }, {}, [
      ...repeat(2, 3500, (atMs) => ({
        atMs,
        kind: 'one-way',
        target: 'leader',
        direction: 'out',
        forMs: 1500,
      })),
      ...repeat(2, 3500, (atMs) => ({ atMs: atMs + 1, kind: 'membership', change: 'remove' })),
    ]),
  signs: [/asks n\d to remove/, /leads in term [3-9]/],
};
