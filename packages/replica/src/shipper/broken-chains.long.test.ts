import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBucket } from '@quorate/backup/testing/memory-bucket';
import { BackedUpCluster } from '../testing/backed-up-cluster.ts';

for (const [way, logCacheMaxBytes, restored] of [
  ['from memory', 1_000_000, [4]],
  ['with a new chain', 1024, [2, 4]],
] as const) {
  test(`a leader whose log is damaged goes on ${way}`, async () => {
    await using cluster = await BackedUpCluster.begin({ members: 1, raft: { logCacheMaxBytes } });
    await cluster.put(2);
    const [disk] = cluster.disks;
    const [{ path }] = [...disk.files()].filter((file) => file.path.endsWith('1.wal'));
    const lastValue = Buffer.from(disk.peek(path)).lastIndexOf('key') + 100;
    disk.poke(path, lastValue, Uint8Array.of(1));
    assert.equal((await cluster.shipped()).backupStatus()?.chainsGivenUp, restored.length - 1);
    assert.deepEqual(await cluster.restored(), restored);
  });
}

test('the newest state is found if the next leader continues a chain that was replaced', async () => {
  const objects = new Map<string, Uint8Array>();
  const bucket = new MemoryBucket(undefined, objects);
  const limits = { backlogMaxBytes: 40_000, segmentEveryMs: 30, retryMaxMs: 40 };
  const differs = (member: number) => (member === 1 ? { bucket, limits } : {});
  await using cluster = await BackedUpCluster.begin({ objects, differs });
  const first = new Set(objects.keys());
  [bucket.isDown, cluster.bucket.isDown] = [true, true];
  await cluster.put(100);
  await cluster.clock.advance(100);
  bucket.isDown = false;
  await cluster.shipped();
  // The replacement reaches the bucket late.
  const replacement = [...objects].filter(([name]) => !first.has(name));
  for (const [name] of replacement) objects.delete(name);
  await cluster.lead(2);
  cluster.bucket.isDown = false;
  await cluster.put();
  await cluster.shipped();
  for (const [name, bytes] of replacement) objects.set(name, bytes);
  assert.deepEqual(await cluster.restored(), [103, 102]);
  assert.equal((await (await cluster.reader()).locate({ kind: 'newest' })).point.revision, 103);
});
