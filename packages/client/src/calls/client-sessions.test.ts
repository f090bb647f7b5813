import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { kvService } from '@quorate/protocol';
import { type Clock, systemClock } from '../clock.ts';
import { toPutRequest } from '../keys/operation.ts';
import { toRangeRequest } from '../keys/read-options.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import type { Fault } from '../testing/fake-member.ts';
import { SharedApi } from '../testing/shared-api.ts';
import { startClient } from '../testing/start-client.ts';
import { Caller } from './caller.ts';
import { toSettings } from '../client-options.ts';
import { ClientSession } from '../sessions/client-session.ts';

const answerLost: Fault = { kind: 'disconnect', when: 'after' };
const noLeader: Fault = { kind: 'status', code: 14, details: 'etcdserver: no leader', outcome: 'none' };

async function start(context: TestContext, clock?: Clock): ReturnType<typeof startClient> {
  const options = clock === undefined ? {} : { clock };
  return startClient(context, options, new SharedApi({ hasSessions: true }));
}

test('a write whose answer was lost is retried, and takes effect once', async (context) => {
  const { client, cluster } = await start(context);
  cluster.member(0).faults.push(answerLost);
  cluster.member(1).faults.push(answerLost);
  assert.equal((await client.put('a', '1')).revision, 2);
  assert.deepEqual(cluster.calls(), ['0:Open', '0:Put', '1:Put', '2:Put']);
  assert.equal((await client.put('a', '2')).revision, 3);
  assert.equal((await client.get('a'))?.version, 2);
});

test('every kind of write is retried', async (context) => {
  const { client, cluster } = await start(context);
  const loseAnswer = (): void => {
    for (const member of cluster.members.slice(0, 2)) member.faults.splice(0, Infinity, answerLost);
  };
  loseAnswer();
  await client.putMany([
    ['a', '1'],
    ['b', '1'],
  ]);
  loseAnswer();
  assert.equal((await client.delete('a')).deleted, 1);
  loseAnswer();
  await client.compact(2);
  assert.equal(cluster.api.store.revision, 3);
});

test('writes that start together share one session, and the first that cannot open it does not end the others', async (context) => {
  const { client, cluster } = await start(context, systemClock);
  for (const member of cluster.members) member.faultyMethods = new Set(['Open']);
  cluster.member(0).faults.push({ kind: 'hang' });
  const abort = new AbortController();
  const first = client.put('a', '1', { signal: abort.signal });
  const others = ['b', 'c', 'd'].map(async (key) => client.put(key, '1'));
  while (cluster.calls().length === 0) await new Promise(setImmediate);
  abort.abort();
  await assert.rejects(first, { code: 'cancelled', outcome: 'none' });
  await Promise.all(others);
  assert.equal(cluster.api.store.sessions.size, 1);
});

test('a session that has ended is replaced, and a write of which nothing is known is not retried in the new one', async (context) => {
  const { client, cluster } = await start(context);
  await client.put('a', '1');
  await cluster.api.expireSessions();
  assert.equal((await client.put('a', '2')).revision, 3);
  const { promise: until, resolve: answer } = Promise.withResolvers<void>();
  cluster.member(0).faults.push({ kind: 'wait', until });
  const unknown = assert.rejects(client.put('a', '3'), { code: 'unknown-outcome' });
  while (cluster.api.store.revision < 4) await new Promise(setImmediate);
  await cluster.api.expireSessions();
  cluster.member(0).disconnect();
  await unknown;
  answer();
  assert.equal((await client.get('a'))?.version, 3);
});

test('a refusal that comes before the cluster looks for the first answer does not hide that the write may have had an effect', async (context) => {
  const { client, cluster } = await start(context);
  cluster.member(0).faults.push(answerLost);
  cluster
    .member(1)
    .faults.push({ kind: 'status', code: 8, details: 'etcdserver: mvcc: database space exceeded' });
  await assert.rejects(client.put('a', '1'), { code: 'unknown-outcome', outcome: 'unknown' });
  assert.equal((await client.get('a'))?.text(), '1');
});

test('a write that cannot open a session in time has no effect', async (context) => {
  const { client, cluster } = await start(context);
  for (const member of cluster.members) {
    member.faultyMethods = new Set(['Open']);
    member.always = noLeader;
  }
  await assert.rejects(client.put('a', '1'), { code: 'no-leader', outcome: 'none' });
  assert.equal(cluster.api.store.revision, 1);
});

test('a client that is closed ends its session', async (context) => {
  const { client, cluster } = await start(context);
  await client.put('a', '1');
  assert.equal(cluster.api.store.sessions.size, 1);
  await client.close();
  assert.equal(cluster.api.store.sessions.size, 0);
});

test('the first incomplete write is the lowest one that has no answer', () => {
  const session = new ClientSession(7n);
  const [first, second, third] = [session.next(0.5), session.next(0.5), session.next(0.5)];
  second.release();
  assert.deepEqual({ ...third.stamp() }, { session: 7n, sequence: 3, firstIncomplete: 1, nonce: 2 ** 30 });
  first.release();
  assert.equal(third.stamp().firstIncomplete, 3);
  third.release();
  assert.equal(session.next(0).stamp().firstIncomplete, 4);
});

test('a session that the client leaves ends after its last write', () => {
  const ended: bigint[] = [];
  const session = new ClientSession(7n);
  const write = session.next(0);
  session.leave(() => ended.push(7n));
  assert.equal(ended.length, 0);
  write.release();
  assert.deepEqual(ended, [7n]);
  new ClientSession(8n).leave(() => ended.push(8n));
  assert.deepEqual(ended, [7n, 8n]);
});

test('a session whose first write gets no answer is left before the cluster must keep too many answers', async (context) => {
  const cluster = await FakeCluster.start(1, new SharedApi({ hasSessions: true }));
  const caller = new Caller(toSettings({ endpoints: cluster.endpoints, timeoutMs: 600_000 }));
  context.after(async () => {
    await caller.close();
    await cluster[Symbol.asyncDispose]();
  });
  await caller.write(kvService.methods.put, toPutRequest('a', '1', {}), {});
  const stuck = caller.sessions.next();
  let count = 1;
  for (let id = caller.sessions.next(); id !== null && count < 16_384; id = caller.sessions.next()) {
    id.release();
    count += 1;
  }
  assert.ok(count < 16_384, `${count} writes`);
  await caller.read(kvService.methods.range, toRangeRequest({ key: 'a' }, {}), {});
  assert.ok(!cluster.calls().includes('0:Close'));
  stuck?.release();
  await caller.close();
  assert.ok(cluster.calls().includes('0:Close'));
});

test('writes fail at once, and are not sent, while the cluster has no room for a session', async (context) => {
  const { client, cluster } = await start(context, systemClock);
  for (const member of cluster.members) {
    member.faultyMethods = new Set(['Open']);
    member.always = { kind: 'status', code: 8, details: 'quorate: too many sessions are open' };
  }
  const writes = ['a', 'b', 'c'].map(async (key) => client.put(key, '1'));
  const refusal = { code: 'too-many-sessions', outcome: 'none', isOutage: false };
  await Promise.all(writes.map(async (write) => assert.rejects(write, refusal)));
  assert.equal(cluster.calls().length, 1);
  for (const member of cluster.members) member.always = null;
  assert.equal((await client.put('a', '1')).revision, 2);
});
