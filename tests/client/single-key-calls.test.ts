import assert from 'node:assert/strict';
import test from 'node:test';
import { openTestCluster } from 'quorate/testing';

test('a key is created once, and its TTL changes in the order of the calls without losing a write', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  assert.deepEqual(
    [await client.ttl('n'), await client.expire('n', 60), await client.leases()],
    [null, false, []],
  );
  const created = ['1', '7'].map(async (value) => client.putIfMissing('n', value, { ttlSeconds: 60 }));
  assert.deepEqual([await Promise.all(created), await client.ttl('n')], [[true, false], 59]);
  const other = cluster.startProcess('other').client;
  await Promise.all([client.expire('n', 9), client.expire('n', Infinity), other.increment('n')]);
  assert.deepEqual([(await client.get('n'))?.text(), await client.ttl('n')], ['2', Infinity]);
  for (const wrong of [0, -1, 1.5, Number.NaN, undefined])
    await assert.rejects(client.expire('n', wrong as number), { code: 'invalid-argument' });
  assert(await client.expire('n', 2));
  await cluster.clock.sleep(2_300);
  assert.equal(await client.get('n'), null);
});

test('a counter with a TTL of a second lasts a second', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const sums = [];
  for (const pauseMs of [0, 900, 300]) {
    await cluster.clock.sleep(pauseMs);
    sums.push(await cluster.client.increment('hits', 1, { ttlSeconds: 1 }));
  }
  assert.deepEqual(sums, [1, 2, 1]);
});

test('one of several gets a free lock, the others leave nothing, and an outage is an error', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await using lease = await client.grantLease({ ttlSeconds: 60 });
  for (const options of [{}, { lease }]) {
    const locks = await Promise.all([1, 2, 3].map(async () => client.tryLock('job', options)));
    const held = locks.filter((lock) => lock !== null);
    assert.deepEqual([held.length, await client.count({ prefix: 'job/' })], [1, 1]);
    assert.equal(await client.tryLock('job', options), null);
    await held[0].release();
    assert.deepEqual(await client.leases(), [lease.id]);
  }
  const far = cluster.startProcess('far');
  cluster.partition(far);
  await assert.rejects(far.client.tryLock('job', { timeoutMs: 500 }), { isOutage: true, outcome: 'none' });
});
