import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import test from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { grpcStatus } from '@quorate/grpc/client';
import { QuorateClient } from '../quorate-client.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { ScriptedVoters } from '../testing/scripted-voters.ts';
import { otherCluster, refusalOf } from '../transport/transport-failure.ts';

/** Lets the client do all that needs no time. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 4; turn += 1) await nextTurn();
}

/** A client that has its session and knows the voters. */
async function start(context: TestContext, isOffered = true, count: 3 | 5 = 3, historyId?: bigint) {
  const clock = new ManualClock();
  const voters = new ScriptedVoters(count);
  voters.isOffered = isOffered;
  const client = new QuorateClient({
    endpoints: voters.endpoints,
    connect: ({ address }, credentials) => {
      if (historyId !== undefined) Object.assign(credentials, { historyId });
      return voters.connect(address);
    },
    preferLeader: false,
    hedging: false,
    retry: { retriesMax: 0 },
    timeoutMs: 60_000,
    clock,
  });
  context.after(() => client.close());
  await client.set('first', '');
  await settle();
  voters.atLeader.length = 0;
  return { client, clock, voters };
}

test('the writes of one turn are one message for all voters, and have one timer', async (context) => {
  const { client, clock, voters } = await start(context);
  const release = voters.hold();
  const writes = Promise.all([client.set('a', '1'), client.remove('b'), client.set('c', '3')]);
  await settle();
  assert.equal(clock.pending, 1);
  release();
  await writes;
  assert.deepEqual(voters.recorded, ['a@2 b@3 c@4', 'a@2 b@3 c@4', 'a@2 b@3 c@4']);
  assert.deepEqual([voters.atLeader, clock.pending], [[], 0]);
});

test('only the writes that a voter refuses go to the leader, with their ids', async (context) => {
  const { client, voters } = await start(context);
  voters.refuses = (key, member) => key === 'b' && member === 3n;
  await Promise.all(['a', 'b', 'c'].map((key) => client.set(key, '')));
  assert.deepEqual(voters.atLeader, ['b@3']);
});

test('a round trip that is longer than the patience makes it longer', async (context) => {
  const { client, clock, voters } = await start(context);
  for (const key of ['a', 'b']) {
    const release = voters.hold();
    const write = client.set(key, '');
    await settle();
    clock.advance(300);
    release();
    await Promise.all([write, settle()]);
  }
  assert.deepEqual(voters.atLeader, ['a@2']);
});

for (const [count, timeoutMs, because] of [
  [5, 60_000, 'the others complete the writes'],
  [3, 300, 'the writes have less time than the patience'],
] as const) {
  test(`a silent voter gets no more messages, also if ${because}`, async (context) => {
    const { client, clock, voters } = await start(context, true, count);
    voters.silent.member = 3n;
    for (const key of ['a', 'b', 'c', 'd']) {
      const write = client.set(key, '', { timeoutMs });
      await settle();
      clock.advance(150);
      await write;
    }
    // The first patience is 200 ms.
    assert.equal(voters.silent.messages, 2);
  });
}

test('a write that is cancelled leaves its batch, and may take effect', async (context) => {
  const { client, voters } = await start(context);
  const release = voters.hold();
  const controller = new AbortController();
  const [cancelled, other] = [client.set('a', '', { signal: controller.signal }), client.set('b', '')];
  await settle();
  controller.abort();
  await assert.rejects(cancelled, { code: 'cancelled', outcome: 'unknown' });
  release();
  await other;
  assert.deepEqual(voters.atLeader, []);
});

for (const [message, expected] of [
  [`${otherCluster} 2, not to 1`, { code: 'wrong-cluster', outcome: 'none' }],
  ['the member is stopping', { code: 'unknown-outcome', outcome: 'unknown' }],
] as const) {
  test(`a write has the outcome ${expected.outcome} if the voters end their streams with "${message}"`, async (context) => {
    const { client, voters } = await start(context);
    voters.failure = refusalOf({ code: grpcStatus.unavailable, message, mayHaveEffect: false });
    await assert.rejects(client.set('a', ''), expected);
  });
}

test('a write that all refuse has an unknown outcome if any one voter may have it', async (context) => {
  for (const member of [0n, 1n, 2n, 3n]) {
    const { client, voters } = await start(context);
    voters.refuses = () => true;
    voters.unsureMember = member;
    const release = voters.hold();
    const written = client.set('a', '');
    await settle();
    voters.failure = refusalOf({ code: grpcStatus.permissionDenied, message: 'no', mayHaveEffect: false });
    release();
    await assert.rejects(written, { outcome: member === 0n ? 'none' : 'unknown' });
  }
});

test('writes wait for the one on their key that is with the voters, and go to the leader together', async (context) => {
  const { client, voters } = await start(context, true, 3, 1n);
  const release = voters.hold();
  const written = Promise.all([client.set('a', ''), client.set('a', ''), client.set('a', '')]);
  await settle();
  assert.equal(voters.atLeader.length, 0);
  release();
  await written;
  assert.deepEqual([voters.recorded.at(-1), ...voters.atLeader], ['a@2', 'a@3 a@4']);
});

test('a client notices within a second that the cluster has begun or ceased to offer the path', async (context) => {
  const { client, clock, voters } = await start(context, false);
  const writeTwice = async (): Promise<void> => {
    for (const key of ['a', 'b']) await Promise.all([client.set(key, ''), settle()]);
  };
  voters.isOffered = true;
  await writeTwice();
  clock.advance(1_000);
  await writeTwice();
  assert.deepEqual(voters.atLeader, ['a@2', 'b@3', 'a@4']);
  voters.isOffered = false;
  clock.advance(1_000);
  await writeTwice();
  assert.deepEqual([...new Set(voters.recorded)], ['b@5', 'a@6']);
  assert.equal(voters.descriptions, 3);
});
