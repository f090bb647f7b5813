import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { test } from 'node:test';
import { compare, operation } from '@quorate/client';
import { eventually } from './harness/eventually.ts';
import { PartitionedCluster } from './harness/partitioned-cluster.ts';
import { step } from './harness/steps.ts';
import { TestCluster } from './harness/test-cluster.ts';

/** How often the leader is killed. */
const killings = 3;
const writers = 8;
/** They all call `increment` on one key. */
const callers = 1_000;

test('increments that are retried while leaders are killed take effect once', async () => {
  await using cluster = await TestCluster.start({});
  const { client } = cluster;
  const names = Array.from({ length: writers }, (_, number) => `counter/${number}`);
  for (const name of names) await client.put(name, '0');
  const options = { timeoutMs: 600_000 };
  let isOver = false;

  /** Counts without reading, so that an increment whose retry took effect again would fail the next one. */
  const count = async (name: string): Promise<number> => {
    for (let value = 0; ; value += 1) {
      if (isOver) return value;
      const { succeeded } = await client
        .transaction()
        .if(compare(name, 'value', '=', String(value)))
        .then(operation.put(name, String(value + 1)))
        .commit(options);
      assert(succeeded, `${name} is ${value} before it is incremented again`);
    }
  };
  const sums: number[] = [];
  const increment = async (): Promise<void> => {
    for (;;) {
      sums.push(await client.increment('shared', 1, options));
      if (isOver) return;
    }
  };
  const counting = names.map(count);
  const incrementing = Promise.all(Array.from({ length: callers }, increment));
  step(`${callers} callers increment one key, again and again.`);
  for (let killing = 0; killing < killings; killing += 1) {
    const leader = await cluster.leader();
    const before = await client.get('counter/0', options);
    await leader.kill();
    step(`The leader ${leader.name} is killed after ${sums.length} acknowledged increments.`);
    while ((await client.get('counter/0', options))?.text() === before?.text())
      await client.get('a', options);
    leader.start();
    step(`Writes go on, and ${leader.name} is started again.`);
  }
  isOver = true;
  for (const [number, value] of (await Promise.all(counting)).entries()) {
    const found = await client.get(`counter/${number}`, options);
    assert.deepEqual([found?.text(), found?.version], [String(value), value + 1]);
  }
  await incrementing;
  assert.equal((await client.get('shared', options))?.text(), String(sums.length));
  assert(
    sums.toSorted((a, b) => a - b).every((sum, index) => sum === index + 1),
    'each sum is given once',
  );
  step(`${sums.length} increments are acknowledged, the key is ${sums.length}, and no two got the same sum.`);
});

test('a write whose leader steps down is retried at the new leader, and takes effect once', async (context) => {
  // A leader without a majority steps down only after this time.
  await using network = await PartitionedCluster.start({ electionTimeoutMs: 4_000 });
  const { cluster } = network;
  const old = await cluster.leader();
  const others = cluster.endpoints.filter((endpoint) => endpoint !== old.endpoint);
  await using client = cluster.connect({ endpoints: [old.endpoint, ...others] });
  // The client opens its session, and learns who leads.
  await client.increment('other', 1);
  await cluster.catchUp();
  const { term } = await cluster.status(old);
  const followers = cluster.members.filter((member) => member !== old);

  // The client retries after an error, or sends a copy of an overdue request. Both name the member that it leaves.
  const abandoned = new Set<unknown>();
  const note = (message: unknown): void => {
    const { endpoint, from } = message as { endpoint?: string; from?: string };
    abandoned.add(endpoint ?? from);
  };
  for (const channel of ['quorate:retry', 'quorate:hedge']) {
    subscribe(channel, note);
    context.after(() => unsubscribe(channel, note));
  }

  const release = network.holdMessagesTo(old);
  step(`The followers' messages to ${old.name} are held back, so it cannot commit.`);
  const answer = client.increment('visitors', 1);
  answer.catch(() => undefined); // It is awaited below, unless the test has failed before.
  await eventually('the increment is in the log of a follower', async () => {
    const found = await Promise.all(followers.map((follower) => follower.hasInWriteAheadLog('visitors')));
    assert(found.includes(true));
  });
  const reconnect = network.cutOff(old);
  step(`The client increments a new key. The entry reaches a follower's log, and ${old.name} is cut off.`);

  assert.equal(await answer, 1);
  const next = await eventually('another member leads', async () => {
    const statuses = await Promise.all(followers.map((follower) => cluster.status(follower)));
    const index = statuses.findIndex((status) => status.isLeader && status.term > term);
    assert(index >= 0);
    return followers[index];
  });
  assert.equal(await cluster.readLocally(old, 'visitors'), null, 'the old leader cannot have answered');
  assert(abandoned.has(old.endpoint), 'the client has sent the increment to the old leader, and then again');
  step(`The client sends the increment again, and gets the sum 1. ${next?.name} now leads.`);
  await eventually('the old leader steps down', async () => {
    assert.equal((await cluster.status(old)).isLeader, false);
  });
  step(`${old.name} has stepped down.`);

  release();
  reconnect();
  step(`${old.name} is connected again.`);
  await cluster.leader();
  await cluster.catchUp();
  assert.match((await cluster.agreedContent({ prefix: 'visitors' })).join(), /^visitors=1 @\d+ v1$/);
  step('On all members the key is 1, and was written once.');
});
