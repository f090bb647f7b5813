import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, putUntilAcknowledged, rejectsWithCode } from './harness/eventually.ts';
import { FakePeer } from './harness/fake-peer.ts';
import type { MemberProcess } from './harness/member-process.ts';
import { step } from './harness/steps.ts';
import { TestCluster } from './harness/test-cluster.ts';

/** For each term, the members that led it according to their logs. */
function leadersByTerm(members: readonly MemberProcess[]): Map<number, Set<string>> {
  const leaders = new Map<number, Set<string>>();
  for (const member of members) {
    for (const line of member.logLines()) {
      if (line['role'] === 'leader' && typeof line['term'] === 'number') {
        leaders.set(line['term'], (leaders.get(line['term']) ?? new Set()).add(member.name));
      }
    }
  }
  return leaders;
}

/** For each term, the candidates that a member voted for according to its log. */
function votesByTerm(member: MemberProcess): Map<number, Set<unknown>> {
  const votes = new Map<number, Set<unknown>>();
  for (const line of member.logLines()) {
    if (line.msg === 'voted' && typeof line['term'] === 'number') {
      votes.set(line['term'], (votes.get(line['term']) ?? new Set()).add(line['candidate']));
    }
  }
  return votes;
}

test('never two leaders in a term, and never two votes of a member', async () => {
  // Followers notice a leader that hangs only after this time.
  await using cluster = await TestCluster.start({ electionTimeoutMs: 4_000 });
  const claims = new Map<number, Set<bigint>>();
  for (let round = 0; leadersByTerm(cluster.members).size < 5; round += 1) {
    const leader = await cluster.leader();
    if (round % 2 === 0) {
      await leader.kill();
      step(`${leader.name} is killed.`);
    } else {
      leader.pause();
      step(`${leader.name} is paused, like a host that hangs.`);
    }
    const others = cluster.running.filter((member) => member !== leader);
    const [other] = others;
    assert(other !== undefined);
    await cluster.onlyThrough(other, (client) => putUntilAcknowledged(client, 'round', String(round)));
    for (const member of others) {
      const { term, leader: claimed } = await cluster.status(member);
      if (claimed !== 0n) {
        claims.set(term, (claims.get(term) ?? new Set()).add(claimed));
      }
    }
    if (round % 2 === 0) {
      leader.start();
    } else {
      leader.resume();
    }
    step(`A put through ${other.name} is acknowledged, and ${leader.name} returns.`);
  }
  await cluster.leader();
  for (const [term, names] of [...leadersByTerm(cluster.members), ...claims]) {
    assert.equal(names.size, 1, `two leaders in term ${term}: ${[...names].join(', ')}`);
  }
  const leaders = [...leadersByTerm(cluster.members)].sort(([one], [other]) => one - other);
  const list = leaders.map(([term, names]) => `${[...names].join()} in ${term}`).join(', ');
  step(`The members' logs show one leader for each term: ${list}.`);
  for (const member of cluster.members) {
    for (const [term, candidates] of votesByTerm(member)) {
      assert.equal(candidates.size, 1, `${member.name} voted twice in term ${term}`);
    }
  }
  step('No member has voted for two candidates in one term.');
});

test('divergent uncommitted logs are overwritten', async () => {
  await using cluster = await TestCluster.start();
  const { client } = cluster;
  const old = await cluster.leader();
  await using alone = cluster.connect({ endpoints: old.endpoint });
  await alone.put('common', 'start');
  const others = await cluster.followers();
  await Promise.all(others.map((other) => other.kill()));
  step(`Both followers, ${others.map(({ name }) => name).join(' and ')}, are killed.`);
  // The leader goes on accepting writes for a while without its followers.
  const value = 'never committed';
  const giveUp = new AbortController();
  const lost = rejectsWithCode(alone.put('diverged', value, { signal: giveUp.signal }), 'cancelled');
  await eventually('it is in the log of the leader', async () => {
    assert(await old.hasInWriteAheadLog(value));
  });
  await old.kill();
  step(`${old.name} writes diverged="${value}" to its log, and is killed before it answers.`);
  giveUp.abort();
  await lost;

  for (const other of others) {
    other.start();
  }
  step('The two followers are started again.');
  await cluster.leader();
  await client.put('diverged', 'kept');
  step('The put diverged="kept" is acknowledged.');
  old.start();
  step(`${old.name} is started again with its divergent log.`);
  const content = await cluster.agreedContent();
  await eventually('the old leader has the new content', async () => {
    assert.equal(await cluster.readLocally(old, 'diverged'), 'kept');
  });
  assert.equal(content.length, 2);
  const overwritten = old.logLines().filter((line) => line.msg.includes('overwritten'));
  assert.equal(overwritten.length, 1, 'the old leader says that it dropped what was not committed');
  step(`${old.name} reports that its log was overwritten from index ${String(overwritten[0]?.['from'])}.`);
  step('All members have the same data, with diverged="kept".');
});

test('concurrent vote requests get one vote, also across a crash', async () => {
  // The other members are fakes without certificates.
  await using cluster = await TestCluster.prepare({ secure: false });
  const [voter, ...others] = cluster.members;
  assert(voter !== undefined);
  voter.start();
  const { clusterId, memberId } = await eventually('the voter answers', () => cluster.status(voter));
  const listed = await cluster.onlyThrough(voter, (client) => client.members({ serializable: true }));
  const candidates = await Promise.all(
    others.map(({ plan: { peerPort } }) => {
      const self = listed.find(({ peerUrls }) => peerUrls.includes(`http://127.0.0.1:${peerPort}`))?.id;
      assert(self !== undefined);
      return FakePeer.listen({
        clusterId,
        self,
        port: peerPort,
        member: { id: memberId, port: voter.plan.peerPort },
      });
    }),
  );
  try {
    await Promise.all(candidates.map((candidate) => candidate.connect()));
    step(
      `${voter.name} runs alone. The test plays the other two members, which ask for its vote at the same time.`,
    );
    const wins = others.map(() => 0);
    for (let term = 100; term < 110; term += 1) {
      const votes = await Promise.all(candidates.map((candidate) => candidate.requestVote(term)));
      assert.equal(votes.filter((granted) => granted).length, 1, `one vote in term ${term}`);
      const chosen = others[votes.indexOf(true)]?.name;
      wins[votes.indexOf(true)] += 1;
      if (term % 5 === 0) {
        await voter.kill();
        for (const candidate of candidates) {
          candidate.disconnect();
        }
        voter.start();
        await Promise.all(candidates.map((candidate) => candidate.connect()));
        const again = await Promise.all(candidates.map((candidate) => candidate.requestVote(term)));
        assert.deepEqual(again, votes, `the same vote in term ${term} after a crash`);
        if (term > 100) continue;
        step(
          `In term ${term}, ${voter.name} votes for ${chosen}, and is killed and started again. Both ask again, and only ${chosen} gets the vote.`,
        );
      }
    }
    const tally = others.map(({ name }, index) => `${wins[index]} for ${name}`).join(' and ');
    step(`In each of the terms 100 to 109, ${voter.name} has given exactly one vote: ${tally}.`);
  } finally {
    await Promise.all(candidates.map((candidate) => candidate[Symbol.asyncDispose]()));
  }
});
