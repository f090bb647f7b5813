import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toMemberId } from '@quorate/raft';
import { BackedUpCluster } from '../testing/backed-up-cluster.ts';
import { silentLogger } from '../testing/silent-logger.ts';

test('the next leader continues the chain with writes that the log would have dropped', async () => {
  await using cluster = await BackedUpCluster.begin();
  cluster.bucket.isDown = true;
  await cluster.put(10);
  await cluster.clock.advance(50);
  const status = cluster.member(1).backupStatus();
  assert(status?.state === 'failing' && status.ageMs >= 50 && status.revision === 2);
  await cluster.lead(2);
  cluster.bucket.isDown = false;
  await cluster.shipped();
  assert.deepEqual(await cluster.restored(), [12]);
});

test('the age of the backlog is only a lower bound after a restart, until an upload has caught up', async () => {
  await using cluster = await BackedUpCluster.begin({ members: 1 });
  cluster.bucket.isDown = true;
  await cluster.put();
  assert.equal(cluster.member(1).isBackupAgeExact, true);
  await cluster.close();
  await cluster.open(toMemberId(1n));
  await cluster.put();
  assert.equal(cluster.member(1).isBackupAgeExact, false);
  cluster.bucket.isDown = false;
  assert.equal((await cluster.shipped()).isBackupAgeExact, true);
});

test('a chain begins while there is no room for reads of clients', async () => {
  await using cluster = await BackedUpCluster.begin({ replicaLimits: { pendingReadsMax: 0 } });
  await assert.rejects(cluster.member(1).linearize({ deadlineMs: Infinity }), { code: 'overloaded' });
  assert.deepEqual(await cluster.restored(), [2]);
});

test('a leader that stops uploads its rest, without the key for tokens', async () => {
  await using cluster = await BackedUpCluster.begin({ members: 1 });
  const tokenKey = Buffer.from('the key that signs the tokens...');
  await cluster.propose({ $case: 'authChange', authChange: { change: { $case: 'tokenKey', tokenKey } } });
  await cluster.put();
  await cluster.close();
  assert.deepEqual(await cluster.restored(), [3]);
  assert(!Buffer.concat([...cluster.bucket.objects.values()]).includes(tokenKey));
});

test('a program that always ends at once gets a backup, later snapshots and retention, or else a warning', async () => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, message: string) => void warnings.push(message) };
  await using cluster = await BackedUpCluster.begin({
    members: 1,
    retentionMs: 20,
    differs: () => ({ logger }),
  });
  const run = async (): Promise<void> => {
    await cluster.clock.advance(30);
    await cluster.open(toMemberId(1n));
    await cluster.put();
    await cluster.clock.advance(1);
    await cluster.clock.finish(cluster.member(1).close());
    await cluster.close();
  };
  await cluster.close();
  cluster.bucket.objects.clear();
  await run();
  assert.deepEqual(await cluster.restored(), [3]);
  for (let runs = 0; runs < 2; runs += 1) await run();
  assert.deepEqual(await cluster.restored(), [5]);
  assert.equal((await cluster.chains())[0]?.spans[0]?.start.revision, 4);
  assert.deepEqual(warnings, []);
  cluster.bucket.delayMs = 3_600_000;
  await run();
  assert.match(warnings.join('\n'), /^stops while the backup in memory:\/\/bucket lacks writes/);
});

for (const writes of [0, 1]) {
  test(`a failure is no longer reported soon after the bucket works again, with ${writes} writes`, async () => {
    const limits = { lookEveryMs: 20_000, tidyEveryMs: 20_000 };
    await using cluster = await BackedUpCluster.begin({ members: 1, limits });
    cluster.bucket.isDown = true;
    await cluster.put(writes);
    await cluster.clock.advance(21_000);
    assert.equal(cluster.member(1).backupStatus()?.state, 'failing');
    cluster.bucket.isDown = false;
    await cluster.clock.advance(6_000);
    assert.equal(cluster.member(1).backupStatus()?.error, null);
  });
}
