import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BucketError, chainPrefix } from '@quorate/backup';
import { MemoryBucket } from '@quorate/backup/testing';
import { BackedUpCluster, type BackedUpOptions } from '../testing/backed-up-cluster.ts';
import { plainSealer } from '../testing/plain-backup.ts';

const inClear = { members: 1, differs: () => ({ sealer: plainSealer(null) }) };
const noKey = /the chain \S+ is encrypted, and this member has no key/;

/** A cluster in the bucket of `source`, whose first member leads. */
async function beside(source: BackedUpCluster, options: BackedUpOptions): Promise<BackedUpCluster> {
  const cluster = new BackedUpCluster({ objects: source.bucket.objects, seed: 200, ...options });
  for (const id of cluster.ids) await cluster.open(id);
  await cluster.put();
  return cluster;
}

function restoredFrom(sourceId: bigint): BackedUpOptions {
  const origin = { sourceId, sourceRevision: 1, startRevision: 1, replaces: [] };
  return { identity: { clusterId: sourceId + 1n, origin } };
}

async function restart(cluster: BackedUpCluster): Promise<void> {
  await cluster.close();
  for (const id of cluster.ids) await cluster.open(id);
  await cluster.put();
}

/** The leader serves, says why its backup fails, and uploads nothing, not even when it stops. */
async function assertRefuses(cluster: BackedUpCluster, reason: RegExp): Promise<void> {
  const before = [...cluster.bucket.objects.keys()];
  await cluster.put();
  await cluster.clock.advance(300);
  const status = (await cluster.awaitLeader()).backupStatus();
  assert.equal(status?.state, 'failing');
  assert.match(status.error ?? '', reason);
  await cluster.close();
  assert.deepEqual([...cluster.bucket.objects.keys()], before);
}

async function exposed(cluster: BackedUpCluster): Promise<readonly string[]> {
  const checker = (await cluster.awaitLeader()).chainChecker ?? assert.fail();
  return cluster.clock.finish(checker.exposedChains(new AbortController().signal));
}

test('a member without a key begins no chain after an encrypted one, and catches up when the key is back', async () => {
  let key: number | null = 0;
  await using cluster = await BackedUpCluster.begin({
    members: 1,
    differs: () => ({ sealer: plainSealer(key) }),
  });
  key = null;
  await restart(cluster);
  await assertRefuses(cluster, noKey);
  key = 0;
  await restart(cluster);
  await cluster.shipped();
  assert.deepEqual([await cluster.restored(), await exposed(cluster)], [[5], []]);
});

test('after a key was added, a leader without it does not continue the chain in clear, which is named', async () => {
  const differs = (member: number) => ({ sealer: plainSealer(member === 2 ? 0 : null) });
  await using cluster = await BackedUpCluster.begin({ differs });
  assert.deepEqual(await exposed(cluster), []);
  await cluster.lead(2);
  await cluster.put();
  await cluster.shipped();
  const [first] = await cluster.chains();
  assert.deepEqual(await exposed(cluster), [chainPrefix(first ?? assert.fail())]);
  await cluster.close();
  for (const id of cluster.ids.filter((_, at) => at !== 1)) await cluster.open(id);
  await assertRefuses(cluster, noKey);
});

test('a cluster without a key begins no chain if it descends from an encrypted one', async () => {
  await using source = await BackedUpCluster.begin({ members: 1 });
  await using child = await beside(source, { ...inClear, ...restoredFrom(7n) });
  await assertRefuses(child, noKey);

  await using keyed = await beside(source, { members: 1, ...restoredFrom(7n) });
  await keyed.shipped();
  await keyed.close();
  const { objects } = source.bucket;
  for (const name of objects.keys()) if (/^0+8\//.test(name)) objects.delete(name);
  await using grandchild = await beside(source, { ...inClear, ...restoredFrom(8n) });
  await assertRefuses(grandchild, noKey);
});

test('a backup in clear works beside an unrelated encrypted one, and after a restore', async () => {
  await using encrypted = await BackedUpCluster.begin({ members: 1 });
  await using unrelated = await beside(encrypted, { ...inClear, identity: { clusterId: 20n } });
  await unrelated.shipped();
  await using restored = await beside(encrypted, { ...inClear, ...restoredFrom(20n) });
  await restored.shipped();
  assert.deepEqual([await exposed(encrypted), await exposed(restored)], [[], []]);
});

test('a chain that cannot be read, or whose headers are damaged, does not count as one in clear', async () => {
  await using source = await BackedUpCluster.begin({ members: 1 });
  await source.close();
  const { objects } = source.bucket;
  const bucket = Object.assign(new MemoryBucket(undefined, objects), {
    read: () => {
      throw new BucketError('denied', 'reading is denied');
    },
  });
  const differs = () => ({ bucket, sealer: plainSealer(null) });
  await using denied = await beside(source, { members: 1, differs, ...restoredFrom(7n) });
  await assertRefuses(denied, /reading is denied/);

  for (const name of objects.keys()) objects.set(name, new Uint8Array(0));
  await using damaged = await beside(source, { ...inClear, ...restoredFrom(7n) });
  await assertRefuses(damaged, /the chain \S+ is damaged and may be encrypted/);
});
