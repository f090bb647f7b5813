import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackedUpCluster, type BackedUpOptions } from '../testing/backed-up-cluster.ts';
import { silentLogger } from '../testing/silent-logger.ts';

/** Begins a cluster that says that it was restored from the one with the id before its own. */
function restored(before: BackedUpCluster, clusterId: bigint, options: BackedUpOptions = {}) {
  const origin = { sourceId: clusterId - 1n, sourceRevision: 1, startRevision: 1, replaces: [] };
  const { objects } = before.bucket;
  return BackedUpCluster.begin({ members: 1, objects, identity: { clusterId, origin }, ...options });
}

async function newest(cluster: BackedUpCluster): Promise<bigint> {
  return (await (await cluster.reader()).locate({ kind: 'newest' })).chain.clusterId;
}

test('restored clusters record their line, and warn of revisions in use', async () => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, message: string) => void warnings.push(message) };
  await using first = await BackedUpCluster.begin({ members: 1 });
  await using second = await restored(first, 8n, { differs: () => ({ logger }) });
  assert.match(warnings.join(), /goes on from revision 1, .* has reached 2, .* fencing tokens/);
  await using third = await restored(second, 9n);
  assert.deepEqual([await newest(third), (await third.chains()).length], [9n, 3]);
});

test('a test restore with a short retention leaves the backup of a stopped cluster whole', async () => {
  await using stopped = await BackedUpCluster.begin({ members: 1 });
  await stopped.put(3);
  await stopped.shipped();
  await stopped.close();
  await using drill = await restored(stopped, 8n, { retentionMs: 300, seed: 200 });
  await drill.clock.advance(1000);
  assert.deepEqual(new Set(await drill.restored()), new Set([5, 2]));
});

for (const isIdle of [true, false]) {
  test(`a test restore neither replaces nor removes a cluster that ${isIdle ? 'is idle' : 'writes'}`, async () => {
    await using living = await BackedUpCluster.begin({
      members: 1,
      limits: { tidyEveryMs: isIdle ? 100 : 1e6 },
    });
    await using drill = await restored(living, 8n, { retentionMs: 300 });
    if (!isIdle) await living.put();
    await living.clock.advance(200);
    await drill.clock.advance(800);
    await assert.rejects(newest(living), { code: 'ambiguous' });
    const { objects } = living.bucket;
    for (const name of objects.keys()) if (/^0+8\//.test(name)) objects.delete(name);
    assert.equal(await newest(living), 7n);
  });
}
