import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBucket } from '@quorate/backup/testing';
import { toMemberId } from '@quorate/raft';
import { BackedUpCluster } from '../testing/backed-up-cluster.ts';
import { plainSealer } from '../testing/plain-backup.ts';

const [first, second, third] = [toMemberId(1n), toMemberId(2n), toMemberId(3n)];
const grant = { $case: 'leaseGrant', leaseGrant: { ID: 5n, TTL: 3600 } } as const;

async function write(cluster: BackedUpCluster, segments: number): Promise<void> {
  for (let made = 0; made < segments; made += 1) {
    await cluster.put();
    await cluster.shipped();
  }
}

test('an idle cluster with sessions uploads nothing and is not late, also with a new leader and after a restart', async () => {
  await using cluster = await BackedUpCluster.begin();
  await cluster.propose(grant);
  // The first session raises the cluster version, upon which the chain gets the record of its timeline.
  await cluster.propose({ $case: 'openSession', openSession: { id: 8n, idleMs: 60_000 } });
  await cluster.clock.advance(200);
  const { create } = cluster.bucket.calls;
  for (let id = 1n; id < 8n; id += 1n)
    await cluster.propose({ $case: 'openSession', openSession: { id, idleMs: 60_000 } });
  await cluster.propose({
    $case: 'leaseCheckpoint',
    leaseCheckpoint: { term: 1, leases: [{ id: 5n, remainingMs: 1e6 }] },
  });
  await cluster.lead(2);
  await cluster.clock.advance(300);
  await cluster.close();
  for (const id of cluster.ids) await cluster.open(id);
  await cluster.clock.advance(800);
  assert.equal(cluster.bucket.calls.create, create);
  assert.deepEqual(
    [1, 2, 3].map((member) => cluster.member(member).backupStatus()?.ageMs),
    [0, 0, 0],
  );
  await write(cluster, 1);
  assert.deepEqual(await cluster.restored(), [3]);
});

test('the next process repeats no snapshot that ends with a segment', async () => {
  await using cluster = await BackedUpCluster.begin({ members: 1, limits: { snapshotAfterSegments: 3 } });
  const span = async () => (await cluster.chains())[0].spans[0];
  while ((await span()).snapshots.length < 2) {
    await write(cluster, 1);
    await cluster.clock.advance(300);
  }
  const { snapshots, segments } = await span();
  assert.equal(snapshots.at(-1).index, segments.at(-1).index);
  await cluster.close();
  await cluster.open(first);
  await cluster.clock.advance(800);
  await write(cluster, 1);
  assert.deepEqual((await span()).snapshots, snapshots);
});

test('a write without a revision is uploaded, also by the next process', async () => {
  await using cluster = await BackedUpCluster.begin({ members: 1 });
  cluster.bucket.isDown = true;
  await cluster.propose(grant);
  const { appliedIndex } = cluster.member(1).store;
  for (let id = 1n; id < 5n; id += 1n)
    await cluster.propose({ $case: 'openSession', openSession: { id, idleMs: 60_000 } });
  await cluster.clock.advance(50);
  await cluster.close();
  cluster.bucket.isDown = false;
  await cluster.open(first);
  await cluster.clock.advance(300);
  assert(((await cluster.chains())[0]?.spans[0]?.end.index ?? 0) >= appliedIndex);
});

test('a lost answer leaves one object, and a bucket that hangs delays neither writes nor a stop', async () => {
  await using cluster = await BackedUpCluster.begin({
    members: 1,
    limits: { lookEveryMs: 10_000, tidyEveryMs: 10_000 },
  });
  cluster.bucket.answersToLose = 1;
  await cluster.put();
  await cluster.clock.until(() => cluster.bucket.answersToLose === 0);
  await write(cluster, 1);
  const segments = (await cluster.chains())[0]?.spans[0]?.segments ?? [];
  assert.equal(new Set(segments.map(({ firstIndex }) => firstIndex)).size, segments.length);
  cluster.bucket.delayMs = 3_600_000;
  await cluster.put(3);
  await cluster.clock.until(() => /no progress/.test(cluster.member(1).backupStatus()?.error ?? ''));
  cluster.bucket.delayMs = 0;
  await cluster.shipped();
  cluster.bucket.delayMs = 3_600_000;
  await cluster.put();
  await cluster.clock.finish(cluster.member(1).close());
  assert.deepEqual(await cluster.restored(), [7]);
});

test('beyond the backlog the chain is given up, and retention removes it in time, also after a restart', async () => {
  await using cluster = await BackedUpCluster.begin({
    members: 1,
    retentionMs: 1000,
    limits: { backlogMaxBytes: 40_000 },
  });
  cluster.bucket.isDown = true;
  await cluster.put(100);
  await cluster.clock.advance(100);
  const { firstIndex, lastIndex } = cluster.member(1).status();
  assert(lastIndex - firstIndex < 50, 'the log is bounded');
  cluster.bucket.isDown = false;
  assert.equal((await cluster.shipped()).backupStatus()?.chainsGivenUp, 1);
  await cluster.close();
  await cluster.open(first);
  await cluster.clock.advance(700);
  assert.deepEqual(await cluster.restored(), [2, 102]);
  await cluster.clock.advance(800);
  assert.deepEqual(await cluster.restored(), [102]);
});

test('a cluster with the same id and the same indexes neither continues nor removes the chain of another', async () => {
  const objects = new Map<string, Uint8Array>();
  await using old = await BackedUpCluster.begin({ members: 1, objects });
  await write(old, 1);
  await old.close();
  const before = [...objects.keys()];
  const bucket = new MemoryBucket(undefined, objects);
  // It sees the other chain only when its own log has the same indexes.
  const hidden = new MemoryBucket();
  let isHidden = true;
  const differs = () => ({ bucket: isHidden ? hidden : bucket });
  await using again = await BackedUpCluster.begin({
    members: 1,
    objects,
    seed: 500,
    retentionMs: 200,
    differs,
  });
  hidden.isDown = true;
  await again.put(2);
  await again.close();
  isHidden = false;
  await again.open(first);
  await write(again, 2);
  await again.clock.advance(1000);
  assert.deepEqual(await again.restored(), [3, 6]);
  assert(before.every((name) => objects.has(name)));
});

test('a leader with another key begins its own chain, and the others notice a leader without a backup', async () => {
  const differs = (member: number) => (member === 3 ? null : { sealer: plainSealer(member) });
  await using cluster = await BackedUpCluster.begin({ differs });
  await cluster.lead(2);
  await write(cluster, 1);
  await cluster.lead(3);
  await cluster.put();
  await cluster.clock.until(() => (cluster.member(2).backupStatus()?.ageMs ?? 0) > 0);
  await cluster.lead(1);
  await cluster.shipped();
  assert.deepEqual(await cluster.restored([1, 2]), [4, 3]);
});

test('a leader that came by a snapshot begins a chain, and is not late before', async () => {
  await using cluster = await BackedUpCluster.begin();
  await cluster.stop(third);
  await write(cluster, 8);
  await cluster.put(4);
  await cluster.shipped();
  await cluster.open(third);
  await cluster.clock.advance(800);
  assert.equal(cluster.member(3).backupStatus()?.ageMs, 0);
  await cluster.lead(3);
  await write(cluster, 1);
  assert.equal((await cluster.restored()).at(-1), 15);
});

test('the last member of a cluster uploads what it knows to be committed', async () => {
  const down = new MemoryBucket();
  await using cluster = await BackedUpCluster.begin({
    differs: (member) => (member === 1 ? { bucket: down } : {}),
  });
  await cluster.lead(2);
  await write(cluster, 1);
  await cluster.lead(1);
  await cluster.clock.advance(200);
  await cluster.put();
  await cluster.clock.advance(30);
  await cluster.stop(first);
  await cluster.stop(second);
  await cluster.clock.advance(600);
  assert.equal((await cluster.restored()).at(-1), 4);
});

test('segments go on while a snapshot is uploaded, and the store is free meanwhile', async () => {
  const slow = Promise.withResolvers<void>();
  await using cluster = await BackedUpCluster.begin({
    members: 1,
    limits: { snapshotAfterSegments: 2, stallMs: 60_000 },
  });
  const { bucket } = cluster;
  const create = bucket.create.bind(bucket);
  let snapshots = 0;
  bucket.create = async (name, ...rest) => {
    if (name.endsWith('.snapshot') && ++snapshots > 0) await slow.promise;
    return create(name, ...rest);
  };
  await write(cluster, 5);
  await cluster.propose({ $case: 'compaction', compaction: { revision: 6, physical: false } });
  await cluster.clock.until(() => !cluster.member(1).store.isRemoving);
  assert.deepEqual([snapshots, await cluster.restored()], [1, [7]]);
  slow.resolve();
});

test('a clock that jumps leaves no timestamp behind and does not remove the history at once, and an emptied bucket is filled again', async () => {
  await using cluster = await BackedUpCluster.begin({ members: 1, limits: { snapshotAfterSegments: 1 } });
  const { clock } = cluster;
  const trueMs = clock.wallMs.bind(clock);
  let offsetMs = 0;
  clock.wallMs = () => trueMs() + offsetMs;
  for (let round = 0; round < 6; round += 1) {
    offsetMs += 60_000;
    await write(cluster, 1);
    await clock.advance(50);
  }
  const span = async () => (await cluster.chains())[0]?.spans[0];
  offsetMs = 0;
  // The cluster's clock follows this host's at the next measurement.
  await clock.advance(50);
  await write(cluster, 1);
  assert(((await span())?.end.wallMs ?? Infinity) <= trueMs());
  assert.equal(cluster.member(1).backupStatus()?.error, null);
  offsetMs = 365 * 24 * 3_600_000;
  await clock.advance(50);
  const { create } = cluster.bucket.calls;
  await clock.advance(1000);
  assert.equal(cluster.bucket.calls.create, create, 'an idle cluster makes no snapshot');
  assert(((await span())?.snapshots.length ?? 0) >= 4);
  cluster.bucket.objects.clear();
  await clock.advance(500);
  assert.deepEqual(await cluster.restored(), [9]);
});
