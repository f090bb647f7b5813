import { modeOf, planWith, type Scenario } from './scenario.ts';

/**
 * Pipelined writes while authentication is disabled and enabled again and again. The network delays a connection's writes by
 * different times, so one is refused for its login and the next succeeds. A retry of the refused write would reorder the two.
 */
export const pipelinedLogins: Scenario = {
  name: 'pipelined-logins',
  plan: (seed) => {
    const alone = { clientsMax: 0, watchersMax: 0, lessorsMax: 0, lockersMax: 0, usersMax: 0, workersMax: 0 };
    const choices = { ...alone, members: 3, engine: 'memory', mode: modeOf(seed) } as const;
    const { access, network } = planWith(seed, choices, {}, []);
    return planWith(
      seed,
      choices,
      {
        durationMs: 20_000,
        pipelining: { batchMaxBytes: 60 },
        access: { ...access, users: 1, callsMax: 1, changeMeanMs: 1, onlyTogglesLogins: true },
        network: { ...network, retransmitChance: 0.1, retransmitUs: 50_000 },
      },
      [],
    );
  },
  signs: [/pipeline +gets 401.*the login has ended/],
};
