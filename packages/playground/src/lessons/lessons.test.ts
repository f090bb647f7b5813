import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawSimulation } from '../picture/run-picture.ts';
import { LessonProgress } from './lesson-progress.ts';
import { lessons } from './lessons.ts';

const { deepEqual, equal } = assert;

/** A lesson at the moment when one of its texts appears. A check may go on from there. */
class Moment {
  /** Every message that has arrived or was lost since the last step began. */
  messages = [];

  constructor(lesson, position) {
    this.progress = new LessonProgress(lesson);
    this.simulation = this.progress.run.simulation;
    this.simulation.cluster.onDelivery = (message) => this.messages.push(message);
    while (this.progress.position < position) this.next();
  }

  /** Takes the step, and calls `watch` after everything that happens in it. */
  next(watch = () => {}) {
    this.messages = [];
    this.sinceMs = this.simulation.nowMs;
    this.progress.begin();
    assert(this.progress.advance(this.sinceMs + 60_000, watch));
    return this;
  }

  act(...actions) {
    actions.forEach((action) => this.progress.run.act(action));
    return this;
  }

  wait(ms, watch = () => {}) {
    this.progress.run.advance(this.simulation.nowMs + ms, watch);
    return this;
  }

  get picture() {
    return drawSimulation(this.simulation);
  }

  /** One word for each member. */
  row(pick) {
    return this.picture.members.map(pick).join(' ');
  }

  get roles() {
    return this.row(({ memory }) => memory?.role ?? 'down');
  }

  get terms() {
    return this.row(({ term }) => term);
  }

  /** The entries at an index: the term, and what a client wrote. */
  at(index) {
    return this.row(({ log }) => {
      const entry = log[index - 1];
      const text = entry?.kind === 'command' ? `:${new TextDecoder().decode(entry.data)}` : '';
      return entry === undefined ? '-' : `${entry.term}${text}`;
    });
  }

  /** How the boxes at an index are drawn. */
  boxes(index) {
    return this.row(({ log, memory }) => {
      if (log.length < index) return '-';
      if (index <= memory?.status.commit) return 'filled';
      return index > memory?.status.durableIndex ? 'dashed' : 'disk';
    });
  }

  member(number) {
    return this.picture.members[number - 1];
  }

  matches(leader) {
    return this.member(leader).memory.status.peers.map(({ match }) => match);
  }

  answers(type) {
    return this.simulation.happenings.filter(({ answer }) => answer?.type === type);
  }

  get done() {
    return this.answers('write-done').map(({ answer }) => answer.text);
  }

  /** The changes of roles since the last step began. */
  get changes() {
    return this.simulation.happenings
      .filter(({ event, atMs }) => event?.type === 'role-changed' && atMs > this.sinceMs)
      .map(({ member, event }) => `n${member} ${event.role}: ${event.reason}`);
  }

  sent(type, from, to) {
    const all = [...this.messages, ...this.picture.messages.map(({ message }) => message)];
    return all.filter((each) => each.type === type && each.from === BigInt(from) && each.to === BigInt(to));
  }
}

const write = (member, text) => ({ type: 'write', member, text });

/** For each text of each lesson, the last being its end: its claims, in its own words, and a check of each. */
const claims = {
  election: [
    {
      'Three members have just started, and nobody leads': (m) =>
        equal(m.roles, 'follower follower follower'),
      'Every timer has a random length. Whose ring is full first': (m) => {
        const ticks = [1, 2, 3].map(
          (n) => m.simulation.cluster.member(n).running.state.election.timeoutTicks,
        );
        assert(ticks[0] < Math.min(ticks[1], ticks[2]));
        deepEqual(m.next().changes, ['n1 candidate: election timeout']);
      },
    },
    {
      'is a candidate now: it has entered term 2 and voted for itself': (m) =>
        deepEqual([m.roles, m.terms, m.member(1).vote], ['candidate follower follower', '2 1 1', 1]),
      'Once its disk has that, it asks the others': (m) => {
        const { disk } = m.simulation.cluster.member(1);
        assert(disk.pendingWrites > 0);
        equal(m.picture.messages.length, 0);
        m.wait(50);
        deepEqual(
          [disk.pendingWrites, m.sent('vote-request', 1, 2).length, m.sent('vote-request', 1, 3).length],
          [0, 1, 1],
        );
      },
    },
    {
      'Two votes of three are a majority, so the candidate leads': (m) => {
        equal(m.messages.filter(({ type }) => type === 'vote-response').length, 1);
        equal(m.roles, 'leader follower follower');
      },
      'Nobody else can win term 2': (m) =>
        deepEqual([m.terms, m.row(({ vote }) => vote)], ['2 2 2', '1 1 1']),
      'sets the timers of the others back to zero': (m) => {
        const { cluster } = m.simulation;
        const ticks = [];
        cluster.onDelivery = ({ type, to }) => {
          if (type === 'heartbeat-request')
            ticks.push(cluster.members.get(to).running.state.election.elapsedTicks);
        };
        m.wait(2000);
        deepEqual([...new Set(ticks)], [0]);
      },
    },
    {
      'an empty entry. A majority has it on disk, so it is committed: a filled box': (m) =>
        deepEqual([m.at(2), m.boxes(2)], ['2 2 2', 'filled filled filled']),
      'no follower’s ring fills up': (m) =>
        m.wait(4000, () => assert(m.member(2).memory.timer < 0.5 && m.member(3).memory.timer < 0.5)),
    },
  ],
  replication: [
    {
      'A leader is there, and the logs below are the same': (m) =>
        deepEqual([m.roles, m.at(2), m.at(3)], ['follower follower leader', '2 2 2', '- - -']),
      'It does not answer the client yet': (m) => deepEqual(m.next().done, []),
    },
    {
      'All three logs have the entry, but the boxes are not filled': (m) =>
        deepEqual([m.at(3), m.picture.commit], ['2:x=1 2:x=1 2:x=1', 2]),
      'A dashed box is not even on disk': (m) => equal(m.boxes(3), 'dashed dashed disk'),
      'answers the leader only when its disk has the entry': (m) => {
        const hasAnswered = () =>
          m.sent('append-response', 1, 3).some(({ result }) => result.matchIndex === 3);
        m.next(() => equal(hasAnswered(), !m.boxes(3).startsWith('dashed')));
      },
    },
    {
      'With the first answer two of three have it': (m) => deepEqual(m.matches(3), [3, 2]),
      'tells the client "done". The followers do not know that yet': (m) =>
        deepEqual([m.done, m.boxes(3)], [['x=1'], 'disk disk filled']),
      'The next message will tell them': (m) => {
        m.next();
        equal(m.boxes(3), 'filled filled filled');
        deepEqual(
          m.messages.filter(({ from }) => from === 3n).map(({ commit }) => commit),
          [3, 3],
        );
      },
    },
    {
      'the follower forwards the write, and answers when it has applied the entry itself': (m) => {
        m.next(() => equal(m.done.includes('y=2'), m.member(2).memory.status.applied === 4));
        deepEqual([m.answers('write-done').at(-1).member, m.roles], [2, 'follower follower leader']);
      },
    },
    {
      'does not wait for one answer before it sends the next entry': (m) => {
        m.progress.begin();
        const entries = m.sent('append-request', 3, 1).flatMap((message) => message.entries);
        deepEqual(entries.map(({ index }) => index).slice(-4), [5, 6, 7, 8]);
      },
    },
    {
      'survives the loss of any minority': (m) => {
        m.act({ type: 'kill', member: 3 }).wait(4000);
        assert.match(m.roles, /leader/);
        deepEqual([m.at(8), m.boxes(8)], ['2:z=6 2:z=6 2:z=6', 'filled filled disk']);
      },
    },
  ],
  'leader-dies': [
    {
      'Five members, one leads': (m) => equal(m.roles, 'leader follower follower follower follower'),
      'until it is committed everywhere': (m) =>
        equal(m.next().boxes(3), 'filled filled filled filled filled'),
    },
    {
      'Nobody is told: the heartbeats just stop': (m) =>
        deepEqual(m.next().changes, ['n5 pre-candidate: election timeout']),
    },
    {
      'The first timer has run out': (m) => equal(m.roles, 'down follower follower follower pre-candidate'),
      'whether the others would vote for it, and then for their votes': (m) =>
        deepEqual(
          m.next().changes.filter((change) => change.startsWith('n5')),
          ['n5 candidate: won the pre-vote', 'n5 leader: won the election'],
        ),
      'Three of five are enough': (m) =>
        assert.match(m.act({ type: 'cut-power', member: 2 }).next().roles, /^down down .*leader/),
    },
    {
      'a new leader in a new term, and it has x=1': (m) =>
        deepEqual(
          [m.roles, m.terms, m.at(3)],
          ['down follower follower follower leader', '2 3 3 3 3', '2:x=1 2:x=1 2:x=1 2:x=1 2:x=1'],
        ),
    },
    {
      'It follows: a heartbeat has told it about the newer term': (m) => {
        deepEqual([m.roles, m.terms], ['follower follower follower follower leader', '3 3 3 3 3']);
        equal(m.messages.find(({ to }) => to === 1n).type, 'heartbeat-request');
      },
      'see that at once, and do not wait for a full election timeout': (m) => {
        equal(m.next().changes[0], "n1 pre-candidate: the leader's connection closed");
        assert(m.simulation.nowMs - m.sinceMs < 1500);
      },
    },
    {
      'lost a leader twice, and not one acknowledged write': (m) =>
        deepEqual([m.terms, m.done, m.at(3)], ['4 4 4 4 3', ['x=1'], '2:x=1 2:x=1 2:x=1 2:x=1 2:x=1']),
      'as long as three of the five members run': (m) => {
        m.act({ type: 'kill', member: 4 }, write(1, 'three')).wait(1000);
        m.act({ type: 'kill', member: 3 }, write(1, 'two')).wait(4000);
        deepEqual(m.done, ['x=1', 'three']);
      },
    },
  ],
  partition: [
    {
      'the leader and one follower here, three members there': (m) => {
        equal(m.roles, 'leader follower follower follower follower');
        equal(m.next().picture.cuts.join(' '), '1,3 1,4 1,5 2,3 2,4 2,5');
      },
    },
    {
      'Two of five have x=1 on disk, and the leader knows it': (m) =>
        deepEqual([m.at(3), m.matches(1)], ['2:x=1 2:x=1 - - -', [3, 2, 2, 2]]),
      'the entry stays uncommitted, and the client waits': (m) =>
        deepEqual([m.boxes(3), m.done], ['disk disk - - -', []]),
    },
    {
      'The three have elected a leader in a new term': (m) =>
        deepEqual([m.roles, m.terms], ['follower follower follower follower leader', '2 2 3 3 3']),
      'has heard no majority for too long, so it stepped down': (m) =>
        assert(m.changes.includes('n1 follower: heard no quorum')),
      'it cannot even answer reads': (m) => {
        m.act({ type: 'read', member: 1 }).wait(1000);
        deepEqual([m.answers('read-refused').length, m.answers('read-done')], [1, []]);
      },
      'The large side goes on working': (m) => deepEqual(m.next().done, ['y=2']),
    },
    {
      'y=2 is committed at index 4': (m) =>
        deepEqual([m.at(4), m.boxes(4)], ['- - 3:y=2 3:y=2 3:y=2', '- - disk disk filled']),
      'At index 3 the logs disagree: the small side has x=1, and the large side has the empty entry with which its leader opened term 3':
        (m) => equal(m.at(3), '2:x=1 2:x=1 3 3 3'),
    },
    {
      'The leader has overwritten x=1': (m) => equal(m.at(3), '3 3 3 3 3'),
      'the client of x=1 never heard "done"': (m) => deepEqual(m.wait(2000).done, ['y=2']),
    },
  ],
  'figure-8': [
    {
      'n1 led term 2 and gave its entry to n2 only. n5 led term 3 and wrote another entry at the same place':
        (m) => equal(m.at(2), '2:2.2 2:2.2 - - 3:3.2'),
      'Next n5 goes down, n1 and n2 lose their link, and n1 campaigns again': (m) => {
        deepEqual([m.roles, m.picture.cuts], ['follower follower follower follower follower', []]);
        m.progress.begin();
        deepEqual([m.roles, m.picture.cuts], ['candidate follower follower follower down', [[1, 2]]]);
      },
    },
    {
      'n1 leads term 4': (m) =>
        deepEqual([m.roles, m.member(1).term], ['leader follower follower follower down', 4]),
      'beginning with the old entry of term 2. Its own first entry, of term 4, has to wait': (m) =>
        deepEqual([m.next().at(2), m.at(3)], ['2:2.2 2:2.2 2:2.2 2:2.2 3:3.2', '4 - - - -']),
    },
    {
      'on four of five disks, and n1 knows of three': (m) =>
        deepEqual(
          [m.at(2), m.boxes(2), m.matches(1)],
          ['2:2.2 2:2.2 2:2.2 2:2.2 3:3.2', 'disk disk disk disk disk', [0, 2, 2, 0]],
        ),
      'still n1 does not commit it': (m) => equal(m.picture.commit, 0),
    },
    {
      'n5 has won, and opened term 5 with an empty entry': (m) =>
        deepEqual([m.roles, m.at(3)], ['down follower follower follower leader', '4 - - - 5']),
      'its log ended in term 3, and those of n2, n3 and n4 in term 2': (m) => {
        equal(m.sent('vote-request', 5, 3).at(-1).lastTerm, 3);
        equal(
          m.row(({ log }) => log.at(-1).term),
          '4 2 2 2 5',
        );
      },
      'It overwrites those of the others': (m) => equal(m.next().at(2), '2:2.2 3:3.2 3:3.2 3:3.2 3:3.2'),
    },
    {
      'Only n1 still has it, and loses it when it returns': (m) => {
        equal(m.at(2), '2:2.2 3:3.2 3:3.2 3:3.2 3:3.2');
        m.act({ type: 'mend-all' }, { type: 'restart', member: 1 }).wait(2000);
        equal(m.at(2), '3:3.2 3:3.2 3:3.2 3:3.2 3:3.2');
      },
      'Earlier ones are committed together with them': (m) => {
        const commits = m.simulation.happenings.filter(
          ({ member, event }) => member === 5 && event?.type === 'committed',
        );
        deepEqual([commits.length, m.picture.commit], [1, 3]);
      },
    },
  ],
  disturbance: [
    {
      'This cluster has no pre-vote': (m) => equal(m.next().changes[0], 'n2 candidate: election timeout'),
      'it campaigns again and again': (m) => assert(m.next().wait(100).sent('vote-request', 2, 1).length > 1),
    },
    {
      'Nobody hears its campaigns, but each one has raised its term': (m) => equal(m.terms, '2 4 2'),
      'The other two work as before': (m) => deepEqual(m.act(write(1, 'x=1')).wait(1000).done, ['x=1']),
    },
    {
      'The leader has met a newer term, so it had to step down': (m) =>
        deepEqual(m.changes, ['n3 follower: saw a newer term']),
      'No client is served until there is a new leader': (m) => {
        m.act(...[1, 2, 3].flatMap((member) => [write(member, 'x=1'), { type: 'read', member }])).wait(1000);
        deepEqual([m.roles.includes('leader'), m.done, m.answers('read-done')], [false, [], []]);
      },
    },
    {
      'had nothing new to say has cost the cluster its leader': (m) =>
        deepEqual([m.roles, m.at(2), m.at(3)], ['follower leader follower', '2 2 2', '5 5 5']),
      'The next lesson is the same with pre-vote': ({ progress: { lesson } }) =>
        deepEqual(lessons[lessons.indexOf(lesson) + 1].scenario, { ...lesson.scenario, preVote: true }),
    },
  ],
  'pre-vote': [
    {
      'one follower loses its links, and its timer runs out': (m) => {
        deepEqual([m.roles, m.terms], ['follower follower leader', '2 2 2']);
        deepEqual(m.next().changes, ['n2 pre-candidate: election timeout']);
      },
    },
    {
      'Nobody answers, so it asks again and again, but it enters no new term': (m) => {
        assert(m.sent('pre-vote-request', 2, 1).length > 1);
        deepEqual(
          [m.sent('pre-vote-response', 1, 2), m.sent('pre-vote-response', 3, 2), m.terms],
          [[], [], '2 2 2'],
        );
      },
    },
    {
      'It has heard its leader and follows again': (m) =>
        deepEqual(m.changes, ['n2 follower: heard from the leader']),
      'The term is the same, the leader is the same, and the other two were never disturbed': (m) =>
        deepEqual([m.wait(2000).roles, m.terms], ['follower follower leader', '2 2 2']),
    },
  ],
};

for (const lesson of lessons) {
  const texts = [...lesson.steps.map(({ text }) => text), lesson.end];
  for (const [position, text] of texts.entries()) {
    test(`text ${position + 1} of the lesson "${lesson.title}" is true of its run`, () => {
      for (const [words, check] of Object.entries(claims[lesson.name][position])) {
        assert(text.includes(words), `the text no longer says "${words}": check what it says now`);
        check(new Moment(lesson, position));
      }
    });
  }
}
