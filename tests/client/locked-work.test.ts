import assert from 'node:assert/strict';
import { once } from 'node:events';
import test from 'node:test';
import { compare, operation, QuorateError } from '@quorate/client';
import { openTestCluster } from 'quorate/testing';

test('functions under a lock run one at a time, and release it however they end', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const steps: string[] = [];
  const work = async ({ fencingToken }: { fencingToken: number }): Promise<number> => {
    steps.push('in');
    await cluster.clock.sleep(100);
    steps.push('out');
    return fencingToken;
  };
  const tokens = await Promise.all([client.lock('job', work), client.lock('job', work)]);
  assert.deepEqual([steps.join(), new Set(tokens).size], ['in,out,in,out', 2]);
  const fault = new Error('a fault of the work');
  await using lease = await client.grantLease({ ttlSeconds: 60 });
  await assert.rejects(
    client.lock('job', () => Promise.reject(fault), { lease }),
    fault,
  );
  assert.deepEqual([await client.leader('job'), await client.leases()], [null, [lease.id]]);
});

test('the signal of a lock is aborted when its key is deleted, and when its process is cut off', async () => {
  await using cluster = await openTestCluster({ members: 1, heartbeatIntervalMs: 1_000 });
  const owner = cluster.startProcess('owner');
  const faults = {
    'not-owner': () => void cluster.client.deleteRange({ prefix: 'job/' }),
    'lease-lost': () => cluster.partition(owner),
  };
  for (const [code, fault] of Object.entries(faults)) {
    let reason = '';
    const running = owner.client.lock('job', async ({ signal }) => {
      fault();
      await once(signal, 'abort');
      reason = signal.reason.code;
    });
    await assert.rejects(running, { code: 'not-owner', outcome: 'unknown' });
    assert.equal(reason, code);
  }
});

test('calls that share a lease own a name one after the other, also in two clients', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const other = cluster.startProcess('other').client;
  await using lease = await client.grantLease({ ttlSeconds: 60 });
  const first = await client.campaign('job', 'first', { lease });
  const tokens: number[] = [];
  const waiting = [client, other, client].map(async (each) =>
    each.lock('job', ({ fencingToken }) => tokens.push(fencingToken), { lease }),
  );
  await assert.rejects(other.campaign('job', 'second', { lease, waitMs: 100 }), {
    code: 'deadline-exceeded',
  });
  assert.deepEqual([tokens.length, (await client.leader('job'))?.fencingToken], [0, first.fencingToken]);
  await first.resign();
  assert.deepEqual(await Promise.all(waiting), [1, 2, 3]);
  assert.equal(new Set([first.fencingToken, ...tokens]).size, 4);
});

test('a function fails if its lock was lost, although its process has not heard of that', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const owner = cluster.startProcess('owner');
  const running = owner.client.lock('job', async () => {
    cluster.partition(owner);
    await cluster.client.deleteRange({ prefix: 'job/' });
    cluster.heal();
  });
  await assert.rejects(running, { code: 'not-owner', outcome: 'unknown' });
});

test('data below the name of a lock neither owns it nor hides its owner', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await client.put('orders/0', 'paid');
  await client.lock('orders/0');
  assert.equal(await client.leader('orders'), null);
  const first = await client.lock('orders', { waitMs: 1_000 });
  await client.put('orders/beef', 'open', { ttlSeconds: 60 });
  await assert.rejects(client.lock('orders', { waitMs: 100 }), { code: 'deadline-exceeded' });
  const next = client.lock('orders');
  await cluster.advance(100);
  assert.equal((await client.leader('orders'))?.fencingToken, first.fencingToken);
  await first.release();
  assert.ok((await next).fencingToken > first.fencingToken);
});

test('typed values skip the keys of locks, but not values that are named after their lease', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const carts = client.values('carts/');
  const { id } = await client.grantLease({ id: 0xbn, ttlSeconds: 60 });
  await carts.put('b', 1, { lease: id });
  const { revision } = await carts.put('c', 2);
  await client.lock('carts/a', async () => {
    assert.deepEqual(await Array.fromAsync(carts.list({ limit: 1 }), ({ key }) => key), ['b']);
    await using live = await carts.liveMap();
    assert.deepEqual([[...live.current.keys()], live.errors], [['b', 'c'], []]);
  });
  await carts.delete('b');
  await using watch = carts.watch({ startRevision: revision + 1 });
  assert.equal((await watch.next()).value.key, 'b');
});

test('an owner and waiters that give up during an outage leave the queue after it', async () => {
  await using cluster = await openTestCluster({ members: 1, heartbeatIntervalMs: 1_000 });
  const { client } = cluster;
  const ttlSeconds = 3_600;
  const lock = await client.lock('job', { lease: await client.grantLease({ ttlSeconds }) });
  const lease = await client.grantLease({ ttlSeconds });
  const waiting = [{ lease }, { ttlSeconds }].map(async (options) =>
    assert.rejects(client.lock('job', { ...options, waitMs: 1_000 }), { code: 'deadline-exceeded' }),
  );
  await cluster.advance(500);
  for (const member of cluster.members) cluster.kill(member);
  await Promise.all(waiting);
  await assert.rejects(lock.release({ timeoutMs: 100 }), { outcome: 'unknown' });
  for (const member of cluster.members) await cluster.restart(member);
  assert.ok((await client.lock('job', { lease, waitMs: 30_000 })).fencingToken > lock.fencingToken);
});

test('an owner that overwrites its key keeps the lock, and a broken registration is not taken for one', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await client.put((await client.lock('job')).key, 'progress');
  await assert.rejects(client.lock('job', { waitMs: 100 }), { code: 'deadline-exceeded' });
  const { id } = await client.grantLease({ id: 0xbn, ttlSeconds: 60 });
  await client.put('services/b', '{broken', { lease: id });
  await assert.rejects(Array.fromAsync(client.values('services/').list()), { code: 'invalid-value' });
  await assert.rejects(client.values('services/').live('b'), { code: 'invalid-value' });
});

test('a function that was stopped is confirmed if that is possible, and waits for no outage', async () => {
  await using cluster = await openTestCluster({ members: 1, heartbeatIntervalMs: 1_000 });
  const owner = cluster.startProcess('owner');
  const lease = await owner.client.grantLease({ ttlSeconds: 600 });
  const run = async (work: () => unknown) => {
    const stop = new AbortController();
    return owner.client.lock(
      'job',
      () => {
        stop.abort();
        return work();
      },
      { lease, signal: stop.signal },
    );
  };
  assert.equal(await run(() => 'done'), 'done');
  await assert.rejects(
    run(() => cluster.partition(owner)),
    { code: 'not-owner' },
  );
  assert.equal(lease.lost.aborted, false);
  cluster.heal();
});

test("a handle's signal is aborted when its key is deleted, before or after the signal is first read", async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const options = { ttlSeconds: 3_600 };
  for (const take of [() => client.lock('job', options), () => client.campaign('job', 'a', options)]) {
    for (const isReadFirst of [true, false]) {
      await using handle = await take();
      if (isReadFirst) assert.equal(handle.lost.aborted, false);
      await client.delete(handle.key);
      if (!handle.lost.aborted) await once(handle.lost, 'abort');
      assert.equal(handle.lost.reason.code, 'not-owner');
    }
  }
});

test('a handle watches its key only from the first read of its signal, until it is released', async (t) => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await using lease = await client.grantLease({ ttlSeconds: 3_600 });
  const watch = t.mock.method(client, 'watch');
  const unread = await client.lock('job', { lease });
  await cluster.clock.sleep(1_000);
  await unread.release();
  assert.deepEqual([unread.lost.aborted, watch.mock.callCount()], [true, 0]);

  const lock = await client.lock('job', { lease });
  assert.equal(lock.lost, lock.lost);
  await cluster.clock.sleep(1_000);
  await lock.release();
  assert.deepEqual([lock.lost.aborted, lease.lost.aborted, watch.mock.callCount()], [true, false, 1]);
});

test('a lease in place of its id, and an id in place of its lease, are refused', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await using lease = await client.grantLease({ ttlSeconds: 3_600 });
  for (const id of [lease, 'ab', '', 1.5]) {
    for (const call of [
      () => client.put('k', 'v', { lease: id }),
      () => client.putIfMissing('k', 'v', { lease: id }),
      () => client.putMany([['k', 'v']], { lease: id }),
      () => client.values('').put('k', 1, { lease: id }),
      () => client.transact((tx) => tx.put('k', 'v', { lease: id })),
      () => operation.put('k', 'v', { lease: id }),
      () =>
        client
          .transaction()
          .if(compare('k', 'lease', '=', id))
          .commit(),
      () => client.renewLease(id),
      () => client.revokeLease(id),
      () => client.leaseStatus(id),
    ])
      await assert.rejects(async () => call(), { code: 'invalid-argument', message: /such as lease\.id/ });
  }
  await assert.rejects(client.lock('job', { lease: lease.id }), { message: /result of grantLease/ });
  await client.put('k', 'v', { lease: String(lease.id) });
  assert.equal((await client.get('k')).lease, lease.id);
});

test('a lock is not lost because its member has no room for a watch, and a deletion is still noticed', async (t) => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  t.mock.method(client, 'watch', () => {
    throw new QuorateError('too-many-watches', 'the member has too many watchers');
  });
  await using lock = await client.lock('job', { ttlSeconds: 3_600 });
  const { lost } = lock;
  await cluster.clock.sleep(10_000);
  assert.equal(lost.aborted, false);
  await client.delete(lock.key);
  if (!lost.aborted) await once(lost, 'abort');
  assert.equal(lost.reason.code, 'not-owner');
});
