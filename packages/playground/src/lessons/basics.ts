import { defaultScenario, type Scenario } from '../simulation/scenario.ts';
import { type Lesson, noActions } from './lesson.ts';
import { hasCommitted, holds, isCalm, isRole, leaderOf, othersOf, someFollower } from './situation.ts';

const three: Scenario = { ...defaultScenario, members: 3 };

export const election: Lesson = {
  name: 'election',
  title: 'An election',
  scenario: { ...three, seed: 13, preVote: false },
  beginsWhen: () => true,
  steps: [
    {
      text: 'Three members have just started, and nobody leads. The ring around each one is its election timer. Every timer has a random length. Whose ring is full first loses patience.',
      button: 'Let time run',
      actions: noActions,
      until: (simulation) => isRole(simulation, 'candidate'),
    },
    {
      text: 'One timer has run out. Its member is a candidate now: it has entered term 2 and voted for itself. Once its disk has that, it asks the others for their votes.',
      button: 'Watch the votes',
      actions: noActions,
      until: (simulation) => leaderOf(simulation) > 0,
    },
    {
      text: 'Two votes of three are a majority, so the candidate leads. Nobody else can win term 2, because each member has one vote in a term. The leader sends heartbeats: each one sets the timers of the others back to zero.',
      button: 'Watch the first entry',
      actions: noActions,
      until: (simulation) => isCalm(simulation),
    },
  ],
  end: 'The leader has opened its term with an empty entry. A majority has it on disk, so it is committed: a filled box. As long as heartbeats arrive, no follower’s ring fills up. (The store itself asks for a pre-vote first. That has a lesson of its own.)',
};

export const replication: Lesson = {
  name: 'replication',
  title: 'Replication and commit',
  scenario: { ...three, seed: 34 },
  beginsWhen: isCalm,
  steps: [
    {
      text: 'A leader is there, and the logs below are the same. Now a client writes x=1. The leader appends it to its own log and sends it to the others. It does not answer the client yet.',
      button: 'Write x=1',
      actions: (simulation) => [{ type: 'write', member: leaderOf(simulation), text: 'x=1' }],
      until: (simulation) => othersOf(simulation).every((number) => holds(simulation, number, 'x=1')),
    },
    {
      text: 'All three logs have the entry, but the boxes are not filled: it is not committed. A dashed box is not even on disk. A follower answers the leader only when its disk has the entry.',
      button: 'Watch the answers',
      actions: noActions,
      until: (simulation) => hasCommitted(simulation, leaderOf(simulation), 'x=1'),
    },
    {
      text: 'With the first answer two of three have it: a majority. The leader commits the entry and tells the client "done". The followers do not know that yet. The next message will tell them.',
      button: 'Watch them learn it',
      actions: noActions,
      until: isCalm,
    },
    {
      text: 'Clients need not know who leads. When one writes to a follower, the follower forwards the write, and answers when it has applied the entry itself.',
      button: 'Write y=2 at a follower',
      actions: (simulation) => [{ type: 'write', member: someFollower(simulation), text: 'y=2' }],
      until: (simulation) => hasCommitted(simulation, someFollower(simulation), 'y=2'),
    },
    {
      text: 'A busy leader does not wait for one answer before it sends the next entry. Let us write four more, one right after the other.',
      button: 'Write four more',
      actions: (simulation) =>
        ['z=3', 'z=4', 'z=5', 'z=6'].map((text) => ({ type: 'write', member: leaderOf(simulation), text })),
      until: (simulation) => hasCommitted(simulation, leaderOf(simulation), 'z=6') && isCalm(simulation),
    },
  ],
  end: 'The leader commits an entry of its own term when a majority has it on disk. From then on the entry survives the loss of any minority, because every later majority has a member that knows it.',
};

export const leaderDies: Lesson = {
  name: 'leader-dies',
  title: 'The leader dies',
  scenario: { ...defaultScenario, seed: 15 },
  beginsWhen: isCalm,
  steps: [
    {
      text: 'Five members, one leads. First a client writes x=1, and we wait until it is committed everywhere.',
      button: 'Write x=1',
      actions: (simulation) => [{ type: 'write', member: leaderOf(simulation), text: 'x=1' }],
      until: (simulation) => hasCommitted(simulation, leaderOf(simulation), 'x=1') && isCalm(simulation),
    },
    {
      text: 'Now the host of the leader loses its power. Nobody is told: the heartbeats just stop. Watch the rings of the others.',
      button: 'Cut the power of the leader',
      actions: (simulation) => [{ type: 'cut-power', member: leaderOf(simulation) }],
      until: (simulation) => isRole(simulation, 'pre-candidate') || isRole(simulation, 'candidate'),
    },
    {
      text: 'The first timer has run out. Its member asks whether the others would vote for it, and then for their votes. Three of five are enough.',
      button: 'Watch the election',
      actions: noActions,
      until: isCalm,
    },
    {
      text: 'There is a new leader in a new term, and it has x=1. That is no luck: members vote only for a candidate whose log is at least as up-to-date as theirs, and a majority has x=1. Now the old leader comes back.',
      button: 'Start the old leader again',
      actions: ({ cluster }) =>
        [...cluster.members.values()]
          .filter((member) => !member.isUp)
          .map((member) => ({ type: 'restart', member: Number(member.id) })),
      until: (simulation) => simulation.cluster.running().length === 7 && isCalm(simulation),
    },
    {
      text: 'It follows: a heartbeat has told it about the newer term. If only the process dies, its host closes the connections. The others see that at once, and do not wait for a full election timeout.',
      button: 'Kill the process of the leader',
      actions: (simulation) => [{ type: 'kill', member: leaderOf(simulation) }],
      until: (simulation) => simulation.cluster.running().length === 6 && isCalm(simulation),
    },
  ],
  end: 'The cluster has lost a leader twice, and not one acknowledged write. It works as long as three of the five members run and reach each other.',
};

export const partition: Lesson = {
  name: 'partition',
  title: 'A partition',
  scenario: { ...defaultScenario, seed: 14 },
  beginsWhen: isCalm,
  steps: [
    {
      text: 'The network will break in two: the leader and one follower here, three members there. Then a client on the small side writes x=1.',
      button: 'Break the network, write x=1',
      actions: (simulation) => {
        const leader = leaderOf(simulation);
        const [companion = 0, ...majority] = othersOf(simulation);
        return [
          { type: 'partition', groups: [[leader, companion], majority] },
          { type: 'write', member: leader, text: 'x=1' },
        ];
      },
      until: (simulation) => {
        const leader = simulation.cluster.leader()?.running.status();
        return (
          leader?.peers.some((peer) => peer.match === leader.lastIndex) === true &&
          leader.commit < leader.lastIndex
        );
      },
    },
    {
      text: 'Two of five have x=1 on disk, and the leader knows it. That is no majority, so the entry stays uncommitted, and the client waits. On the other side, the timers run.',
      button: 'Watch the other side',
      actions: noActions,
      until: ({ cluster }) => {
        const leaders = cluster.running().filter((member) => member.running.role === 'leader');
        return leaders.length === 1 && leaders.every(({ running }) => running.term > 2 && running.commit > 2);
      },
    },
    {
      text: 'The three have elected a leader in a new term. The old one has heard no majority for too long, so it stepped down: it cannot even answer reads, because it does not know what has changed. The large side goes on working.',
      button: 'Write y=2 on the large side',
      actions: (simulation) => [{ type: 'write', member: leaderOf(simulation), text: 'y=2' }],
      until: (simulation) => hasCommitted(simulation, leaderOf(simulation), 'y=2'),
    },
    {
      text: 'y=2 is committed at index 4. At index 3 the logs disagree: the small side has x=1, and the large side has the empty entry with which its leader opened term 3. Only one can stay. Heal the network, and see which.',
      button: 'Heal the network',
      actions: () => [{ type: 'mend-all' }],
      until: (simulation) =>
        isCalm(simulation) && !holds(simulation, 1, 'x=1') && hasCommitted(simulation, 1, 'y=2'),
    },
  ],
  end: 'The leader has overwritten x=1. Nobody was lied to: the client of x=1 never heard "done". A minority cannot commit anything. It can only wait.',
};
