import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PutRequest } from '@quorate/protocol';
import type { MemberId, Message } from '@quorate/raft';
import { MemoryFileSystem } from '@quorate/storage/testing';
import type { Replica } from '../replica.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

const transfer = { chunkMaxBytes: 100, patienceMs: 1_000, offerMs: 300, retryMs: 20, callTimeoutMs: 200 };
const options = {
  members: 3,
  compaction: { entries: 20, bytes: 1_000_000, tailEntries: 5, tailBytes: 1_000_000 },
  transfer,
};

let nextKey = 0;

/** Puts so many keys, each as an entry of its own. */
async function write(
  cluster: ReplicaCluster,
  member: Replica,
  count: number,
  valueBytes = 20,
): Promise<void> {
  for (let written = 0; written < count; written += 1) {
    nextKey += 1;
    const put = PutRequest.create({
      key: Buffer.from(`key ${nextKey % 50}`),
      value: Buffer.alloc(valueBytes, nextKey),
    });
    let ended = false;
    const answer = member
      .propose({ $case: 'put', put }, { deadlineMs: cluster.clock.monotonicMs() + 10_000 })
      .finally(() => {
        ended = true;
      });
    answer.catch(() => undefined);
    await cluster.clock.until(() => ended);
    await answer;
  }
}

function anotherThan(cluster: ReplicaCluster, member: Replica): MemberId {
  const { memberId } = member.status();
  const other = cluster.ids.find((id) => id !== memberId);
  assert.ok(other !== undefined);
  return other;
}

test('a log loses its beginning, but for a tail', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  await write(cluster, leader, 30);
  await cluster.clock.until(() => leader.status().firstIndex > 1);
  const { firstIndex, appliedIndex } = leader.status();
  assert.ok(
    firstIndex >= 16 && firstIndex <= appliedIndex - 4,
    `it starts at ${firstIndex} of ${appliedIndex}`,
  );
  for (const id of cluster.ids) {
    await cluster.clock.until(() => cluster.member(Number(id)).status().firstIndex > 1);
  }
});

test('a member starts from its snapshot and the rest of its log', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  await write(cluster, leader, 30);
  await cluster.clock.until(() => leader.status().firstIndex > 1);
  const { memberId, appliedIndex } = leader.status();
  const digest = leader.store.digest();
  await cluster.stop(memberId);
  const again = await cluster.open(memberId);
  await cluster.clock.until(() => again.status().appliedIndex >= appliedIndex);
  await cluster.awaitLeader();
  const others = cluster.ids.map((id) => cluster.member(Number(id)));
  await cluster.clock.until(() =>
    others.every((one) => one.status().appliedIndex === again.status().appliedIndex),
  );
  assert.equal(again.store.digest(), digest);
});

test('a follower that was away for long is sent a snapshot, and goes on after it', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  const away = anotherThan(cluster, leader);
  await cluster.stop(away);
  await write(cluster, leader, 60);
  await cluster.clock.until(() => leader.status().firstIndex > 20);
  const back = await cluster.open(away);
  await cluster.clock.until(() => back.status().appliedIndex === leader.status().appliedIndex);
  assert.ok(back.status().firstIndex > 20, 'it got there by a snapshot');
  assert.equal(back.store.digest(), leader.store.digest());
  await write(cluster, back, 3);
  await cluster.clock.until(() => back.status().appliedIndex === leader.status().appliedIndex);
  assert.equal(back.store.digest(), leader.store.digest());
});

for (const end of ['its time is over', 'it falls silent'])
  test(`the log waits for a follower that lags after its snapshot, until ${end}`, async (t) => {
    await using cluster = await ReplicaCluster.start({
      ...options,
      transfer: { ...transfer, leaseMs: 3_000 },
    });
    const leader = await cluster.awaitLeader();
    const away = anotherThan(cluster, leader);
    const firstAfterWrites = async (): Promise<number> => {
      await write(cluster, leader, 40);
      await cluster.clock.advance(300);
      return leader.status().firstIndex;
    };
    await cluster.stop(away);
    assert.ok((await firstAfterWrites()) > 20);
    const back = await cluster.open(away);
    await cluster.clock.until(() => back.status().appliedIndex === leader.status().appliedIndex);
    assert.ok((await firstAfterWrites()) > 55, 'a follower that keeps up holds nothing');
    const { lastIndex } = back.status();
    const events = cluster.eventsOf(away);
    const receive = events.receive.bind(events);
    t.mock.method(
      events,
      'receive',
      (message: Message) => message.type === 'append-request' || receive(message),
    );
    for (let round = 0; round < 3; round++) assert.equal(await firstAfterWrites(), lastIndex + 1);
    const disk = cluster.disks[cluster.ids.indexOf(leader.status().memberId)]!;
    assert.equal((await new MemoryFileSystem(disk).list('/snapshot')).length, 1);
    if (end === 'it falls silent') await cluster.stop(away);
    await cluster.clock.advance(end === 'it falls silent' ? 200 : 3_000);
    assert.ok((await firstAfterWrites()) > lastIndex + 40);
  });

test('a follower that was away for a while needs no snapshot', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  await write(cluster, leader, 16);
  const away = anotherThan(cluster, leader);
  const before = cluster.member(Number(away)).status();
  await cluster.stop(away);
  await write(cluster, leader, 4);
  await cluster.clock.until(() => leader.status().firstIndex > 1);
  assert.ok(leader.status().firstIndex <= before.lastIndex + 1, 'the tail reaches back to what it needs');
  const back = await cluster.open(away);
  await cluster.clock.until(() => back.status().appliedIndex === leader.status().appliedIndex);
  assert.ok(!cluster.asked.some(({ request }) => request.type.startsWith('snapshot')));
});

test('a transfer goes on where it was when the member that receives it is started again', async () => {
  await using cluster = await ReplicaCluster.start({
    ...options,
    transfer: { ...transfer, chunkMaxBytes: 5000 },
  });
  const leader = await cluster.awaitLeader();
  const away = anotherThan(cluster, leader);
  await cluster.stop(away);
  await write(cluster, leader, 150, 900);
  await cluster.clock.until(() => leader.status().firstIndex > 20);
  const reads = (): number[] =>
    cluster.asked.flatMap(({ from, request }) =>
      from === away && request.type === 'snapshot-read' ? [request.offset] : [],
    );
  cluster.onAsked = () => {
    if (reads().length > 20) cluster.disconnect(away);
  };
  await cluster.open(away);
  await cluster.clock.until(() => reads().length > 20);
  cluster.onAsked = () => undefined;
  await cluster.stop(away);
  cluster.reconnect(away);
  const before = reads().length;
  const back = await cluster.open(away);
  assert.ok(back.status().appliedIndex < 20, 'nothing is installed yet');
  await cluster.clock.until(() => back.status().appliedIndex === leader.status().appliedIndex);
  assert.equal(back.store.digest(), leader.store.digest());
  const again = reads().slice(before);
  assert.ok(again.length > 0 && Math.min(...again) > 60_000, 'what had come is not fetched again');
});

test('the log of a small store is compacted long before its limits', async () => {
  const compaction = { entries: 1e5, bytes: 1e9, tailEntries: 1e5, tailBytes: 1e9, followsState: true };
  const limits = { requestMaxBytes: 1e7, pendingProposalsMaxBytes: 1e7, spaceQuotaBytes: 1e9 };
  await using cluster = await ReplicaCluster.start({ members: 1, compaction, limits });
  const leader = await cluster.awaitLeader();
  await write(cluster, leader, 4, 1_000_000);
  await cluster.clock.advance(100);
  assert.equal(leader.status().firstIndex, 1);
  await write(cluster, leader, 1, 1_000_000);
  await cluster.clock.until(() => leader.status().firstIndex > 1);
});
