import assert from 'node:assert/strict';
import test from 'node:test';
import { operation } from '@quorate/client';
import { openTestCluster } from 'quorate/testing';

const none = null as never;

test('null is no filter of a watch, and no order of a page', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await using watch = client.watch('k', { only: none });
  await client.put('k', 'v');
  await client.delete('k');
  assert.equal((await watch[Symbol.asyncIterator]().next()).value.type, 'put');
  assert.equal((await client.rangePage({ prefix: '' }, { sort: none })).count, 0);
});

test('null is no time to live, no lease and no bound', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  assert.equal(await client.increment('n', -2, { ttlSeconds: none, min: none, max: none }), -2);
  await client.put('a', '', { ttlSeconds: none });
  await client
    .transaction()
    .then(operation.put('b', '', { ttlSeconds: none }))
    .commit();
  assert.deepEqual(await client.leases(), []);
  const { lease } = await client.put('c', '', { ttlSeconds: 3_600, lease: none });
  assert.deepEqual(await client.leases(), [lease]);
  assert.equal(await client.lock('l', () => 'done', { ttlSeconds: none, waitMs: none }), 'done');
});

test('null is no signal, also for calls that wait for each other', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const options = { signal: none };
  const numbers = client.values('n/');
  await using watch = client.watch('k', options);
  await Promise.all([
    ...['1', '2'].flatMap((value) => [
      client.put('k', value, options),
      client.set('s', value, options),
      client.increment('i', 1, options),
      numbers.put('b', value, options),
      numbers.update('a', (old = 0) => old + 1, options),
      client.transact(async (tx) => tx.put('t', `${(await tx.get('t'))?.text() ?? ''}x`), options),
      client.lock('l', () => value, options),
    ]),
    client.putMany([['m', 'v']], options),
    client.quotas.set('n/', { maxKeys: 9 }, options),
    client.usage('', options),
    client.defragment(undefined, options),
    Array.fromAsync(client.snapshot(options)),
  ]);
  assert.equal((await watch[Symbol.asyncIterator]().next()).value.type, 'put');
  assert.deepEqual([(await client.get('t', options)).text(), await numbers.get('a', options)], ['xx', 2]);
  assert.equal((await Array.fromAsync(client.range({ prefix: 'n/' }, options))).length, 2);
  assert.equal((await Array.fromAsync(client.versions('k', options))).length, 2);
  await using live = await client.liveMap('n/', options);
  assert.equal(live.current.size, 2);
  await using _registration = await client.register('r', 'v', options);
  await using _leadership = await client.campaign('e', 'v', options);
  await using _job = await client.schedule('job', '0 0 1 1 *', () => undefined, options);
  assert.notEqual(await client.jobs.trigger('job', options), null);
  for await (const leader of client.observe('e', options)) {
    assert.notEqual(leader, null);
    break;
  }
  const led = Promise.withResolvers<void>();
  await using _candidacy = await client.lead('f', () => led.resolve(), options);
  await led.promise;
});
