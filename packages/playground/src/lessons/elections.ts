import { defaultScenario, type Scenario } from '../simulation/scenario.ts';
import type { Action } from '../simulation/action.ts';
import type { Simulation } from '../simulation/simulation.ts';
import { type Lesson, noActions } from './lesson.ts';
import { hasWaited, isCalm, leaderOf, othersOf, someFollower, statusOf } from './situation.ts';

export const figure8: Lesson = {
  name: 'figure-8',
  title: 'Why counting is not enough',
  scenario: {
    ...defaultScenario,
    seed: 10,
    preVote: false,
    checkQuorum: false,
    replication: 'vanilla',
    term: 3,
    logs: { 1: [2], 2: [2], 5: [3] },
  },
  beginsWhen: () => true,
  steps: [
    {
      text: 'This is figure 8 of the Raft paper. n1 led term 2 and gave its entry to n2 only. n5 led term 3 and wrote another entry at the same place, for itself alone. Next n5 goes down, n1 and n2 lose their link, and n1 campaigns again.',
      button: 'n1 campaigns',
      actions: () => [
        { type: 'cut-power', member: 5 },
        { type: 'cut', between: [1, 2] },
        { type: 'time-out', member: 1 },
      ],
      until: (simulation) => leaderOf(simulation) === 1,
    },
    {
      text: 'n1 leads term 4. It gives n3 and n4 what they lack, beginning with the old entry of term 2. Its own first entry, of term 4, has to wait for that one.',
      button: 'Watch the old entry spread',
      actions: noActions,
      until: (simulation) => statusOf(simulation, 1)?.peers.filter(({ match }) => match === 2).length === 2,
    },
    {
      text: 'The entry of term 2 is on four of five disks, and n1 knows of three. That is a majority, and still n1 does not commit it. See what would happen if it did: n1 loses its network and its power, and n5 comes back.',
      button: 'n1 goes, n5 comes and campaigns',
      actions: () => [
        { type: 'partition', groups: [[1], [3, 4, 5]] },
        { type: 'cut-power', member: 1 },
        { type: 'restart', member: 5 },
        // Its first campaign is in term 4, in which the others have voted already.
        { type: 'time-out', member: 5 },
        { type: 'time-out', member: 5 },
      ],
      until: (simulation) => leaderOf(simulation) === 5,
    },
    {
      text: 'n5 has won, and opened term 5 with an empty entry. When it asked for votes, its log ended in term 3, and those of n2, n3 and n4 in term 2. So its log counted as more up-to-date. A leader never overwrites its own entries. It overwrites those of the others.',
      button: 'Watch n5 replicate',
      actions: noActions,
      until: isCalm,
    },
  ],
  end: 'The entry of term 2 was on a majority, and it is overwritten. Only n1 still has it, and loses it when it returns. Had n1 committed it, a client would have lost an acknowledged write. So a leader counts only entries of its own term. Earlier ones are committed together with them (section 5.4.2).',
};

const three: Scenario = { ...defaultScenario, members: 3, seed: 10 };

const cutOff = (simulation: Simulation): readonly Action[] => {
  const alone = someFollower(simulation);
  const others = [leaderOf(simulation), ...othersOf(simulation)].filter((each) => each !== alone);
  return [{ type: 'partition', groups: [[alone], others] }];
};

const healAll = (): readonly Action[] => [{ type: 'mend-all' }];

export const disturbance: Lesson = {
  name: 'disturbance',
  title: 'A member returns, and disturbs',
  scenario: { ...three, preVote: false },
  beginsWhen: isCalm,
  steps: [
    {
      text: 'This cluster has no pre-vote, like the one in the Raft paper. One follower will lose its links. It hears no leader any more, so it campaigns again and again. (Time runs faster in this step.)',
      button: 'Cut one follower off',
      actions: cutOff,
      until: ({ cluster }) => cluster.running().some(({ running }) => running.term >= 4),
      pace: 3,
    },
    {
      text: 'Nobody hears its campaigns, but each one has raised its term. The other two work as before. Now heal the links.',
      button: 'Heal the links',
      actions: healAll,
      until: (simulation) => leaderOf(simulation) === 0,
    },
    {
      text: 'The leader has met a newer term, so it had to step down, although nothing was wrong with it. No client is served until there is a new leader.',
      button: 'Wait for a leader',
      actions: noActions,
      until: isCalm,
    },
  ],
  end: 'A member that had nothing new to say has cost the cluster its leader. The next lesson is the same with pre-vote.',
};

export const preVote: Lesson = {
  name: 'pre-vote',
  title: 'Pre-vote',
  scenario: three,
  beginsWhen: isCalm,
  steps: [
    {
      text: 'The same cluster, with pre-vote. Again one follower loses its links, and its timer runs out.',
      button: 'Cut one follower off',
      actions: cutOff,
      until: (simulation) => hasWaited(simulation, 6000),
      pace: 3,
    },
    {
      text: 'It asks whether the others would vote for it. Nobody answers, so it asks again and again, but it enters no new term. Now heal the links.',
      button: 'Heal the links',
      actions: healAll,
      until: isCalm,
    },
  ],
  end: 'It has heard its leader and follows again. The term is the same, the leader is the same, and the other two were never disturbed. Quorate uses pre-vote always.',
};
