import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isCheckedRecord } from '@quorate/backup';
import { MemoryBucket } from '@quorate/backup/testing';
import { standingStaleReports } from '@quorate/kv';
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType } from '@quorate/protocol';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { BackedUpCluster, type BackedUpOptions } from '../testing/backed-up-cluster.ts';
import { plainSealer } from '../testing/plain-backup.ts';

async function raised(options: BackedUpOptions = {}): Promise<BackedUpCluster> {
  const cluster = await BackedUpCluster.begin(options);
  await write(cluster, 1);
  return cluster;
}

/** Makes the chains look like those of cluster version 5, whose writers did not check the backup first. */
function uncheck({ bucket }: BackedUpCluster): void {
  for (const name of bucket.objects.keys()) if (isCheckedRecord(name)) bucket.objects.delete(name);
}

async function write(cluster: BackedUpCluster, count: number): Promise<void> {
  await cluster.put(count);
  await cluster.shipped();
}

/** Each cluster has its own clock. That of the cluster which ran `before` gives the time. */
async function start(cluster: BackedUpCluster, before = cluster): Promise<void> {
  await cluster.clock.advance(before.clock.monotonicMs() - cluster.clock.monotonicMs());
  for (const id of cluster.ids) await cluster.open(id);
  await cluster.awaitLeader();
  await cluster.clock.advance(300);
}

/** Stops a cluster, and makes another with copies of its disks and the same bucket. Its clock begins at the same time. */
async function copyOf(cluster: BackedUpCluster, options: BackedUpOptions = {}): Promise<BackedUpCluster> {
  await cluster.close();
  const copy = new BackedUpCluster({
    members: cluster.ids.length,
    objects: cluster.bucket.objects,
    seed: 500,
    ...options,
  });
  await copy.clock.advance(cluster.clock.monotonicMs() - copy.clock.monotonicMs());
  for (const [at, disk] of cluster.disks.entries()) {
    const target = new MemoryDisk({ random: seededRandom(at + 1) });
    const files = new MemoryFileSystem(target);
    for (const { path } of disk.files()) {
      await files.makeDirectory(path.slice(0, path.lastIndexOf('/') + 1));
      await (await files.open(path, 'create')).close();
      target.poke(path, 0, disk.peek(path));
    }
    copy.disks[at] = target;
  }
  return copy;
}

/** Lets a stopped cluster run on, and stops it again. */
async function runOn(cluster: BackedUpCluster, work: () => Promise<unknown>): Promise<void> {
  await start(cluster);
  await work();
  await cluster.shipped();
  await cluster.clock.advance(300);
  await cluster.close();
}

async function disarm(cluster: BackedUpCluster): Promise<void> {
  const alarm = { action: AlarmAction.DEACTIVATE, memberID: 0n, alarm: AlarmType.STALE };
  await cluster.propose({ $case: 'alarm', alarm });
}

const isStopped = (cluster: BackedUpCluster) => cluster.member(1).isIsolated;
const namesOf = ({ bucket }: BackedUpCluster) => [...bucket.objects.keys()];

test('old copies stop beside a newer backup and leave it alone, and the real disks serve when they are back', async () => {
  await using real = await raised();
  await using copy = await copyOf(real, { retentionMs: 100 });
  await runOn(real, async () => write(real, 5));
  const names = namesOf(real);
  await start(copy);
  assert([1, 2, 3].every((member) => copy.member(member).isIsolated));
  assert.match(
    standingStaleReports(copy.member(1).store)[0].description,
    /^the backup in \S+ has .* chain \S+ reaches revision 8 at .*; the cluster has .* revision 3, .*restore the backup.*alarm disarm/,
  );
  await copy.close();
  await start(copy);
  assert(isStopped(copy));
  await copy.close();
  assert.deepEqual(namesOf(real), names);
  await runOn(real, async () => write(real, 1));
  assert.deepEqual(await real.restored(), [9]);
});

test('after a disarm the cluster begins a chain, and no leader stops again or removes the other chain', async () => {
  await using real = await raised();
  await using copy = await copyOf(real, { retentionMs: 100 });
  await runOn(real, async () => write(real, 2));
  const names = namesOf(real);
  await start(copy, real);
  await disarm(copy);
  for (const member of [1, 2, 3]) {
    await copy.lead(member);
    await write(copy, 4);
    await copy.clock.advance(400);
  }
  await copy.close();
  await runOn(copy, async () => write(copy, 1));
  assert.deepEqual(await copy.restored(), [5, 16]);
  assert(names.every((name) => copy.bucket.objects.has(name)));
  await start(real, copy);
  assert(isStopped(real), 'now the backup has writes that the real disks lack');
});

const otherKey = { differs: () => ({ sealer: plainSealer(1) }) };
const ways: Record<string, { real?: BackedUpOptions; copy?: BackedUpOptions; segments?: number }> = {
  'in its segments': {},
  'behind later snapshots': { real: { limits: { snapshotAfterSegments: 1 } } },
  'with another key': { copy: otherKey, segments: 2 },
  'where the log is compacted': { copy: { limits: { backlogMaxBytes: 3_000 } } },
};

for (const [way, options] of Object.entries(ways)) {
  for (const ownWrites of [0, 20]) {
    test(`a lone member that takes ${ownWrites} writes before the bucket answers finds a lost write ${way}`, async () => {
      await using real = await raised({ members: 1, ...options.real });
      await using copy = await copyOf(real, options.copy);
      await runOn(real, async () => {
        for (let made = 0; made < (options.segments ?? 1); made += 1) await write(real, 1);
      });
      copy.bucket.isDown = true;
      await start(copy);
      await copy.put(ownWrites);
      await copy.clock.advance(100);
      assert(!isStopped(copy), 'a start does not wait for the bucket');
      copy.bucket.isDown = false;
      await copy.clock.until(() => isStopped(copy));
    });
  }
}

test('a later chain of the real cluster stops a copy whose own chain is whole, and a disarm begins a third', async () => {
  let key = 0;
  await using real = await raised({ members: 1, differs: () => ({ sealer: plainSealer(key) }) });
  await using copy = await copyOf(real);
  key = 1;
  await runOn(real, async () => write(real, 2));
  await start(copy);
  assert(isStopped(copy));
  await disarm(copy);
  await write(copy, 1);
  assert.deepEqual(await copy.restored([0, 1, 0]), [3, 5, 4]);
});

/** Its listings arrive when `answers` is resolved. */
class LateBucket extends MemoryBucket {
  answers = Promise.resolve();

  override async *list(...query: Parameters<MemoryBucket['list']>): ReturnType<MemoryBucket['list']> {
    const listed = await Array.fromAsync(super.list(...query));
    await this.answers;
    yield* listed;
  }
}

test('a deposed leader does not take the uploads of its successor for lost writes', async () => {
  const bucket = new LateBucket();
  await using cluster = await raised({
    objects: bucket.objects,
    raft: { checkQuorum: false },
    limits: { stallMs: 60_000 },
    differs: (member) => (member === 1 ? { bucket } : {}),
  });
  await cluster.close();
  bucket.objects.clear();
  bucket.isDown = cluster.bucket.isDown = true;
  await start(cluster);
  await cluster.lead(1);
  // Member 1 finds no chain. Before it looks for lost writes, another leader begins one.
  const late = Promise.withResolvers<void>();
  bucket.answers = late.promise;
  bucket.isDown = false;
  await cluster.clock.advance(100);
  cluster.disconnect(cluster.ids[0]);
  cluster.bucket.isDown = false;
  await write(cluster, 2);
  late.resolve();
  await cluster.clock.advance(100);
  assert.equal(cluster.member(1).status().role, 'leader');
  cluster.reconnect(cluster.ids[0]);
  await cluster.clock.advance(1_000);
  assert.deepEqual(standingStaleReports(cluster.member(2).store), []);
  await write(cluster, 1);
});

test('a lease is a write, although it makes no revision', async () => {
  await using real = await raised({ members: 1 });
  await using copy = await copyOf(real);
  await runOn(real, async () => real.propose({ $case: 'leaseGrant', leaseGrant: { ID: 5n, TTL: 3600 } }));
  await start(copy);
  assert(isStopped(copy));
});

test('a segment whose only write the copy has is no loss', async () => {
  await using real = await raised({ members: 1 });
  real.bucket.isDown = true;
  await real.put();
  await using copy = await copyOf(real);
  await start(real);
  real.bucket.isDown = false;
  await real.shipped();
  await real.close();
  await runOn(copy, async () => write(copy, 1));
  assert.deepEqual(await copy.restored(), [4, 5]);
});

test('the chain that a copy has left below version 6 stops it neither at the raise nor at a restart', async () => {
  let max = 5;
  const options = { members: 1, versionPolicy: () => ({ max }) };
  await using real = await raised(options);
  await using copy = await copyOf(real, options);
  await runOn(real, async () => write(real, 20));
  uncheck(real);
  await runOn(copy, async () => write(copy, 1));
  uncheck(real);
  max = 6;
  await runOn(copy, async () => {
    await copy.clock.finish(copy.member(1).clusterVersion.raise({ deadlineMs: Infinity }));
    await write(copy, 1);
  });
  await runOn(copy, async () => write(copy, 1));
  assert.deepEqual(await copy.restored(), [23, 6]);
});

test('a copy from before the raise to version 6 stops when it is raised', async () => {
  let max = 5;
  const options = { members: 1, versionPolicy: () => ({ max }) };
  await using real = await raised(options);
  await using copy = await copyOf(real, options);
  max = 6;
  await runOn(real, async () => write(real, 20));
  await start(copy, real);
  const member = copy.member(1);
  await copy.clock.finish(member.clusterVersion.raiseBeforeServing({ deadlineMs: Infinity }));
  await copy.clock.advance(1_000);
  assert.deepEqual([member.clusterVersion.current, member.isIsolated], [6, true]);
});

for (const [where, key] of [
  ['its chain', 0],
  ['a later chain', 1],
]) {
  test(`an idle cluster is upgraded after a clone of the earlier release has written to ${where}`, async () => {
    let max = 5;
    const options = { members: 1, versionPolicy: () => ({ max }) };
    await using cluster = await raised(options);
    await using clone = await copyOf(cluster, { ...options, differs: () => ({ sealer: plainSealer(key) }) });
    await runOn(clone, async () => write(clone, 20));
    uncheck(clone);
    max = 6;
    await start(cluster, clone);
    await cluster.clock.advance(12_000);
    assert.deepEqual([cluster.member(1).clusterVersion.current, isStopped(cluster)], [5, false]);
    await cluster.clock.finish(cluster.member(1).clusterVersion.raise({ deadlineMs: Infinity }));
    await cluster.close();
    await start(cluster);
    await write(cluster, 1);
    assert(!isStopped(cluster));
  });
}

test('a cluster serves on while a clone writes into its chain and begins a later one', async () => {
  await using cluster = await raised();
  await using clone = await copyOf(cluster);
  await start(cluster);
  await start(clone);
  await write(clone, 5);
  await cluster.lead((await cluster.awaitLeader()) === cluster.member(1) ? 2 : 1);
  await write(cluster, 1);
  await clone.clock.advance(1_000);
  for (const member of [1, 2, 3]) {
    await cluster.lead(member);
    await write(cluster, 1);
  }
  assert(!isStopped(cluster) && !isStopped(clone));
});

test('a cluster that has written since a clone began its chain serves after a restart', async () => {
  await using cluster = await raised({ members: 1 });
  await using clone = await copyOf(cluster);
  await start(cluster);
  await write(cluster, 1);
  await start(clone);
  await disarm(clone);
  await write(clone, 20);
  await cluster.clock.advance(2_000);
  await write(cluster, 1);
  await cluster.close();
  await runOn(cluster, async () => write(cluster, 1));
  assert.deepEqual(await cluster.restored(), [6, 23]);
});

test('a backup folder that is mounted late stops the copy that has begun a chain without it', async () => {
  await using real = await raised({ members: 1 });
  const { objects } = new MemoryBucket();
  await using copy = await copyOf(real, { objects });
  await runOn(real, async () => write(real, 5));
  await start(copy);
  await write(copy, 1);
  objects.clear();
  for (const [name, bytes] of real.bucket.objects) objects.set(name, bytes);
  await copy.clock.until(() => isStopped(copy));
});
