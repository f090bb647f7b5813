import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { warningsOf } from '@quorate/client/testing';
import { TestFrontend } from '@quorate/server/testing/frontend';
import { eventually } from './harness/eventually.ts';
import { requestTimeoutMs } from './harness/test-cluster.ts';

/** Two members with equal cluster and member ids behind one address, and a client of that address. */
async function twoTimelines(context: TestContext, restoredFrom: readonly bigint[] | null = null) {
  const [first, second] = [await TestFrontend.open(), await TestFrontend.open()];
  Object.assign(first.member, { historyId: 0xan, restoredFrom });
  Object.assign(second.member, { historyId: 0xbn, restoredFrom });
  let target = first;
  const sockets: Socket[] = [];
  const balancer = createServer((socket) => {
    const onward = connect(Number(new URL(target.url).port), '127.0.0.1');
    // Resets are what `turnTo` is for.
    for (const each of [socket, onward]) sockets.push(each.on('error', () => socket.destroy()));
    socket.pipe(onward).pipe(socket);
  }).listen(0, '127.0.0.1');
  await once(balancer, 'listening');
  const client = new QuorateClient({
    endpoints: `127.0.0.1:${(balancer.address() as AddressInfo).port}`,
    timeoutMs: requestTimeoutMs,
    connectTimeoutMs: requestTimeoutMs,
    retry: { retriesMax: 2 },
  });
  context.after(async () => {
    await client.close();
    for (const socket of sockets) socket.destroy();
    balancer.close();
    await Promise.all([first[Symbol.asyncDispose](), second[Symbol.asyncDispose]()]);
  });
  const turnTo = async (next: TestFrontend): Promise<void> => {
    target = next;
    for (const socket of sockets.splice(0)) socket.destroy();
    // So no write is on a connection that is just ending, which would leave its outcome unknown.
    await eventually('the client has connected again', async () => {
      assert.equal((await client.status(client.endpoints[0] ?? '')).historyId, next.member.historyId);
    });
  };
  return { first, second, client, turnTo };
}

for (const [kind, historyId, code] of [
  ['a second bootstrap', 0xbn, 'wrong-cluster'],
  ['a member without a history id', undefined, 'unavailable'],
] as const) {
  test(`${kind} takes no call, and the client goes on when its history is back`, async (context) => {
    const { first, second, client, turnTo } = await twoTimelines(context);
    second.member.historyId = historyId;
    const { revision } = await client.put('a', '1');
    const lease = await client.grantLease({ ttlSeconds: 3_600 });
    const events = client.watch('a', { startRevision: revision })[Symbol.asyncIterator]();
    await events.next();
    await turnTo(second);
    const refused = { code, outcome: 'none' };
    await assert.rejects(client.get('a'), refused);
    await assert.rejects(client.rangePage({ prefix: '' }), refused);
    await assert.rejects(client.grantLease({ ttlSeconds: 3_600 }), refused);
    await Promise.all(['a', 'b', 'c'].map((key) => assert.rejects(client.put(key, '2'), refused)));
    assert.deepEqual(second.member.proposals, []);
    await turnTo(first);
    const later = await client.put('a', '3');
    assert.equal((await events.next()).value?.entry.modRevision, later.revision);
    assert.equal(lease.lost.aborted, false);
  });
}

test('a client follows a second restore, ends what it had in the first, and never returns', async (context) => {
  const { first, second, client, turnTo } = await twoTimelines(context, [0xc0n]);
  // Revisions alone would not show the change.
  await using other = new QuorateClient({ endpoints: second.url, timeoutMs: requestTimeoutMs });
  for (const value of ['x', 'y', 'z']) await other.put('a', value);
  const { revision } = await client.put('a', '1');
  const events = client.watch('a', { startRevision: revision })[Symbol.asyncIterator]();
  await events.next();
  const ended = assert.rejects(events.next(), { code: 'cluster-restored' });
  const warnings = await warningsOf(async () => {
    await turnTo(second);
    await ended;
  });
  assert.match(
    warnings.join(),
    /^cluster c1 with history a was restored .* c1 with history b at [^,]*, [^,]*$/,
  );
  assert.equal((await client.get('a'))?.text(), 'z');
  await client.put('a', '2');
  await turnTo(first);
  await assert.rejects(client.put('a', '3'), { code: 'wrong-cluster', outcome: 'none' });
});

const firstAnswers: Readonly<Record<string, (client: QuorateClient) => Promise<unknown>>> = {
  'a get': (client) => client.get('a'),
  'a range': (client) => client.rangePage({ prefix: '' }),
  'a batch of puts': (client) => Promise.all([client.put('b', '1'), client.put('c', '1')]),
};

for (const [kind, call] of Object.entries(firstAnswers)) {
  test(`a client learns the history id of an upgraded cluster from ${kind}`, async (context) => {
    const { first, second, client, turnTo } = await twoTimelines(context);
    first.member.historyId = undefined;
    await client.put('a', '1');
    first.member.historyId = 0xan;
    await call(client);
    await turnTo(second);
    await assert.rejects(client.put('a', '2'), { code: 'wrong-cluster', outcome: 'none' });
  });
}

test('a watch outlasts the upgrade of its cluster, and learns the history id from an event', async (context) => {
  const { first, second, client, turnTo } = await twoTimelines(context);
  first.member.historyId = undefined;
  await using other = new QuorateClient({ endpoints: first.url, timeoutMs: requestTimeoutMs });
  const events = client.watch('a', { startRevision: 1 })[Symbol.asyncIterator]();
  for (const historyId of [undefined, 0xan]) {
    first.member.historyId = historyId;
    await other.put('a', '1');
    await events.next();
  }
  await turnTo(second);
  await assert.rejects(client.get('a'), { code: 'wrong-cluster' });
  await turnTo(first);
  await other.put('a', '2');
  assert.equal((await events.next()).value?.entry.text(), '2');
});
