import assert from 'node:assert/strict';
import test from 'node:test';
import { operation, type QuorateClient } from 'quorate';
import { openTestCluster } from 'quorate/testing';

const notFound = { code: 'lease-not-found' };

/** The lease of a key with a TTL of 20 seconds that is deleted. */
async function emptiedLease(client: QuorateClient): Promise<bigint> {
  const { lease } = await client.put('old', 'Ada', { ttlSeconds: 20 });
  await client.delete('old');
  return lease;
}

test('a key that is moved with its lease keeps its end, also if that takes a while and a compaction', async () => {
  await using cluster = await openTestCluster({ members: 3 });
  const { client, clock } = cluster;
  const [one, other] = [await emptiedLease(client), await emptiedLease(client)];
  await client.compact((await client.put('other', '')).revision);
  await clock.sleep(7_500);
  assert.deepEqual(await client.leases(), []);
  const expected = { id: one, ttlSeconds: 20, remainingSeconds: 12, keys: [], forKeys: true };
  assert.deepEqual(await client.leaseStatus(one, { keys: true }), expected);
  await assert.rejects(client.createLease({ id: one, ttlSeconds: 5 }), { code: 'lease-exists' });
  await client.put('new/1', 'Ada', { lease: one });
  await client
    .transaction()
    .then(operation.put('new/2', 'Ada', { lease: other }))
    .commit();
  assert.deepEqual([await client.ttl('new/1'), await client.ttl('new/2')], [12, 12]);
  await clock.sleep(11_500);
  assert.equal(await client.count({ prefix: 'new/' }), 2);
  await clock.sleep(1_500);
  assert.equal(await client.count({ prefix: 'new/' }), 0);
  await assert.rejects(client.put('new/1', '', { lease: one }), notFound);
});

test('a lease without its key can be renewed and revoked, and is gone after its end', async () => {
  await using cluster = await openTestCluster({ members: 3 });
  const { client, clock } = cluster;
  const [renewed, revoked, expired] = [
    await emptiedLease(client),
    await emptiedLease(client),
    await emptiedLease(client),
  ];
  await client.revokeLease(revoked);
  await assert.rejects(client.put('new', '', { lease: revoked }), notFound);
  await clock.sleep(15_000);
  assert.equal(await client.renewLease(renewed), 20);
  await clock.sleep(5_500);
  for (const lease of [revoked, expired]) {
    assert.deepEqual([await client.leaseStatus(lease), await client.renewLease(lease)], [null, 0]);
    await assert.rejects(client.put('new', '', { lease }), notFound);
    await assert.rejects(client.revokeLease(lease), notFound);
  }
  await client.put('new', '', { lease: renewed });
  assert.equal(await client.ttl('new'), 14);
});

test('expire leaves one lease, also as the first call of each client', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  await cluster.client.put('cart', 'Ada');
  for (const name of ['a', 'b', 'c']) assert(await cluster.startProcess(name).client.expire('cart', 3_600));
  const entry = await cluster.client.get('cart');
  assert.deepEqual([await cluster.client.leases(), entry?.text()], [[entry?.lease], 'Ada']);
});
