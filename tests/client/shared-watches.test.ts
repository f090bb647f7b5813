import assert from 'node:assert/strict';
import test from 'node:test';
import { openTestCluster } from 'quorate/testing';

test('more watches than a connection has streams get each event once, through the loss of members', async () => {
  await using cluster = await openTestCluster();
  const { client } = cluster;
  const { revision: first } = await client.put('key', '');
  const reading = Array.from({ length: 1_100 }, async () => {
    const revisions: number[] = [];
    for await (const event of client.watch('key', { startRevision: first })) {
      if (revisions.push(event.revision) === 4) break;
    }
    return revisions.join();
  });
  const expected = [first];
  for (const member of cluster.members) {
    cluster.kill(member);
    expected.push((await client.put('key', '', { timeoutMs: 60_000 })).revision);
    await cluster.restart(member);
  }
  assert.deepEqual(new Set(await Promise.all(reading)), new Set([expected.join()]));
});

test('a watch gets progress although another one starts in the future, and that one gets none', async () => {
  await using cluster = await openTestCluster();
  const { client } = cluster;
  const { revision } = await client.put('key', '');
  await using asking = client.watch('key');
  await using future = client.watch('key', { startRevision: revision + 1 });
  const [progress, event] = [asking.batches().next(), future.batches().next()];
  await cluster.advance(1_000);
  asking.requestProgress();
  assert.deepEqual((await progress).value, { revision, events: [] });
  await client.put('key', '');
  assert.equal((await event).value?.events.length, 1);
});

test('a quiet watch outlasts a compaction and the death of all members, and yields no progress', async () => {
  await using cluster = await openTestCluster();
  const { client } = cluster;
  await using watch = client.watch('quiet');
  const batch = watch.batches().next();
  await cluster.advance(1_000);
  for (const value of ['1', '2']) await client.put('other', value);
  await client.compact((await client.put('other', '3')).revision);
  await cluster.advance(1_000);
  for (const member of cluster.members) cluster.kill(member);
  await Promise.all(cluster.members.map(async (member) => cluster.restart(member)));
  await client.put('quiet', 'news', { timeoutMs: 60_000 });
  assert.equal((await batch).value?.events[0]?.text(), 'news');
});

test('a compaction during a break spares only the watch of a key that exists unchanged', async () => {
  await using cluster = await openTestCluster();
  const { client } = cluster;
  const watching = cluster.startProcess('watching').client;
  for (const key of ['quiet', 'changed', 'deleted']) await client.put(key, '');
  await cluster.advance(1_000);
  const outcomes = ['quiet', 'changed', 'deleted', 'quiet/passing', { prefix: 'quiet' }].map(async (keys) => {
    await using watch = watching.watch(keys);
    return await watch
      .batches()
      .next()
      .then(
        ({ value }) => value?.events[0]?.text(),
        (error: unknown) => (error as { code: string }).code,
      );
  });
  await cluster.advance(1_000);
  cluster.partition('watching');
  for (const member of cluster.members) await cluster.restart(member);
  for (const key of ['changed', 'quiet/passing']) await client.put(key, '', { timeoutMs: 60_000 });
  for (const key of ['deleted', 'quiet/passing']) await client.delete(key);
  await client.compact((await client.put('other', '')).revision);
  await client.put('quiet', 'news');
  cluster.heal();
  assert.deepEqual(await Promise.all(outcomes), ['news', 'compacted', 'compacted', 'compacted', 'compacted']);
});
