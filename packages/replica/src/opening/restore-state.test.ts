import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommandBody } from '@quorate/kv';
import { PutRequest } from '@quorate/protocol';
import { type MemberId, toMemberId } from '@quorate/raft';
import { MemoryFileSystem } from '@quorate/storage/testing';
import type { Replica } from '../replica.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

const options = {
  members: 3,
  compaction: { entries: 20, bytes: 1_000_000, tailEntries: 5, tailBytes: 1_000_000 },
  transfer: { chunkMaxBytes: 100, patienceMs: 1_000, offerMs: 300, retryMs: 20, callTimeoutMs: 200 },
};

async function write(cluster: ReplicaCluster, member: Replica, count: number): Promise<void> {
  for (let written = 0; written < count; written += 1) {
    const put = PutRequest.create({
      key: Buffer.from(`key ${written % 7}`),
      value: Buffer.alloc(20, written),
    });
    const body: CommandBody = { $case: 'put', put };
    await cluster.clock.settling(member.propose(body, { deadlineMs: cluster.clock.monotonicMs() + 5_000 }));
  }
}

/** Writes until every log has lost its beginning. */
async function compactAll(cluster: ReplicaCluster): Promise<void> {
  await write(cluster, await cluster.awaitLeader(), 30);
  await cluster.clock.until(() =>
    cluster.ids.every((id) => cluster.member(Number(id)).status().firstIndex > 1),
  );
}

function fileSystemOf(cluster: ReplicaCluster, id: MemberId): MemoryFileSystem {
  const disk = cluster.disks[cluster.ids.indexOf(id)];
  assert.ok(disk !== undefined);
  return new MemoryFileSystem(disk);
}

async function snapshotsOf(cluster: ReplicaCluster, id: MemberId): Promise<readonly string[]> {
  return fileSystemOf(cluster, id).list('/snapshot');
}

async function assertSame(cluster: ReplicaCluster, member: Replica): Promise<void> {
  const leader = await cluster.awaitLeader();
  await cluster.clock.until(() => member.store.appliedIndex === leader.store.appliedIndex);
  assert.equal(member.store.digest(), leader.store.digest());
}

function followerOf(cluster: ReplicaCluster, leader: Replica): MemberId {
  const id = cluster.ids.find((each) => each !== leader.status().memberId);
  assert.ok(id !== undefined);
  return id;
}

test('a damaged snapshot file is quarantined, and the state machine comes from another member', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  await compactAll(cluster);
  const id = followerOf(cluster, leader);
  await cluster.stop(id);
  const [name = ''] = (await snapshotsOf(cluster, id)).filter((each) => each.endsWith('.snapshot'));
  const file = await fileSystemOf(cluster, id).open(`/snapshot/${name}`, 'write');
  const size = await file.size();
  await file.write(Uint8Array.of(0x55, 0xaa, 0x55), Math.floor(size / 2));
  await file.sync();
  await file.close();
  await write(cluster, leader, 3);

  const again = await cluster.open(id);
  await assertSame(cluster, again);
  const left = await snapshotsOf(cluster, id);
  assert.equal(left.filter((each) => each.endsWith('.damaged')).length, 1, left.join(' '));
  await write(cluster, again, 30);
  assert.ok(
    (await snapshotsOf(cluster, id)).some((each) => each.endsWith('.damaged')),
    'it is never removed',
  );
});

test('a lost state machine comes from another member, and the vote and the log stay', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  await compactAll(cluster);
  const id = followerOf(cluster, leader);
  const { term, lastIndex } = cluster.member(Number(id)).status();
  await cluster.stop(id);
  for (const name of await snapshotsOf(cluster, id)) {
    await fileSystemOf(cluster, id).remove(`/snapshot/${name}`);
  }
  const again = await cluster.open(id);
  assert.ok(again.status().lastIndex >= lastIndex);
  assert.ok(again.status().term >= term);
  await assertSame(cluster, again);
});

test('a cluster of one that has lost its state machine reports it', async () => {
  await using cluster = await ReplicaCluster.start({ ...options, members: 1 });
  await compactAll(cluster);
  const id = toMemberId(1n);
  await cluster.stop(id);
  for (const name of await snapshotsOf(cluster, id)) {
    await fileSystemOf(cluster, id).remove(`/snapshot/${name}`);
  }
  await assert.rejects(cluster.open(id), { code: 'inconsistent-data', message: /restore a backup/ });
});

test('a corrupt member fetches a snapshot, restarts with it, and its alarm is cleared; a leader transfers leadership first', async () => {
  for (const whom of ['follower', 'leader'] as const) {
    for (const isCompacted of [true, false]) {
      {
        await using cluster = await ReplicaCluster.start({ ...options, corruptionCheckIntervalMs: 20 });
        const leader = await cluster.awaitLeader();
        if (isCompacted) await compactAll(cluster);
        else await write(cluster, leader, 3);
        for (const id of cluster.ids) await cluster.member(Number(id)).store.sync();
        const id = whom === 'leader' ? leader.status().memberId : followerOf(cluster, leader);
        const sick = cluster.member(Number(id));
        const [record] = cluster.engine(Number(id)).readFrom(1, 1);
        assert.ok(record !== undefined);
        record.value[0] = (record.value[0] ?? 0) ^ 1;
        const failure: Error[] = [];
        void sick.failed.then((error) => failure.push(error));
        await cluster.clock.until(() => failure.length > 0);
        assert.equal(Reflect.get(failure[0] ?? {}, 'code'), 'corrupt');
        assert.equal(sick.status().role, 'follower');
        const snapshots = (await snapshotsOf(cluster, id)).filter((name) => name.endsWith('.snapshot'));
        assert.equal(snapshots.length, 1, 'what replaces its data is on its disk, and nothing else');
        await cluster.stop(id);
        // Nobody else is needed to start again.
        const others = cluster.ids.filter((each) => each !== id);
        for (const other of others) cluster.disconnect(other);
        const again = await cluster.open(id);
        for (const other of others) cluster.reconnect(other);
        const members = cluster.ids.map((each) => cluster.member(Number(each)));
        await cluster.clock.until(() => members.every(({ store }) => store.alarms().length === 0));
        assert.equal(again.isIsolated, false);
        await assertSame(cluster, again);
        await cluster.clock.advance(500);
        assert.ok(
          members.every(({ store }) => store.alarms().length === 0),
          'and it stays so',
        );
      }
    }
  }
});

test('a corrupt member keeps its records while no other member has a snapshot for it', async () => {
  await using cluster = await ReplicaCluster.start({ ...options, corruptionCheckIntervalMs: 20 });
  const leader = await cluster.awaitLeader();
  await compactAll(cluster);
  for (const id of cluster.ids) await cluster.member(Number(id)).store.sync();
  const id = followerOf(cluster, leader);
  const sick = cluster.member(Number(id));
  const [record] = cluster.engine(Number(id)).readFrom(1, 1);
  assert.ok(record !== undefined);
  const { revision } = sick.store;
  let hasFailed = false;
  void sick.failed.then(() => {
    hasFailed = true;
  });
  // Whoever asks for a snapshot is cut off from everybody.
  cluster.onAsked = () => {
    if (cluster.asked.at(-1)?.request.type === 'snapshot-open') cluster.disconnect(id);
  };
  record.value[0] = (record.value[0] ?? 0) ^ 1;
  await cluster.clock.until(() => cluster.asked.some(({ request }) => request.type === 'snapshot-open'));
  await cluster.clock.advance(5_000);
  assert.equal(hasFailed, false);
  assert.equal(sick.store.revision, revision);
  cluster.onAsked = () => undefined;
  cluster.reconnect(id);
  await cluster.clock.until(() => hasFailed);
});
