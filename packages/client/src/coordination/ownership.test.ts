import assert from 'node:assert/strict';
import { once } from 'node:events';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { grpcStatus } from '@quorate/grpc/client';
import { Sender } from '../calls/sender.ts';
import { systemClock } from '../clock.ts';
import { QuorateClient } from '../quorate-client.ts';
import { FakeCluster, type Fault, toPut } from '../testing/index.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { inTestNamespace } from '../testing/test-namespace.ts';

const noLeader: Fault = { kind: 'status', code: grpcStatus.unavailable, details: 'etcdserver: no leader' };

/** A client that makes one attempt for each call. */
function impatient(cluster: FakeCluster): QuorateClient {
  return inTestNamespace(
    new QuorateClient({
      endpoints: cluster.endpoints,
      retry: { retriesMax: 0, baseMs: 1, maxMs: 100 },
    }),
  );
}

/** Puts the key of another candidate into the queue of `job`. */
async function enter(client: QuorateClient, id: bigint, value: string): Promise<{ revision: number }> {
  await client.grantLease({ id, ttlSeconds: 3_600 });
  return client.put(`job/${id}`, value, { lease: id });
}

async function until(what: string, condition: () => boolean): Promise<void> {
  const endMs = performance.now() + 300_000;
  while (!condition()) {
    assert.ok(performance.now() < endMs, `waited in vain until ${what}`);
    await sleep(5);
  }
}

test('a wait for a lock continues after an outage', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = impatient(cluster);
  const member = cluster.member(0);
  // One fault for the request that enters the queue, and one for the request that reads it.
  member.faults.push(noLeader, noLeader, noLeader);
  await using lock = await client.lock('job');
  assert.ok(lock.fencingToken > 0);
  assert.deepEqual(member.faults, []);
  assert.deepEqual(
    member.calls.filter((call) => call === 'Txn' || call === 'Range'),
    ['Txn', 'Txn', 'Txn', 'Txn', 'Range'],
  );
});

test('a lock backs off while its requests have an unknown outcome', async () => {
  await using cluster = await FakeCluster.start(1);
  const delaysMs: number[] = [];
  const setTimer = (delayMs: number, callback: () => void) => {
    delaysMs.push(delayMs);
    return systemClock.setTimer(delayMs, callback);
  };
  await using client = inTestNamespace(
    new QuorateClient({
      endpoints: cluster.endpoints,
      timeoutMs: 600_000,
      retry: { retriesMax: 0, baseMs: 14, maxMs: 100 },
      clock: { ...systemClock, setTimer },
      random: () => 0,
    }),
  );
  const lost: Fault = { kind: 'status', code: grpcStatus.internal, details: 'lost', outcome: 'unknown' };
  cluster.member(0).faults.push(lost, lost, lost);
  await using lock = await client.lock('job', { ttlSeconds: 3_600 });
  assert.ok(lock.fencingToken > 0);
  const backoffsMs = [7, 14, 28];
  assert.deepEqual(
    delaysMs.filter((delayMs) => backoffsMs.includes(delayMs)),
    backoffsMs,
  );
});

test('observe continues after an outage', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = impatient(cluster);
  const member = cluster.member(0);
  await enter(client, 1n, 'first');
  const leaders = client.observe('job');
  const first = await leaders.next();
  assert.equal(first.done === true ? '' : first.value.entry.text(), 'first');
  const next = leaders.next();
  await until('the leader is watched', () => member.watches[0]?.requests.length === 1);
  await client.delete('job/1');
  const { revision } = await enter(client, 2n, 'second');
  member.faults.push(noLeader, noLeader);
  const gone = toPut(`job/1@${revision - 1}`);
  member.watches[0]?.respond(revision, { events: [{ ...gone, type: 1 }] });
  const second = await next;
  assert.equal(second.done === true ? '' : second.value.entry.text(), 'second');
  assert.deepEqual(member.faults, []);
  await leaders.return?.();
});

test('a lock rejects if the cluster cannot be reached at the beginning', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = impatient(cluster);
  await cluster.member(0).stop();
  await assert.rejects(client.lock('job'), { code: 'unavailable' });
});

test('a wait ends at its time limit during an outage', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = impatient(cluster);
  cluster.member(0).always = noLeader;
  await assert.rejects(client.lock('job', { waitMs: 50 }), {
    code: 'deadline-exceeded',
    message:
      /^no ownership within 50 ms: the cluster could not be reached in that time; the call waited for the cluster to /,
  });
  const controller = new AbortController();
  const waiting = client.campaign('job', 'value', { signal: controller.signal });
  controller.abort();
  await assert.rejects(waiting, { code: 'cancelled' });
});

test('if the lease ends during the wait, the client takes a new one, unless it was given', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = impatient(cluster);
  const member = cluster.member(0);
  const given = await client.grantLease({ ttlSeconds: 60 });
  member.always = noLeader;
  const refused = assert.rejects(client.lock('job', { lease: given }), { code: 'lease-lost' });
  await given.revoke();
  await refused;
  // The fake cluster renews no lease.
  const waiting = client.lock('job', { ttlSeconds: 1 });
  await until('another lease was asked for', () => cluster.api.leases >= 3);
  member.always = null;
  await using lock = await waiting;
  assert.ok(lock.fencingToken > 0);
  // The given lease remains, and the lost leases, which may still have a place in the queue.
  assert.equal(member.calls.filter((call) => call === 'LeaseRevoke').length, cluster.api.leases - 1);
});

test('a wait ends at its time limit if no member answers', async () => {
  await using cluster = await FakeCluster.start(1);
  // A call alone would wait longer than the test.
  const clock = new ManualClock();
  await using client = inTestNamespace(
    new QuorateClient({ endpoints: cluster.endpoints, timeoutMs: 600_000, clock }),
  );
  const member = cluster.member(0);
  const lease = await client.grantLease({ ttlSeconds: 60 });
  await enter(client, 9n, 'other');
  for (const options of [{ waitMs: 200 }, { waitMs: 200, lease }]) {
    const waiting = assert.rejects(client.lock('job', options), { code: 'deadline-exceeded' });
    const watches = member.watches.length;
    await until('it waits', () => member.watches.length > watches);
    member.always = { kind: 'hang' };
    clock.advance(200);
    await waiting;
    member.always = null;
  }
});

test('if the place in the queue is lost, the client takes a new one, unless the lease was given', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = impatient(cluster);
  const member = cluster.member(0);
  const given = await client.grantLease({ ttlSeconds: 60 });
  await enter(client, 9n, 'other');
  const losing = async <Result>(waiting: Promise<Result>): Promise<Result> => {
    await until('it waits', () => member.watches.at(-1)?.requests.length === 1);
    const { revision } = await client.deleteRange({ prefix: 'job/' });
    member.watches.at(-1)?.respond(revision, { canceled: true, compactRevision: revision });
    return waiting;
  };
  await assert.rejects(losing(client.lock('job', { lease: given })), { code: 'not-owner' });
  await client.put('job/9', 'other', { lease: 9n });
  const open = member.watches.length;
  const waiting = client.lock('job');
  await until('it watches', () => member.watches.length > open);
  await using lock = await losing(waiting);
  assert.ok(lock.fencingToken > 0);
  assert.equal(cluster.api.leases, 4);
});

test('a wait reads the queue again after a restore', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = impatient(cluster);
  const { watches } = cluster.member(0);
  await enter(client, 9n, 'other');
  const waiting = client.lock('job', { ttlSeconds: 3_600 });
  await until('it waits', () => watches[0]?.requests.length === 1);
  await client.delete('job/9');
  for (const watch of watches) {
    watch.clusterId = 0xc2n;
    watch.respond(1, { created: true });
  }
  await using lock = await waiting;
  assert.ok(lock.fencingToken > 0);
});

test('an invalid waitMs is refused', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = impatient(cluster);
  for (const waitMs of [-1, 0.5, 2_147_483_648, Number.POSITIVE_INFINITY]) {
    await assert.rejects(client.lock('job', { waitMs }), {
      code: 'invalid-argument',
      message: /^waitMs must/,
    });
    await assert.rejects(client.get('a', { timeoutMs: waitMs }), { code: 'invalid-argument' });
  }
  assert.equal(cluster.api.leases, 0);
});

test("the guard of an owner's key outlasts a full queue of its client", async () => {
  await using cluster = await FakeCluster.start(1);
  await using other = inTestNamespace(
    new QuorateClient({ endpoints: cluster.endpoints, timeoutMs: 300_000 }),
  );
  await using client = inTestNamespace(
    new QuorateClient({
      endpoints: cluster.endpoints,
      timeoutMs: 300_000,
      callsMax: 1,
      queuedCallsMax: 0,
    }),
  );
  const lock = await client.lock('job', { ttlSeconds: 3_600 });
  await other.delete(lock.key);
  const bulk = client.count({ prefix: 'items/' });
  await once(lock.lost, 'abort');
  assert.equal(lock.lost.reason.code, 'not-owner');
  await bulk;
});

test("the guard of an owner's key begins its read after the step in which the program has read `lost`", async (context) => {
  await using cluster = await FakeCluster.start(1);
  await using client = inTestNamespace(
    new QuorateClient({ endpoints: cluster.endpoints, timeoutMs: 300_000 }),
  );
  await using lock = await client.lock('job', { ttlSeconds: 3_600 });
  const { mock } = context.mock.method(Sender.prototype, 'transmit');
  const reads = () =>
    mock.calls.filter((call) => call.this.settings.endpoints[0].address === cluster.endpoints[0]).length;
  assert.equal(lock.lost.aborted, false);
  // The step goes on through promises, which let no request leave.
  for (let turn = 0; turn < 100; turn += 1) await Promise.resolve();
  assert.equal(reads(), 0);
  await until('the guard reads', () => reads() > 0);
});

test('a release does not wait for a guard that has not begun', async () => {
  await using cluster = await FakeCluster.start(1);
  let isStill = false;
  const clock = { ...systemClock, defer: (callback) => void (isStill || setImmediate(() => callback())) };
  await using client = inTestNamespace(
    new QuorateClient({ endpoints: cluster.endpoints, timeoutMs: 300_000, clock }),
  );
  const lock = await client.lock('job', { ttlSeconds: 3_600 });
  isStill = true;
  assert.equal(lock.lost.aborted, false);
  isStill = false;
  await lock.release();
  assert.equal(await client.get(lock.key), null);
});
