import assert from 'node:assert/strict';
import test from 'node:test';
import { systemClock } from '../../clock.ts';
import type { QuorateClient } from '../../quorate-client.ts';
import type { FakeCluster } from '../../testing/fake-cluster.ts';
import { type FakeWatch, toPut } from '../../testing/fake-watch.ts';
import { startClient } from '../../testing/start-client.ts';
import { testPrefix } from '../../testing/test-namespace.ts';
import type { Watch } from './watch.ts';

/** Records the events of a watch until it ends. */
class Reader {
  readonly told: string[] = [];
  readonly end: Promise<unknown>;

  constructor(watch: Watch) {
    this.end = this.#read(watch).then(
      () => 'done',
      (error: unknown) => error,
    );
  }

  async #read(watch: Watch): Promise<void> {
    for await (const { revision, events } of watch.batches()) {
      this.told.push(`${revision}: ${events.map((event) => event.keyText()).join(' ')}`);
    }
  }
}

async function until(what: string, condition: () => boolean): Promise<void> {
  const endMs = performance.now() + 300_000;
  while (!condition()) {
    assert.ok(performance.now() < endMs, what);
    await new Promise(setImmediate);
  }
}

/** Waits for stream number `count` at the cluster, and returns it with its request. */
async function opened(cluster: FakeCluster, count: number): Promise<FakeWatch> {
  const streams = (): FakeWatch[] => cluster.members.flatMap((member) => member.watches);
  await until(
    `stream ${count} was opened`,
    () => streams().filter(({ requests }) => requests.length > 0).length >= count,
  );
  const open = streams().filter(({ isGone, requests }) => !isGone && requests.length > 0);
  const stream = open.at(-1);
  assert.ok(stream !== undefined, 'a stream is open');
  return stream;
}

test('the request has all options, and events are delivered one by one', async (context) => {
  const { client, cluster } = await startClient(context);
  const watch = client.watch(
    { prefix: 'a' },
    { startRevision: 4, previous: true, only: 'puts', progress: true },
  );
  const events: string[] = [];
  const reading = (async () => {
    for await (const event of watch) {
      events.push(`${event.type} ${event.keyText()}=${event.text()} @${event.revision} ${event.isCreation}`);
      if (events.length === 3) break;
    }
  })();
  const stream = await opened(cluster, 1);
  const { key, rangeEnd, startRevision, prevKv, filters, progressNotify, fragment } = stream.created;
  assert.deepEqual(
    {
      key: key.toString(),
      rangeEnd: rangeEnd.toString(),
      startRevision,
      prevKv,
      filters,
      progressNotify,
      fragment,
    },
    {
      key: `${testPrefix}a`,
      rangeEnd: `${testPrefix}b`,
      startRevision: 4,
      prevKv: true,
      filters: [1],
      progressNotify: true,
      fragment: true,
    },
  );
  assert.equal(stream.hasLeader, 'true');
  stream.respond(9, { created: true });
  stream.tell('a1@4', 'a2@4', 'a3@5');
  await reading;
  assert.deepEqual(events, ['put a1=a1-4 @4 true', 'put a2=a2-4 @4 true', 'put a3=a3-5 @5 true']);
  await until('leaving the loop ends the stream', () => stream.isGone);
});

test('a batch has all events of a revision, even if the server sends them in fragments', async (context) => {
  const { client, cluster } = await startClient(context);
  const reader = new Reader(client.watch('a', { progress: true }));
  const stream = await opened(cluster, 1);
  stream.respond(3, { created: true });
  stream.tell('a@4', 'a@5');
  stream.respond(6, { events: [toPut('a@6'), toPut('b@6')], fragment: true });
  stream.respond(6, { events: [toPut('c@6')], fragment: true });
  stream.respond(6, { events: [toPut('d@6')] });
  stream.respond(8);
  await until('all is told', () => reader.told.length === 4);
  assert.deepEqual(reader.told, ['4: a', '5: a', '6: a b c d', '8: ']);
});

test('after a failure, the watch continues at another endpoint after the last event', async (context) => {
  const { client, cluster, clock } = await startClient(context);
  const watch = client.watch('a', { progress: true });
  const reader = new Reader(watch);
  const first = await opened(cluster, 1);
  // The third member lags behind, and the cluster does not.
  await cluster.api.advanceTo(15);
  first.respond(10, { created: true });
  await until('it is created', () => watch.revision === 10);
  first.fail(14, 'etcdserver: server stopped');
  const second = await opened(cluster, 2);
  assert.equal(
    second.created.startRevision,
    11,
    'nothing between its creation and the failure may be missed',
  );
  second.respond(12, { created: true });
  second.tell('a@11', 'a@12');
  await until('two are told', () => reader.told.length === 2);
  for (const member of cluster.members) member.disconnect();
  const third = await opened(cluster, 3);
  assert.equal(third.created.startRevision, 13);
  third.respond(9, { created: true });
  third.tell('a@12', 'a@13');
  third.respond(15);
  await until('four are told', () => reader.told.length === 4);
  third.fail(14, 'etcdserver: no leader');
  const fourth = await opened(cluster, 4);
  assert.equal(fourth.created.startRevision, 16, 'progress counts');
  assert.deepEqual(reader.told, ['11: a', '12: a', '13: a', '15: ']);
  assert.ok(clock.delays.length <= 1, 'only after the lack of a leader there is a pause');
});

for (const [name, response, resumed] of [
  ['at the last bookmark', { watchId: -2n }, 15],
  ['at the last periodic progress', {}, 15],
  ["not at etcd's report about the stream, which may overtake events", { watchId: -1n }, 11],
] as const) {
  test(`a quiet watch resumes ${name}`, async (context) => {
    const { client, cluster } = await startClient(context);
    const reader = new Reader(client.watch('a'));
    const first = await opened(cluster, 1);
    assert.ok(first.created.progressNotify);
    first.respond(10, { created: true });
    first.respond(15, response);
    first.end();
    assert.equal((await opened(cluster, 2)).created.startRevision, resumed);
    assert.deepEqual(reader.told, []);
  });
}

for (const compactRevision of [16, 17]) {
  test(`after a bookmark at 15, a compaction at ${compactRevision} ends a watch only if it hides a revision`, async (context) => {
    const { client, cluster } = await startClient(context);
    const reader = new Reader(client.watch({ prefix: 'a' }));
    const first = await opened(cluster, 1);
    first.respond(10, { created: true });
    first.respond(15, { watchId: -2n });
    first.end();
    const second = await opened(cluster, 2);
    second.respond(20, { created: true });
    second.respond(0, { canceled: true, compactRevision });
    if (compactRevision === 17) {
      assert.equal(((await reader.end) as { code: string }).code, 'compacted');
      return;
    }
    await until('the watcher is created again', () => second.requests.length === 2);
    const request = second.requests[1]?.requestUnion;
    assert.equal(request?.$case === 'createRequest' && request.createRequest.startRevision, 16);
  });
}

test('events of incomplete fragments are delivered once, by the next stream', async (context) => {
  const { client, cluster } = await startClient(context);
  const reader = new Reader(client.watch('a', { startRevision: 4 }));
  const first = await opened(cluster, 1);
  first.respond(6, { created: true });
  first.tell('a@4');
  first.respond(5, { events: [toPut('a@5')], fragment: true });
  await until('one is told', () => reader.told.length === 1);
  first.fail(14, 'gone');
  const second = await opened(cluster, 2);
  assert.equal(second.created.startRevision, 5);
  second.respond(6, { created: true });
  second.tell('a@5', 'b@5');
  await until('the other is told', () => reader.told.length === 2);
  assert.deepEqual(reader.told, ['4: a', '5: a b']);
});

test('a compacted start fails with the oldest possible revision', async (context) => {
  const { client, cluster } = await startClient(context);
  const reader = new Reader(client.watch('a', { startRevision: 4 }));
  const stream = await opened(cluster, 1);
  stream.respond(20, { created: true });
  stream.respond(0, { canceled: true, compactRevision: 9 });
  const error = (await reader.end) as { code: string; compactedRevision: number };
  assert.deepEqual([error.code, error.compactedRevision], ['compacted', 9]);
});

test('a refused watch fails at once, with the reason', async (context) => {
  const { client, cluster } = await startClient(context);
  const denied = new Reader(client.watch('a'));
  (await opened(cluster, 1)).respond(1, {
    created: true,
    canceled: true,
    cancelReason: 'rpc error: code = PermissionDenied desc = etcdserver: permission denied',
  });
  assert.equal(((await denied.end) as { code: string }).code, 'permission-denied');
  const unknown = new Reader(client.watch('b'));
  (await opened(cluster, 2)).fail(12, 'unknown service');
  assert.equal(((await unknown.end) as { code: string }).code, 'unimplemented');
  assert.throws(() => client.watch({ from: 'b', to: 'a' }), { code: 'invalid-argument' });
  assert.throws(() => client.watch('a', { startRevision: -1 }), { code: 'invalid-argument' });
});

test('a watch waits for a member without a limit, unless patienceMs is set', async (context) => {
  const { client, cluster, clock } = await startClient(context);
  for (const member of cluster.members) await member.stop();
  const impatient = new Reader(client.watch('a', { patienceMs: 60_000 }));
  const error = (await impatient.end) as { code: string };
  assert.equal(error.code, 'unavailable');
  assert.ok(clock.nowMs() >= 60_000);
  const patient = new Reader(client.watch('a'));
  const pauses = clock.delays.length;
  await until('many pauses later', () => clock.delays.length > pauses + 50);
  await cluster.member(1).restart();
  (await opened(cluster, 1)).respond(3, { created: true });
  (await opened(cluster, 1)).tell('a@4');
  await until('it is told', () => patient.told.length === 1);
});

test('a watch ends with `cancelled`, without an error by close, and with `client-closed`', async (context) => {
  const { client, cluster } = await startClient(context);
  const controller = new AbortController();
  const aborted = new Reader(client.watch('a', { signal: controller.signal }));
  const first = await opened(cluster, 1);
  first.respond(3, { created: true });
  controller.abort('enough');
  const error = (await aborted.end) as { code: string; cause: unknown };
  assert.deepEqual([error.code, error.cause], ['cancelled', 'enough']);
  await until('the first stream is gone', () => first.isGone);

  const watch = client.watch('a');
  const closed = new Reader(watch);
  const second = await opened(cluster, 2);
  await watch.close();
  assert.equal(await closed.end, 'done');
  await until('the second stream is gone', () => second.isGone);

  const never = client.watch('a');
  await never.close();
  assert.equal(await new Reader(never).end, 'done');
  assert.equal(
    ((await new Reader(client.watch('a', { signal: controller.signal })).end) as { code: string }).code,
    'cancelled',
  );

  const last = new Reader(client.watch('a'));
  await opened(cluster, 3);
  await client.close();
  assert.equal(((await last.end) as { code: string }).code, 'client-closed');
});

test('requestProgress requests a progress report', async (context) => {
  const { client, cluster } = await startClient(context);
  const watch = client.watch('a');
  const reader = new Reader(watch);
  const stream = await opened(cluster, 1);
  stream.respond(3, { created: true });
  await until('it is created', () => watch.revision === 3);
  watch.requestProgress();
  await until('it is asked', () => stream.requests.length === 2);
  assert.equal(stream.requests[1]?.requestUnion?.$case, 'progressRequest');
  stream.respond(7, { watchId: -1n });
  await until('it is told', () => reader.told.length === 1);
  assert.deepEqual(reader.told, ['7: ']);
});

test('events that a progress report has overtaken are delivered, as etcd 3.4 needs', async (context) => {
  const { client, cluster } = await startClient(context);
  const watch = client.watch('a', { startRevision: 2, progress: true });
  const reader = new Reader(watch);
  const stream = await opened(cluster, 1);
  stream.respond(7, { created: true });
  stream.respond(7, {});
  stream.respond(7, { events: [toPut('a@1'), toPut('a@5')] });
  stream.respond(8, { events: [toPut('a@5'), toPut('a@8')] });
  await until('it is told', () => watch.revision === 8);
  assert.deepEqual(reader.told, ['7: ', '5: a', '8: a']);
});

test('one response can have very many events', async (context) => {
  const { client, cluster } = await startClient(context);
  const watch = client.watch({ prefix: '' });
  const reader = new Reader(watch);
  const stream = await opened(cluster, 1);
  stream.respond(1, { created: true });
  const event = toPut('a@2');
  stream.respond(2, { events: Array.from({ length: 200_000 }, () => event) });
  await until('it is told', () => reader.told.length > 0);
  assert.equal(reader.told[0]?.length, '2: '.length + 2 * 200_000 - 1);
  await watch.close();
  assert.equal(await reader.end, 'done');
});

/** The ids of the watchers that were requested on a stream, or cancelled. */
function idsOf(stream: FakeWatch, kind: 'createRequest' | 'cancelRequest'): bigint[] {
  return stream.requests.flatMap(({ requestUnion: union }) => {
    if (union?.$case !== kind) return [];
    return [union.$case === 'createRequest' ? union.createRequest.watchId : union.cancelRequest.watchId];
  });
}

async function codeOf(reader: Reader): Promise<string> {
  return ((await reader.end) as { code: string }).code;
}

test('watches share a stream, and the end of one leaves the others alone', async (context) => {
  const { client, cluster } = await startClient(context, { responseMaxBytes: 1_000 });
  const early = client.watch('e');
  const [a, full, large] = ['a', 'b', 'c'].map((key) => new Reader(client.watch(key)));
  const closed = new Reader(early);
  assert.ok(a && full && large);
  const stream = await opened(cluster, 1);
  stream.respond(1, { created: true });
  await until('all are requested', () => stream.requests.length === 4);
  await early.close();
  const cancelReason = 'etcdserver: too many requests';
  stream.respond(1, { watchId: -1n, created: true, canceled: true, cancelReason });
  stream.respond(1, { watchId: 3n, created: true });
  stream.respond(1, { watchId: 4n, created: true });
  stream.respond(2, { watchId: 3n, events: Array.from({ length: 100 }, () => toPut('c@2')) });
  stream.respond(3, { watchId: 4n, events: [toPut('e@3')] });
  stream.tell('a@4');
  assert.deepEqual([await codeOf(full), await codeOf(large)], ['too-many-watches', 'response-too-large']);
  await until('all is said', () => a.told.length === 1 && stream.requests.length === 6);
  assert.deepEqual([a.told, closed.told, idsOf(stream, 'cancelRequest')], [['4: a'], [], [4n, 3n]]);
});

test('a proxy that chooses the ids gets one request at a time', async (context) => {
  const { client, cluster } = await startClient(context);
  const readers = ['a', 'b', 'c'].map((key) => new Reader(client.watch(key)));
  const stream = await opened(cluster, 1);
  for (const [id, key] of ['a', 'b', 'c'].entries()) {
    await until('the next is requested', () => stream.requests.length === id + 1);
    stream.respond(1, { watchId: BigInt(id), created: true });
    stream.respond(2, { watchId: BigInt(id), events: [toPut(`${key}@2`)] });
  }
  await until('all are told', () => readers.every(({ told }) => told.length === 1));
  assert.deepEqual(
    readers.map(({ told }) => told),
    [['2: a'], ['2: b'], ['2: c']],
  );
});

test('a request that is too large for the member ends only its own watch', async (context) => {
  const { client, cluster } = await startClient(context);
  const small = new Reader(client.watch('a'));
  const large = new Reader(client.watch('b'.repeat(1_000)));
  const first = await opened(cluster, 1);
  first.respond(1, { created: true });
  await until('both are requested', () => first.requests.length === 2);
  first.fail(8, 'grpc: received message larger than max (1000 vs. 500)');
  assert.equal(await codeOf(large), 'request-too-large');
  (await opened(cluster, 2)).tell('a@2');
  await until('it is told', () => small.told.length === 1);
});

test('a new watch fails if no member takes another stream', async (context) => {
  const { client, cluster } = await startClient(context, { clock: systemClock });
  const reader = new Reader(client.watch('a'));
  const refusal = 'quorate: too many streams are open at this member, and this client has its share of them';
  const streams = (): FakeWatch[] => cluster.members.flatMap(({ watches }) => watches);
  for (const count of [1, 2, 3]) {
    await until('a stream is opened', () => streams().length === count);
    for (const stream of streams()) stream.fail(8, refusal);
  }
  assert.equal(await codeOf(reader), 'too-many-watches');
});

test('a slow consumer leaves the stream, and continues where its queue ends', async (context) => {
  const { client, cluster } = await startClient(context);
  const batches = client.watch('a').batches();
  const reading = batches.next();
  const quick = new Reader(client.watch('b'));
  const stream = await opened(cluster, 1);
  stream.respond(1, { created: true });
  await until('both are requested', () => stream.requests.length === 2);
  stream.respond(1, { watchId: 2n, created: true });
  for (let revision = 2; revision < 10; revision += 1) {
    const put = toPut(`a@${revision}`);
    assert.ok(put.kv !== undefined);
    stream.respond(revision, { events: [{ ...put, kv: { ...put.kv, value: Buffer.alloc(2 ** 20) } }] });
  }
  stream.respond(10, { watchId: 2n, events: [toPut('b@10')] });
  await until('the other is told', () => quick.told.length === 1 && stream.requests.length === 3);
  assert.deepEqual(idsOf(stream, 'cancelRequest'), [1n]);
  const revisions = [(await reading).value?.revision];
  while (revisions.length < 5) revisions.push((await batches.next()).value?.revision);
  await until('it returns', () => stream.requests.length === 4);
  const union = stream.requests[3]?.requestUnion;
  assert.equal(union?.$case === 'createRequest' && union.createRequest.startRevision, 7);
  stream.respond(10, { watchId: 3n, created: true });
  stream.respond(10, { watchId: 3n, events: [toPut('a@7')] });
  revisions.push((await batches.next()).value?.revision);
  assert.deepEqual(revisions, [2, 3, 4, 5, 6, 7]);
});

for (const [change, clusterId, revision] of [
  ['another id and a lower revision', 0xc2n, 5],
  ['another id and a higher revision', 0xc2n, 50],
  ['the same id and a lower revision', 0xc1n, 5],
] as const) {
  test(`a watch fails if its cluster comes back with ${change}`, async (context) => {
    const { client, cluster } = await startClient(context);
    const reader = new Reader(client.watch('a'));
    const first = await opened(cluster, 1);
    first.tell('a@10');
    await until('it is told', () => reader.told.length === 1);
    first.fail(14, 'gone');
    const second = await opened(cluster, 2);
    await cluster.api.advanceTo(revision);
    second.clusterId = clusterId;
    second.respond(revision, { created: true });
    assert.equal(await codeOf(reader), 'cluster-restored');
  });
}

test('a watch fails if the cluster was restored since the read that gave its revision', async (context) => {
  const { client, cluster } = await startClient(context);
  const { revision } = await client.put('a', '1');
  const reader = new Reader(client.watch('a', { startRevision: revision + 1 }));
  const stream = await opened(cluster, 1);
  stream.clusterId = 0xc2n;
  stream.tell('a@9');
  assert.deepEqual([await codeOf(reader), reader.told], ['cluster-restored', []]);
});

test('an observer reads the leader again after a restore', async (context) => {
  const { client, cluster } = await startClient(context);
  const { id: lease } = await client.grantLease({ id: 1n, ttlSeconds: 3_600 });
  await client.put('boss/1', 'Ada', { lease });
  const leaders = client.observe('boss');
  assert.equal((await leaders.next()).value?.entry.text(), 'Ada');
  const next = leaders.next();
  const stream = await opened(cluster, 1);
  await client.put('boss/1', 'Bob', { lease });
  stream.clusterId = 0xc2n;
  stream.respond(1, { created: true });
  assert.equal((await next).value?.entry.text(), 'Bob');
});

test('a watch starts without a loop, and is ready when a member has created it', async (context) => {
  const { client, cluster } = await startClient(context);
  const watch = client.values('a/').watch();
  const stream = await opened(cluster, 1);
  let isReady = false;
  const ready = watch.ready.then(() => (isReady = true));
  await client.get('other');
  assert.equal(isReady, false);
  stream.respond(3, { created: true });
  await ready;
  stream.respond(4, { events: [{ ...toPut('a/1@4'), type: 1 }] });
  await client.get('other');
  assert.deepEqual((await watch.next()).value, { type: 'delete', key: '1', revision: 4 });
});

test('a watch that was refused before its loop is tried again by the loop', async (context) => {
  const { client, cluster } = await startClient(context);
  const watch = client.watch('a');
  const first = await opened(cluster, 1);
  first.respond(1, { created: true, canceled: true, cancelReason: 'etcdserver: permission denied' });
  await until('the stream is gone', () => first.isGone);
  const reader = new Reader(watch);
  (await opened(cluster, 2)).tell('a@2');
  await until('it is told', () => reader.told.length === 1);
});

test('ready rejects if the watch is refused, closed or cancelled first', async (context) => {
  const { client, cluster } = await startClient(context);
  const refused = client.watch('a');
  const cancelReason = 'etcdserver: permission denied';
  (await opened(cluster, 1)).respond(1, { created: true, canceled: true, cancelReason });
  await assert.rejects(refused.ready, { code: 'permission-denied' });
  const controller = new AbortController();
  const [closed, cancelled, last] = [{}, { signal: controller.signal }, { startRevision: 5 }].map(
    (options) => {
      const watch = client.watch('a', options);
      return { watch, ready: watch.ready };
    },
  );
  assert.ok(closed && cancelled && last);
  await closed.watch.close();
  controller.abort();
  await assert.rejects(closed.ready, { code: 'cancelled' });
  await assert.rejects(cancelled.ready, { code: 'cancelled' });
  await client.close();
  await assert.rejects(last.ready, { code: 'client-closed' });
});

for (const [name, write] of Object.entries<(client: QuorateClient, lease: bigint) => Promise<unknown>>({
  put: (client) => client.put('a1', 'new'),
  set: (client) => client.set('a1', 'new'),
  transaction: (client) =>
    client.putMany([
      ['b', ''],
      ['a2', ''],
    ]),
  'deletion of a range': (client) => client.deleteRange({ from: '0' }),
  revocation: (client, lease) => client.revokeLease(lease),
})) {
  test(`a watch starts before a later ${name} of its client that has overtaken it`, async (context) => {
    const { client, cluster } = await startClient(context);
    const { id: lease } = await client.createLease({ ttlSeconds: 3_600 });
    const { revision } = await client.put('a1', 'old', { lease });
    client.watch({ prefix: 'a' });
    const stream = await opened(cluster, 1);
    await write(client, lease);
    stream.respond(revision + 1, { created: true });
    await until('it is requested again', () => stream.requests.length === 3);
    const union = stream.requests[2]?.requestUnion;
    assert.equal(union?.$case === 'createRequest' && union.createRequest.startRevision, revision + 1);
    assert.deepEqual(idsOf(stream, 'cancelRequest'), [1n]);
  });
}

test('only a write to a key of an unconfirmed watch reads the revision, and a refusal does not fail it', async (context) => {
  const { client, cluster } = await startClient(context);
  const member = cluster.member(0);
  await client.put('b', '');
  const watch = client.watch('a');
  const stream = await opened(cluster, 1);
  member.calls.length = 0;
  await client.put('b', '');
  member.faults.push({ kind: 'status', code: 7, details: 'etcdserver: permission denied' });
  await client.put('a', '');
  stream.respond(4, { created: true });
  await watch.ready;
  await client.put('a', '');
  assert.deepEqual(member.calls, ['Put', 'Range', 'Put', 'Put']);
});

test('the oldest of too many watches without a loop leaves the stream, and keeps its position', async (context) => {
  const { client, cluster } = await startClient(context);
  const [oldest] = Array.from({ length: 1_025 }, () => client.watch('a'));
  const stream = await opened(cluster, 1);
  for (let id = 1; id <= 1_025; id += 1) {
    await until('the next is requested', () => stream.requests.length >= id);
    stream.respond(7, { created: true, watchId: BigInt(id) });
  }
  await until('one is cancelled', () => stream.requests.length === 1_026);
  assert.deepEqual(idsOf(stream, 'cancelRequest'), [1n]);
  assert.ok(oldest !== undefined);
  void new Reader(oldest);
  await until('it returns', () => stream.requests.length === 1_027);
  const union = stream.requests.at(-1)?.requestUnion;
  assert.equal(union?.$case === 'createRequest' && union.createRequest.startRevision, 8);
});

test('a live value waits for a revision, also for one that changed another key', async (context) => {
  const { client, cluster } = await startClient(context, { clock: systemClock, timeoutMs: 300_000 });
  for (const member of cluster.members) member.tellsWatches = true;
  const live = await client.live('a');
  await live.waitForRevision((await client.put('a', '1')).revision);
  assert.equal(live.current?.text(), '1');
  const { revision } = await client.put('b', '');
  await live.waitForRevision(revision);
  await assert.rejects(live.waitForRevision(revision + 1, { timeoutMs: 1 }), { code: 'deadline-exceeded' });
  const waiting = assert.rejects(live.waitForRevision(revision + 1), { code: 'client-closed' });
  await live.close();
  await waiting;
});
