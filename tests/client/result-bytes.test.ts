import assert from 'node:assert/strict';
import test from 'node:test';
import { operation } from '@quorate/client';
import { withTestCluster } from 'quorate/testing';

test('keys and values in results are Buffers, and changing them leaves the store alone', async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    await using lock = await client.lock('lock');
    const { id: lease } = await client.createLease({ ttlSeconds: 3_600 });
    await client.put('mode', 'blue', { lease });
    const watch = client.watch('mode', { previous: true });
    const { previous } = await client.put('mode', 'blue', { lease, previous: true });
    const event = (await watch.batches().next()).value?.events[0];
    await using live = await client.live('mode');
    const [read] = (await client.transaction().then(operation.get('mode')).commit()).results;
    const entries = [
      await client.get('mode'),
      previous,
      event?.entry,
      event?.previous,
      live.current,
      read?.kind === 'range' ? read.items[0] : null,
    ];
    assert.deepEqual(
      entries.map((entry) => `${entry?.key.toString()}=${entry?.value.toString()}`),
      entries.map(() => 'mode=blue'),
    );
    assert.equal((await client.leaseStatus(lease, { keys: true }))?.keys[0]?.toString(), 'mode');
    assert.match(lock.key.toString(), /^lock\//);
    assert.equal((await client.leader('lock'))?.key.toString(), lock.key.toString());
    assert.ok(Buffer.isBuffer((await client.get(lock.key))?.value));
    for (const entry of entries) for (const bytes of [entry?.key, entry?.value]) bytes?.fill(0);
    assert.equal((await client.get('mode'))?.text(), 'blue');
    await watch.close();
  });
});

test('a slice of a key or value is a copy of exactly its bytes', async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    await using watch = client.watch('mode');
    await client.put('mode', 'blue');
    await using live = await client.live('mode');
    const event = (await watch.batches().next()).value?.events[0];
    const batched = await Promise.all([client.get('mode'), client.get('mode')]);
    const listed = await Array.fromAsync(client.range({ prefix: 'm' }));
    for (const { key, value } of [
      await client.get('mode'),
      event.entry,
      live.current,
      ...batched,
      ...listed,
    ]) {
      const slices = [
        key.slice(),
        value.slice(),
        value.subarray(1).slice(),
        value.slice(-3, -1),
        value.slice(9, 2),
      ];
      assert.deepEqual(
        slices.map(({ buffer }) => Buffer.from(buffer).toString()),
        ['mode', 'blue', 'lue', 'lu', ''],
      );
      assert.equal(value.slice().fill('x').toString(), 'xxxx');
      assert.deepEqual(value, Buffer.from('blue'));
    }
  });
});
