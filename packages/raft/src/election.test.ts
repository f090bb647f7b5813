import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { isElectable } from './election.ts';
import { configuration, bootstrapLog, index, memberId, restoredLog, term } from './testing/builders.ts';
import { SoloMember } from './testing/solo-member.ts';

describe('a campaign', () => {
  test('starts when no leader was heard for the election timeout', () => {
    const member = SoloMember.inCluster(3, [], { random: () => 3 });
    member.tick(12);
    assert.equal(member.core.role, 'follower');
    member.tick();
    assert.equal(member.core.role, 'pre-candidate');
  });

  test('asks voters only, and asks learners nothing', () => {
    const group = configuration({ voters: [1, 2, 3], learners: [4] });
    const member = new SoloMember(restoredLog(bootstrapLog(group)));
    member.give({ type: 'campaign' });
    assert.deepEqual(
      member.sent.map((message) => [message.type, message.to]),
      [
        ['pre-vote-request', memberId(2)],
        ['pre-vote-request', memberId(3)],
      ],
    );
  });

  test('is not started by learners', () => {
    const group = configuration({ voters: [2, 3], learners: [1] });
    const member = new SoloMember(restoredLog(bootstrapLog(group)));
    member.give({ type: 'campaign' });
    member.tick(30);
    assert.equal(member.core.role, 'follower');
  });

  test('may be started by a voter that is being removed until the removal is committed (dissertation, section 4.2.2)', () => {
    const joint = configuration({ voters: [2, 3], outgoing: [1] });
    const without = configuration({ voters: [2, 3] });
    const member = new SoloMember(
      restoredLog([
        ...bootstrapLog(joint),
        { kind: 'configuration', term: term(1), index: index(2), configuration: without },
      ]),
    );
    assert.equal(isElectable(member.core.state), true);
    member.give({ type: 'campaign' });
    member.receive(2, { type: 'pre-vote-response', term: term(2), granted: true });
    assert.equal(member.core.role, 'pre-candidate', 'its own vote does not count');
    member.receive(3, { type: 'pre-vote-response', term: term(2), granted: true });
    assert.equal(member.core.role, 'candidate');
    member.receiveAppend(2, { term: 2, after: [2, 1], commit: 2 });
    assert.equal(isElectable(member.core.state), false);
  });

  test('gives up when a majority refuses', () => {
    const member = SoloMember.inCluster(3, [], { preVote: false });
    member.give({ type: 'campaign' });
    member.persist();
    member.receive(2, { type: 'vote-response', term: term(2), granted: false });
    assert.equal(member.core.role, 'candidate');
    member.receive(3, { type: 'vote-response', term: term(2), granted: false });
    assert.equal(member.core.role, 'follower');
    assert.equal(member.term, 2);
  });

  test('counts the first answer of a member, not a repeated or contradictory one', () => {
    const member = SoloMember.inCluster(5, [], { preVote: false });
    member.give({ type: 'campaign' });
    member.persist();
    for (const granted of [true, true, false, true]) {
      member.receive(2, { type: 'vote-response', term: term(2), granted });
    }
    assert.equal(member.core.role, 'candidate');
    member.receive(3, { type: 'vote-response', term: term(2), granted: true });
    assert.equal(member.core.role, 'leader');
  });

  test('needs a majority of both halves of a joint configuration (section 6)', () => {
    const joint = configuration({ voters: [1, 4, 5], outgoing: [1, 2, 3] });
    for (const [first, second] of [
      [2, 4],
      [4, 2],
    ] as const) {
      const member = new SoloMember(restoredLog(bootstrapLog(joint)), { preVote: false });
      member.give({ type: 'campaign' });
      member.persist();
      for (const voter of [first, first + 1]) {
        member.receive(voter, { type: 'vote-response', term: term(2), granted: true });
      }
      assert.equal(member.core.role, 'candidate', `n${first} and n${first + 1} are of one half`);
      member.receive(second, { type: 'vote-response', term: term(2), granted: true });
      assert.equal(member.core.role, 'leader');
    }
  });
});

describe("a candidate's vote for itself", () => {
  test('is durable before other members are asked, and counts only then', () => {
    const member = SoloMember.inCluster(3, [], { preVote: false });
    const output = member.give({ type: 'campaign' });
    assert.deepEqual(output.persist?.hardState, { term: 2, vote: memberId(1), commit: 0 });
    assert.deepEqual(output.messages, []);
    assert.equal(output.messagesAfterPersist.length, 2);
    member.receive(2, { type: 'vote-response', term: term(2), granted: true });
    assert.equal(member.core.role, 'candidate', 'one vote of three: the own one is not durable');
    member.persist();
    assert.equal(member.core.role, 'leader');
  });

  test('of an earlier term does not count in a later one', () => {
    const member = SoloMember.inCluster(3, [], { preVote: false });
    const first = member.give({ type: 'campaign' }).persist?.batch ?? 0;
    member.give({ type: 'campaign' });
    member.give({ type: 'persisted', batch: first });
    member.receive(2, { type: 'vote-response', term: term(3), granted: true });
    assert.equal(member.core.role, 'candidate');
  });

  test('is enough in a cluster of one member', () => {
    const member = SoloMember.inCluster(1);
    member.give({ type: 'campaign' });
    assert.equal(member.core.role, 'candidate');
    member.persist();
    assert.equal(member.core.role, 'leader');
    member.persist();
    assert.equal(member.core.commit, 2);
  });
});

describe("when the leader's connection closes", () => {
  test('the first of the others asks for pre-votes at once', () => {
    const member = SoloMember.inCluster(3);
    member.follow(2, 2);
    const output = member.give({ type: 'peer-closed', peer: memberId(2) });
    assert.deepEqual(
      output.messages.map((message) => message.type),
      ['pre-vote-request', 'pre-vote-request'],
    );
    assert.equal(member.core.leader, null);
  });

  test('each next one asks a few ticks later', () => {
    const member = SoloMember.inCluster(5, [], { id: memberId(4) });
    member.follow(2, 2);
    member.give({ type: 'peer-closed', peer: memberId(2) });
    assert.equal(member.core.role, 'follower');
    member.tick(3);
    assert.equal(member.core.role, 'follower', 'third in line, after n1 and n3');
    member.tick();
    assert.equal(member.core.role, 'pre-candidate');
  });

  test('nobody campaigns if the peer was not the leader', () => {
    const member = SoloMember.inCluster(3);
    member.follow(2, 2);
    member.give({ type: 'peer-closed', peer: memberId(3) });
    assert.equal(member.core.leader, memberId(2));
  });

  test('a leader that still lives is followed again, with the usual election timeout', () => {
    const member = SoloMember.inCluster(3, [], { id: memberId(3) });
    member.follow(2, 2);
    member.give({ type: 'peer-closed', peer: memberId(2) });
    member.follow(2, 2);
    member.tick(9);
    assert.equal(member.core.role, 'follower');
    assert.equal(member.core.leader, memberId(2));
  });
});

describe('when the leader is taken for silent', () => {
  const silent = { type: 'leader-silent' } as const;

  test('the voters ask for pre-votes in the order of their ids, from the next tick on', () => {
    const ticksUntilAsking = (id) => {
      const member = SoloMember.inCluster(5, [], { id: memberId(id) });
      member.follow(2, 2);
      member.tick(4);
      member.give(silent);
      let ticks = 0;
      for (; member.core.role === 'follower'; ticks += 1) member.tick();
      return [ticks, member.core.role, member.core.term];
    };
    assert.deepEqual(
      [1, 3, 4, 5].map(ticksUntilAsking),
      [1, 3, 5, 7].map((ticks) => [ticks, 'pre-candidate', 2]),
    );
  });

  const grants = (member) =>
    member
      .give({
        type: 'message',
        message: {
          type: 'pre-vote-request',
          from: memberId(3),
          to: memberId(1),
          term: 3,
          lastIndex: 9,
          lastTerm: 2,
        },
      })
      .messages.map(({ granted }) => granted);

  test('a member grants pre-votes until it hears the leader again, and then waits the whole timeout', () => {
    const member = SoloMember.inCluster(3);
    member.follow(2, 2);
    assert.deepEqual(grants(member), [false]);
    member.give(silent);
    assert.deepEqual(grants(member), [true]);
    assert.equal(member.core.leader, memberId(2));
    member.follow(2, 2);
    member.tick(9);
    assert.deepEqual(grants(member), [false]);
    assert.equal(member.core.role, 'follower');
  });

  for (const options of [{ reads: 'lease' }, { preVote: false }]) {
    test(`nothing changes with ${JSON.stringify(options)}`, () => {
      const member = SoloMember.inCluster(3, [], options);
      member.follow(2, 2);
      const before = { ...member.core.state.election };
      member.give(silent);
      assert.deepEqual(member.core.state.election, before);
    });
  }
});

describe('when the only log that can win belongs to a member that asks too early', () => {
  for (const [reason, input] of [
    ['its election timeout', null],
    ['a silent leader', { type: 'leader-silent' }],
  ] as const) {
    test(`after ${reason}, it asks again soon, then after longer and longer pauses`, () => {
      const member = SoloMember.inCluster(3, [], { electionTimeoutTicks: 50 });
      member.follow(2, 2);
      if (input !== null) member.give(input);
      while (member.core.role === 'follower') member.tick();
      member.receive(3, { type: 'pre-vote-response', term: term(2), granted: false });
      const asked: number[] = [];
      for (let tick = 1; tick <= 150; tick += 1) {
        if (member.give({ type: 'tick' }).messages.length > 0) asked.push(tick);
      }
      assert.deepEqual(asked, [6, 18, 42, 90, 140]);
      assert.equal(member.term, 2);
    });
  }
});

describe('when a peer connects while nobody leads', () => {
  const connected = { type: 'peer-connected', peer: memberId(2) } as const;

  test('the first voter asks for pre-votes at once, and each next one a few ticks later', () => {
    const first = SoloMember.inCluster(3);
    first.give(connected);
    assert.equal(first.core.role, 'pre-candidate');
    const last = SoloMember.inCluster(3, [], { id: memberId(3) });
    last.give(connected);
    last.tick(3);
    assert.equal(last.core.role, 'follower');
    last.tick();
    assert.equal(last.core.role, 'pre-candidate');
  });

  test('a member that asked too early asks again soon, then after longer and longer pauses', () => {
    const member = SoloMember.inCluster(3, [], { electionTimeoutTicks: 50 });
    member.give(connected);
    const asked: number[] = [];
    for (let tick = 1; tick <= 150; tick += 1) {
      const { messages } = member.give({ type: 'tick' });
      if (messages.length > 0) asked.push(tick);
    }
    assert.deepEqual(asked, [6, 18, 42, 90, 140]);
  });

  test('a member that hears a leader, leads or is a candidate does not ask', () => {
    const follower = SoloMember.inCluster(3);
    follower.follow(2, 2);
    follower.give(connected);
    assert.equal(follower.core.leader, memberId(2));
    const candidate = SoloMember.inCluster(3, [], { preVote: false });
    candidate.give({ type: 'campaign' });
    const { term } = candidate;
    candidate.give(connected);
    assert.deepEqual([candidate.core.role, candidate.term], ['candidate', term]);
  });
});

describe('voters that hear a leader (dissertation, section 4.2.3)', () => {
  test('do not enter the term of a candidate', () => {
    const member = SoloMember.inCluster(3);
    member.follow(2, 2);
    assert.deepEqual(member.requestVote(3, { term: 7 }).messagesAfterPersist, []);
    assert.equal(member.term, 2);
  });

  test('may vote again after the election timeout', () => {
    const member = SoloMember.inCluster(3, [], { random: () => 5 });
    member.follow(2, 2);
    member.tick(10);
    member.requestVote(3, { term: 7 });
    assert.equal(member.core.status().vote, memberId(3));
  });

  test('vote for a candidate that the leader itself invited (section 3.10)', () => {
    const member = SoloMember.inCluster(3);
    member.follow(2, 2);
    member.requestVote(3, { term: 3, transfer: true });
    assert.equal(member.core.status().vote, memberId(3));
  });

  test('refuse only pre-votes without check-quorum', () => {
    const member = SoloMember.inCluster(3, [], { checkQuorum: false });
    member.follow(2, 2);
    member.forget();
    member.requestVote(3, { term: 3, preVote: true });
    assert.equal(member.sentTo(3, 'pre-vote-response')[0]?.granted, false);
    member.requestVote(3, { term: 3 });
    assert.equal(member.core.status().vote, memberId(3));
  });
});
