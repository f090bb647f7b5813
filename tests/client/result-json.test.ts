import assert from 'node:assert/strict';
import test from 'node:test';
import { operation } from '@quorate/client';
import { withTestCluster } from 'quorate/testing';

const throughJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

test('results go through JSON.stringify, and stay equal to literals with bigints', async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    const puts = await Promise.all(['a', 'b', 'c', 'd'].map((key) => client.put(key, '1')));
    for (const put of puts) {
      assert.deepEqual(put, { revision: put.revision, previous: null, lease: 0n });
      assert.deepEqual(throughJson(put), { revision: put.revision, previous: null, lease: '0' });
    }
    await using lease = await client.grantLease({ ttlSeconds: 3_600 });
    assert.deepEqual(throughJson(await client.leases()), [String(lease.id)]);
    await using lock = await client.lock('lock');
    const [endpoint = ''] = client.endpoints;
    const watch = client.watch('a', { startRevision: 1 });
    const results = [
      lease,
      lock,
      await client.put('a', '2', { ttlSeconds: 3_600, previous: true }),
      await client.values('v/').put('a', 1),
      await client.transaction().then(operation.increment('n'), operation.get('a')).commit(),
      await client.createLease({ ttlSeconds: 3_600 }),
      await client.leaseStatus(lease.id, { keys: true }),
      await client.leader('lock'),
      await client.delete('b', { previous: true }),
      await watch.batches().next(),
      await client.members(),
      (await client.members())[0],
      await client.status(endpoint),
      await client.clusterVersion(),
      await client.revisionTimes(endpoint),
      await client.usage(),
      await Array.fromAsync(client.versions('a')),
      await client.revokeLease(1n).catch((error: unknown) => error),
    ];
    for (const result of results) assert.equal(typeof throughJson(result), 'object');
    await watch.close();
  });
});
