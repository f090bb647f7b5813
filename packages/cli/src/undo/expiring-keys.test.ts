import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pastInHistory, Undo, UndoJournal } from '@quorate/client/undo';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { openTestCluster } from '@quorate/embedded/test-cluster';

const prefix = Buffer.from('k/');
const rules = { origin: '', limit: 0, makePermanent: false, newTtlSeconds: 0, includesJobs: false };

type TestCluster = Awaited<ReturnType<typeof openTestCluster>>;

/** Deletes the prefix. Returns a function that prepares the undo of that, or resumes it. */
async function deleteByMistake({ client, clock }: TestCluster): Promise<() => Promise<Undo>> {
  const revision = (await client.deleteRange({ prefix })).revision - 1;
  const cluster = { client, call: {}, clock };
  const journal = new UndoJournal(
    new MemoryFileSystem(new MemoryDisk({ random: seededRandom(1) })),
    '/undo',
    1n,
  );
  const open = async () =>
    (await pastInHistory(cluster, prefix, { revision, atMs: null, askedMs: null })) ??
    assert.fail('compacted');
  return () => Undo.prepare(cluster, journal, { ...rules, prefix, to: { revision } }, { open });
}

test('keys come back with their expiry, without locks and those that expire before or after the preview', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client, clock } = cluster;
  for (const ttlSeconds of [3, 6, 60]) await client.put(`k/${ttlSeconds}`, '', { ttlSeconds });
  const { id } = await client.createLease({ ttlSeconds: 60 });
  await client.put(`k/lock/${id.toString(16)}`, '', { lease: id });
  const prepare = await deleteByMistake(cluster);
  await clock.sleep(4_000);
  await using undo = await prepare();
  const { counts, ttls } = undo.preview.difference;
  assert.deepEqual([counts.create, counts.skip, ttls, counts.leased], [2, 1, { kept: 2, unknown: 0 }, 1]);
  await clock.sleep(3_500);
  assert.deepEqual([await undo.write(false), undo.writer.expired], [true, 1]);
  assert.deepEqual([await client.count({ prefix }), await client.ttl('k/60')], [1, 52]);
});

test('a resumed undo gives keys the time that they have left, even if the cluster no longer has their lease', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client, clock } = cluster;
  const { lease } = await client.put('k/last', '', { ttlSeconds: 60 });
  await Promise.all(
    Array.from({ length: 130 }, (_, index) => client.put(`k/${index}`, '', { ttlSeconds: 60 })),
  );
  const prepare = await deleteByMistake(cluster);
  {
    await using undo = await prepare();
    await assert.rejects(
      undo.write(false, () => assert.fail('interrupted')),
      /interrupted/,
    );
  }
  // To the undo this is like a compaction that removes the lease.
  await client.revokeLease(lease);
  await clock.sleep(10_000);
  await using undo = await prepare();
  assert.deepEqual([undo.isResumed, await undo.write(false), undo.writer.conflictCount], [true, true, 0]);
  assert.equal(await client.count({ prefix }), 131);
  await clock.sleep(48_000);
  assert.equal(await client.count({ prefix }), 131);
  await clock.sleep(3_500);
  assert.equal(await client.count({ prefix }), 0);
});
