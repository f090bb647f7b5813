import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lineageOf, standingStaleReports } from '@quorate/kv';
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType, PutRequest } from '@quorate/protocol';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { ReplicaCluster } from '../testing/replica-cluster.ts';
import { timelineHandshakeOf } from './timeline-handshake.ts';

const callOf = ({ clock }: ReplicaCluster) => ({ deadlineMs: clock.monotonicMs() + 5_000 });

async function write(cluster: ReplicaCluster, prefix: string, keys: number) {
  const leader = await cluster.awaitLeader();
  for (let key = 1; key <= keys; key += 1) {
    const put = PutRequest.create({ key: Buffer.from(`${prefix}/${key}`) });
    await cluster.clock.finish(leader.propose({ $case: 'put', put }, callOf(cluster)));
  }
  await cluster.clock.advance(100);
}

async function restart(cluster: ReplicaCluster, disks, ids = cluster.ids) {
  for (const id of ids) await cluster.stop(id);
  for (const id of ids) cluster.disks[Number(id) - 1] = disks[Number(id) - 1];
  for (const id of ids) await cluster.open(id);
}

async function copyOf(disk: MemoryDisk) {
  const copy = new MemoryDisk({ random: seededRandom(1) });
  const files = new MemoryFileSystem(copy);
  for (const directory of ['/log', '/snapshot']) await files.makeDirectory(directory);
  for (const { path } of disk.files()) {
    const file = await files.open(path, 'create');
    await file.write(disk.peek(path), 0);
    await file.close();
  }
  return copy;
}

/** A cluster that runs on old copies of its disks. Both branches have had one more leader, and so many writes. */
async function branch(realKeys: number, copyKeys: number, options = {}) {
  let seed = 0;
  const cluster = await ReplicaCluster.start({
    members: 3,
    ...options,
    // Each start has other random numbers.
    get seed() {
      return (seed += 10);
    },
  });
  await cluster.clock.finish(
    (await cluster.awaitLeader()).clusterVersion.raiseBeforeServing(callOf(cluster)),
  );
  await write(cluster, 'early', 2);
  for (const id of cluster.ids) await cluster.stop(id);
  const [real, copies] = [[...cluster.disks], await Promise.all(cluster.disks.map(copyOf))];
  await restart(cluster, real);
  await write(cluster, 'real', realKeys);
  await restart(cluster, copies);
  await write(cluster, 'copy', copyKeys);
  return { cluster, real, copies };
}

const alarmsOf = (cluster: ReplicaCluster) => cluster.member(1).store.alarms();

/** Gives the third member its real disk, and returns why it stops. */
async function returnThird(cluster: ReplicaCluster, real) {
  await restart(cluster, real, [cluster.ids[2]]);
  const failure = await cluster.clock.finish(cluster.member(3).failed);
  await cluster.stop(cluster.ids[2]);
  return failure;
}

for (const [name, realKeys, copyKeys, options] of [
  ['is shorter', 5, 20, {}],
  ['is as long', 5, 5, {}],
  ['is longer', 20, 0, {}],
  ['ends before their snapshot', 5, 20, { compaction: { entries: 5, tailEntries: 1 } }],
] as const) {
  test(`a real log that ${name} is kept, and the old copies stop serving`, async () => {
    const { cluster, real } = await branch(realKeys, copyKeys, options);
    await using _ = cluster;
    const failure = await returnThird(cluster, real);
    assert.equal(failure.code, 'other-history');
    assert.match(failure.message, new RegExp(`old copies.* ${2 + realKeys} keys,.* ${2 + copyKeys} keys,`));
    assert.deepEqual(alarmsOf(cluster), [{ memberID: 3n, alarm: AlarmType.STALE }]);
    assert.match(
      standingStaleReports(cluster.member(1).store)[0].description,
      /the member m3 has acknowledged writes/,
    );
    await assert.rejects(write(cluster, 'more', 1), { code: 'corrupt', message: /STALE/ });
    await assert.rejects(cluster.member(2).linearize(callOf(cluster)), { code: 'corrupt' });

    await restart(cluster, real);
    await write(cluster, 'more', 1);
    assert.equal(cluster.member(3).store.sizes.existingKeys, 3 + realKeys);
  });
}

test('the alarm outlasts a restart, and so does the decision to clear it', async () => {
  const { cluster, real } = await branch(5, 5);
  await using _ = cluster;
  await returnThird(cluster, real);
  await restart(cluster, [...cluster.disks], cluster.ids.slice(0, 2));
  await cluster.clock.until(() => cluster.member(1).isIsolated);
  const alarm = { action: AlarmAction.DEACTIVATE, alarm: AlarmType.STALE, memberID: 3n };
  await cluster.clock.finish(cluster.member(1).propose({ $case: 'alarm', alarm }, callOf(cluster)));

  await restart(cluster, [...cluster.disks], cluster.ids.slice(0, 2));
  await cluster.awaitLeader();
  assert.equal((await returnThird(cluster, real)).code, 'other-history');
  assert.deepEqual(alarmsOf(cluster), []);
  await write(cluster, 'more', 1);
});

test('the alarm ends when its member comes back with the data of the cluster', async () => {
  const { cluster, real, copies } = await branch(5, 5);
  await using _ = cluster;
  await returnThird(cluster, real);
  await restart(cluster, copies, [cluster.ids[2]]);
  await cluster.clock.until(() => alarmsOf(cluster).length === 0);
  await write(cluster, 'more', 1);
});

test('a branch without writes stops only its own member', async () => {
  const { cluster, real } = await branch(0, 5);
  await using _ = cluster;
  assert.equal((await returnThird(cluster, real)).code, 'other-history');
  assert.deepEqual(alarmsOf(cluster), []);
  await write(cluster, 'more', 1);
});

test('a member that has missed several terms catches up by a snapshot', async () => {
  const { cluster, copies } = await branch(0, 1, { compaction: { entries: 5, tailEntries: 1 } });
  await using _ = cluster;
  await cluster.stop(cluster.ids[2]);
  for (const round of ['a', 'b', 'c']) {
    await restart(cluster, copies, cluster.ids.slice(0, 2));
    await write(cluster, round, 6);
  }
  const third = await cluster.open(cluster.ids[2]);
  await cluster.clock.until(() => third.store.sizes.existingKeys === 21);
  assert.equal(lineageOf(third.store).starts.length, 4);
  assert.deepEqual(lineageOf(third.store), lineageOf(cluster.member(1).store));
});

test('below cluster version 6 a term begins with a no-op', async () => {
  const { cluster } = await branch(1, 1, { versionPolicy: () => ({ max: 5 }) });
  await using _ = cluster;
  assert.deepEqual(lineageOf(cluster.member(1).store).starts, []);
});

test('a greeting has the present revision, and not that of the last tick', async () => {
  const { cluster } = await branch(0, 1);
  await using _ = cluster;
  const leader = await cluster.awaitLeader();
  const put = PutRequest.create({ key: Buffer.from('last') });
  await cluster.clock.finish(leader.propose({ $case: 'put', put }, callOf(cluster)));
  assert.equal(
    timelineHandshakeOf(cluster.eventsOf(leader.status().memberId)).claim().revision,
    leader.store.revision,
  );
});
