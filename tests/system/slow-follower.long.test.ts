import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from './harness/eventually.ts';
import { FakePeer } from './harness/fake-peer.ts';
import { step } from './harness/steps.ts';
import { TestCluster } from './harness/test-cluster.ts';

const term = 100;
const electionTimeoutMs = 2_000;
const heartbeatIntervalMs = 100;
/** They last for three election timeouts or more. A follower waits for two at most. */
const rounds = (3 * electionTimeoutMs) / heartbeatIntervalMs;

/** Sends this many empty entries, which follow the given one. */
function append(leader: FakePeer, previousIndex: number, previousTerm: number, count: number): void {
  const entries = Array.from({ length: count }, () => ({ term, payload: undefined }));
  const appendRequest = { previousIndex, previousTerm, entries, commit: 0 };
  leader.send(term, { $case: 'appendRequest', appendRequest });
}

const appendResults = (leader: FakePeer) =>
  leader.received.flatMap((body) => (body.$case === 'appendResponse' ? [body.appendResponse.result] : []));

/** The acknowledged indexes, in the order of their arrival. A rejection is 0. */
const matchIndexes = (leader: FakePeer): number[] =>
  appendResults(leader).map((result) => (result?.$case === 'matched' ? result.matched.matchIndex : 0));

const answeredRounds = (leader: FakePeer): number[] =>
  leader.received.flatMap((body) =>
    body.$case === 'heartbeatResponse' ? [body.heartbeatResponse.round] : [],
  );

/** Makes the member follow, and store one entry of the term. Resolves to the entry's index. */
async function beginTerm(leader: FakePeer): Promise<number> {
  await leader.connect();
  // The rejection says where the member's log ends.
  append(leader, 1_000, term, 0);
  const { hintIndex, hintTerm } = await eventually('the follower rejects the probe', () => {
    const [result] = appendResults(leader);
    assert(result?.$case === 'rejected');
    return result.rejected;
  });
  append(leader, hintIndex, hintTerm, 1);
  await eventually('the first entry is stored', () => assert(matchIndexes(leader).includes(hintIndex + 1)));
  leader.received.length = 0;
  return hintIndex + 1;
}

test('a follower with a slow disk keeps the order, acknowledges only what is stored, and starts no election', async () => {
  // The leader is a fake without a certificate.
  await using cluster = await TestCluster.prepare({ secure: false, electionTimeoutMs });
  const follower = cluster.member(0);
  await follower.prepareSlowDisk(cluster.directory);
  follower.start();
  const { clusterId, memberId } = await cluster.status(follower);
  const listed = await cluster.onlyThrough(follower, (client) => client.members({ serializable: true }));
  const { peerUrl, plan } = cluster.member(1);
  const self = listed.find(({ peerUrls }) => peerUrls.includes(peerUrl))?.id;
  assert(self !== undefined);
  const member = { id: memberId, port: follower.plan.peerPort };
  await using leader = await FakePeer.listen({ clusterId, self, port: plan.peerPort, member });
  const storedIndex = await beginTerm(leader);
  step(
    `The test plays the leader of term ${term}. ${follower.name} follows, and has stored entry ${storedIndex}.`,
  );

  await follower.delayFlushes(3_600_000);
  const sentRounds = Array.from({ length: rounds }, (_, index) => index + 1);
  step(
    `Its disk holds back every flush for three election timeouts, while ${rounds} appends and heartbeats arrive.`,
  );
  for (const round of sentRounds) {
    append(leader, storedIndex + round - 1, term, 1);
    leader.send(term, { $case: 'heartbeatRequest', heartbeatRequest: { commit: storedIndex, round } });
    await sleep(heartbeatIntervalMs);
  }
  await eventually('the last heartbeat is answered', () => assert(answeredRounds(leader).includes(rounds)));
  assert.deepEqual(answeredRounds(leader), sentRounds);
  assert.deepEqual(matchIndexes(leader), [], 'no append is answered before its flush');
  step(`${follower.name} has answered all heartbeats in order, and has acknowledged no entry.`);

  await follower.delayFlushes(0);
  const lastIndex = storedIndex + rounds;
  await eventually('the last entry is stored', () => assert(matchIndexes(leader).includes(lastIndex)));
  const indexes = matchIndexes(leader);
  assert(
    indexes.every((index, position) => index > (indexes[position - 1] ?? storedIndex)),
    `no append is rejected, and the acknowledgements ascend: ${indexes.join()}`,
  );
  step(
    `The disk goes on. ${follower.name} acknowledges the entries up to ${lastIndex} in order, and rejects none.`,
  );
  const campaigns = leader.received.filter(
    ({ $case }) => $case === 'preVoteRequest' || $case === 'voteRequest',
  );
  assert.deepEqual(campaigns, [], 'the follower starts no election');
  assert.equal((await cluster.status(follower)).term, term);
  step(`It has asked for no vote or pre-vote, and is still in term ${term}.`);

  await follower.kill();
  leader.disconnect();
  leader.received.length = 0;
  follower.start();
  await leader.connect();
  append(leader, lastIndex, term, 0);
  await eventually('the follower answers', () => assert(matchIndexes(leader).length > 0));
  assert.deepEqual(matchIndexes(leader), [lastIndex]);
  step(`${follower.name} is killed and started again, and still has entry ${lastIndex}.`);
});
