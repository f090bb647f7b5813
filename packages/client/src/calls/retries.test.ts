import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import test from 'node:test';
import { networkConnector } from './network-connector.ts';
import { QuorateClient } from '../quorate-client.ts';
import type { QuorateError } from '../quorate-error.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { InstantClock } from '../testing/instant-clock.ts';
import type { Fault } from '../testing/fake-member.ts';
import { SharedApi } from '../testing/shared-api.ts';
import { startClient } from '../testing/start-client.ts';
import { inTestNamespace } from '../testing/test-namespace.ts';

const overloaded: Fault = { kind: 'status', code: 8, details: 'etcdserver: too many requests' };
const noLeader: Fault = { kind: 'status', code: 14, details: 'etcdserver: no leader', outcome: 'none' };

test('a read is retried at the next endpoint when a connection breaks', async (context) => {
  const { client, cluster, clock } = await startClient(context);
  await client.put('a', '1');
  cluster.member(0).faults.push({ kind: 'disconnect', when: 'before' });
  assert.equal((await client.get('a'))?.text(), '1');
  assert.deepEqual(cluster.calls(), ['0:Put', '0:Range', '1:Range']);
  assert.deepEqual(clock.delays, [], 'at once');
});

test('a write is not retried when its connection breaks, because its outcome is unknown', async (context) => {
  const { client, cluster } = await startClient(context);
  for (const when of ['before', 'after'] as const) {
    for (const member of cluster.members) member.faults.push({ kind: 'disconnect', when });
    await assert.rejects(client.put(when, 'x'), {
      code: 'unknown-outcome',
      outcome: 'unknown',
      grpcCode: 14,
    });
    for (const member of cluster.members) member.faults.length = 0;
  }
  assert.deepEqual(
    cluster.calls().map((call) => call.slice(2)),
    ['Put', 'Put'],
  );
  assert.equal(await client.get('before'), null);
  assert.equal((await client.get('after'))?.text(), 'x');
});

test('a write whose answer was lost keeps its unknown outcome when a stopped member refuses the retry', async (context) => {
  await using cluster = await FakeCluster.start(1, new SharedApi({ hasSessions: true }));
  const options = { endpoints: cluster.endpoints, clock: new InstantClock(), hedging: false };
  const overNetwork = networkConnector(options);
  const { faults } = cluster.member(0);
  let hasFaults = false;
  const stopped = { cause: 'has stopped', hint: '', hasStopped: true } as const;
  const condition = () => ({
    member: 'member a',
    trouble: hasFaults && faults.length === 0 ? stopped : null,
  });
  const client = inTestNamespace(
    new QuorateClient({ ...options, connect: (...to) => Object.assign(overNetwork(...to), { condition }) }),
  );
  context.after(() => client.close());
  await client.put('a', '1');
  faults.push({ kind: 'disconnect', when: 'after' }, noLeader);
  hasFaults = true;
  await assert.rejects(client.put('a', '2'), { outcome: 'unknown' });
  assert.equal(faults.length, 0, 'the write was retried');
  assert.equal((await client.get('a'))?.text(), '2');
});

test('a cancelled call has the failure of its last finished attempt, and none if there was none', async (context) => {
  await using cluster = await FakeCluster.start(1);
  const options = { endpoints: cluster.endpoints, clock: new InstantClock(), hedging: false };
  const overNetwork = networkConnector(options);
  const { faults } = cluster.member(0);
  let [ending, attemptsLeft] = [new AbortController(), 0];
  const connect = (...to) => {
    const connection = overNetwork(...to);
    const unary = connection.unary.bind(connection);
    const abortingUnary = (attempt) => {
      const result = unary(attempt);
      if (attempt.signal === ending.signal && (attemptsLeft -= 1) === 0) ending.abort();
      return result;
    };
    return Object.assign(connection, { unary: abortingUnary });
  };
  const client = inTestNamespace(new QuorateClient({ ...options, connect }));
  context.after(() => client.close());
  const cancelAt = async (attempt: number) => {
    [ending, attemptsLeft] = [new AbortController(), attempt];
    const [{ reason }] = await Promise.allSettled([client.get('a', { signal: ending.signal })]);
    return [reason.code, reason.lastFailure?.code];
  };
  faults.push(overloaded, noLeader);
  assert.deepEqual(await cancelAt(3), ['cancelled', 'no-leader']);
  assert.deepEqual(await cancelAt(1), ['cancelled', undefined]);
});

test('a write is sent to the next endpoint when the first refuses connections', async (context) => {
  const { client, cluster, clock } = await startClient(context);
  await cluster.member(0).stop();
  const { revision } = await client.put('a', '1');
  assert.equal(revision, 2);
  assert.deepEqual(cluster.calls(), ['1:Put']);
  assert.deepEqual(clock.delays, []);
});

test('a write is sent to the next endpoint when connecting to the first does not complete', async (context) => {
  let accepted: Socket | undefined;
  const silent = createServer((socket) => {
    accepted = socket;
  });
  silent.listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const endpoint = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const { cluster } = await startClient(context);
  const client = inTestNamespace(
    new QuorateClient({
      endpoints: [endpoint, cluster.member(0).endpoint],
      connectTimeoutMs: 50,
      timeoutMs: 300_000,
      preferLeader: false,
      random: () => 0,
    }),
  );
  assert.equal((await client.put('a', '1')).revision, 2);
  await client.close();
  accepted?.destroy();
  silent.close();
  await once(silent, 'close');
});

test('when no endpoint answers, the pauses between rounds grow, and the error names all endpoints', async (context) => {
  const { client, cluster, clock } = await startClient(context, { retry: { retriesMax: 3, baseMs: 100 } });
  for (const member of cluster.members) await member.stop();
  const error = await client.put('a', '1').then(
    () => assert.fail('it must fail'),
    (reason: unknown) => reason as QuorateError,
  );
  assert.equal(error.code, 'unavailable');
  assert.equal(error.outcome, 'none');
  for (const endpoint of cluster.endpoints) {
    assert.match(error.message, new RegExp(`${endpoint} is not available: connection refused`));
  }
  assert.deepEqual(clock.delays, [50, 100, 200]);
});

test('a call to one given endpoint connects at once, even after a recent failure', async (context) => {
  const { client, cluster } = await startClient(context);
  const member = cluster.member(1);
  for (let life = 0; life < 3; life += 1) {
    await member.stop();
    await assert.rejects(client.status(member.endpoint), { code: 'unavailable' });
    await member.restart();
    assert.equal((await client.status(member.endpoint)).memberId, member.id);
  }
});

test('the error for an unknown host names it', async () => {
  const client = inTestNamespace(
    new QuorateClient({ endpoints: 'no-such-host.invalid:2379', retry: { retriesMax: 0 } }),
  );
  await assert.rejects(client.put('a', '1'), {
    code: 'unavailable',
    outcome: 'none',
    message: /no-such-host.invalid:2379 is not available: its host name cannot be resolved/,
  });
  await client.close();
});

test('a write that the server did not propose is retried after a pause', async (context) => {
  const { client, cluster, clock } = await startClient(context);
  cluster.member(0).faults.push(noLeader);
  assert.equal((await client.put('a', '1')).revision, 2);
  assert.deepEqual(cluster.calls(), ['0:Put', '1:Put']);
  assert.deepEqual(clock.delays, [25]);
});

test('a write that fails with an unknown outcome is not retried', async (context) => {
  const { client, cluster } = await startClient(context);
  cluster.member(0).faults.push({ kind: 'status', code: 14, details: 'etcdserver: no leader' });
  await assert.rejects(client.put('a', '1'), { code: 'unknown-outcome' });
  cluster.member(1).always = { ...noLeader, outcome: 'unknown' };
  await assert.rejects(client.put('a', '1'), { code: 'unknown-outcome' });
  assert.deepEqual(cluster.calls(), ['0:Put', '1:Put']);
});

test('a learner does not hide that the voters are down', async (context) => {
  const { client, cluster } = await startClient(context, { retry: { retriesMax: 1 } });
  const learner: Fault = { kind: 'status', code: 9, details: 'etcdserver: rpc not supported for learner' };
  for (const member of cluster.members) member.always = learner;
  await assert.rejects(client.get('a'), { code: 'learner', isOutage: false });
  await cluster.member(0).stop();
  await assert.rejects(client.get('a'), { code: 'unavailable', isOutage: true });
});

test('calls to an overloaded cluster are retried, and finally reject with `overloaded`', async (context) => {
  const { client, cluster, clock } = await startClient(context, { retry: { retriesMax: 2 } });
  cluster.member(0).faults.push(overloaded, overloaded);
  assert.equal((await client.put('a', '1')).revision, 2);
  assert.deepEqual(clock.delays, [25, 50]);
  for (const member of cluster.members) member.always = overloaded;
  await assert.rejects(client.put('a', '1'), { code: 'overloaded', outcome: 'none' });
});

test('without a leader, the error is `no-leader`, even after a timeout', async (context) => {
  const { client, cluster } = await startClient(context, { retry: { retriesMax: 1 } });
  for (const member of cluster.members) member.always = noLeader;
  await assert.rejects(client.get('a'), { code: 'no-leader', grpcCode: 14 });
  for (const member of cluster.members) {
    member.always = null;
    member.faults.push(noLeader, { kind: 'hang' });
  }
  await assert.rejects(client.get('a', { timeoutMs: 3_000 }), { code: 'no-leader' });
});

test('a read leaves an endpoint that does not answer in time to ask another', async (context) => {
  const { client, cluster } = await startClient(context);
  await client.put('a', '1');
  cluster.member(0).always = { kind: 'hang' };
  assert.equal((await client.get('a', { timeoutMs: 6_000 }))?.text(), '1');
  assert.deepEqual(cluster.calls(), ['0:Put', '0:Range', '1:Range']);
});

test('at its deadline, a write has an unknown outcome and a read has none', async (context) => {
  const { client, cluster } = await startClient(context);
  await client.get('connect'); // What was never sent has no unknown outcome, and connecting takes its time.
  for (const member of cluster.members) member.always = { kind: 'hang' };
  await assert.rejects(client.get('a', { timeoutMs: 500 }), { code: 'deadline-exceeded', outcome: 'none' });
  await assert.rejects(client.put('a', '1', { timeoutMs: 500 }), {
    code: 'unknown-outcome',
    outcome: 'unknown',
  });
});

test('an aborted signal ends a call, and the outcome of a sent write is unknown', async (context) => {
  const { client, cluster } = await startClient(context);
  const reason = new Error('enough');
  await assert.rejects(client.put('a', '1', { signal: AbortSignal.abort(reason) }), {
    code: 'cancelled',
    outcome: 'none',
    cause: reason,
  });
  for (const member of cluster.members) member.always = { kind: 'hang' };
  for (const [kind, outcome] of [
    ['read', 'none'],
    ['write', 'unknown'],
  ] as const) {
    const abort = new AbortController();
    const { signal } = abort;
    const call = kind === 'read' ? client.get('a', { signal }) : client.put('a', '1', { signal });
    const seen = cluster.calls().length;
    while (cluster.calls().length === seen) await new Promise(setImmediate);
    abort.abort(reason);
    await assert.rejects(call, { code: 'cancelled', outcome, cause: reason });
  }
});

test('a malformed answer is an error, and a write may have taken effect', async (context) => {
  const { client, cluster } = await startClient(context);
  cluster.member(0).faults.push({ kind: 'malformed' }, { kind: 'malformed' });
  await assert.rejects(client.get('a'), { code: 'server-error', outcome: 'none' });
  await assert.rejects(client.put('a', '1'), { code: 'server-error', outcome: 'unknown' });
});

test('writes and linearizable reads go to the leader', async (context) => {
  const { client, cluster } = await startClient(context, { preferLeader: true });
  cluster.elect(2, 5);
  await client.get('find the leader');
  while (!cluster.calls().includes('2:Status')) await new Promise(setImmediate);
  await new Promise(setImmediate);
  await client.put('reach the leader', '1');
  for (const member of cluster.members) member.calls.length = 0;
  await client.put('a', '1');
  await client.get('a');
  assert.deepEqual(cluster.calls(), ['2:Put', '2:Range']);
});

test('serializable reads use the members in turn', async (context) => {
  const { client, cluster } = await startClient(context);
  for (let index = 0; index < 6; index += 1) await client.get('a', { serializable: true });
  assert.deepEqual(cluster.calls().sort(), [
    '0:Range',
    '0:Range',
    '1:Range',
    '1:Range',
    '2:Range',
    '2:Range',
  ]);
});

test('serializable pages come from the leader if the next member lags behind', async (context) => {
  const { client, cluster } = await startClient(context);
  await client.putMany([
    ['a', '1'],
    ['b', '1'],
  ]);
  const behind: Fault = {
    kind: 'status',
    code: 11,
    details: 'etcdserver: mvcc: required revision is a future revision',
  };
  const pages = client.range({ prefix: '' }, { pageSize: 1, serializable: true });
  assert.equal((await pages.next()).value?.keyText(), 'a');
  for (const member of cluster.members.slice(1)) member.faults.push(behind);
  assert.equal((await pages.next()).value?.keyText(), 'b');
});
