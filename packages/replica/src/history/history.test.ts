import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PutRequest } from '@quorate/protocol';
import type { Replica } from '../replica.ts';
import { ReplicaCluster, type ReplicaClusterOptions } from '../testing/replica-cluster.ts';

const dayMs = 86_400_000;
const call = { deadlineMs: Infinity };
const byDefault = { mode: 'default', retentionMs: dayMs, minVersions: 10 } as const;

async function found(options: ReplicaClusterOptions) {
  const cluster = await ReplicaCluster.start({ tickMs: 50, ...options });
  await cluster.clock.finish((await cluster.awaitLeader()).clusterVersion.raiseBeforeServing(call));
  return cluster;
}

/** Returns the wall-clock time of the writes. */
async function write(cluster: ReplicaCluster, count = 1) {
  const leader = await cluster.awaitLeader();
  const puts = Array.from({ length: count }, () =>
    leader.propose({ $case: 'put', put: PutRequest.create({ key: Uint8Array.of(1) }) }, call),
  );
  await cluster.clock.finish(Promise.all(puts));
  return cluster.clock.wallMs();
}

async function restart(cluster: ReplicaCluster, meanwhile: () => unknown = () => {}) {
  await cluster.close();
  meanwhile();
  for (const id of cluster.ids) await cluster.open(id);
  const leader = await cluster.awaitLeader();
  await cluster.clock.advance(10);
  return leader;
}

const wallTimeOf = (member: Replica, revision: number) =>
  member.revisionTimes.spans().find((span) => span.revision === revision)?.fromMs;

test('the cluster remembers when, through the loss of its leader and a restart, and logs nothing while idle', async () => {
  await using cluster = await found({ members: 3 });
  const first = await write(cluster);
  await cluster.clock.advance(100);
  await cluster.stop((await cluster.awaitLeader()).status().memberId);
  const second = await write(cluster);
  await cluster.clock.advance(2_500);
  const leader = await restart(cluster);
  const { lastIndex } = leader.status();
  await cluster.clock.advance(3_000);
  assert.equal(leader.status().lastIndex, lastIndex);
  for (const member of [1, 2, 3].map((number) => cluster.member(number))) {
    assert.deepEqual([wallTimeOf(member, 2), wallTimeOf(member, 3)], [first + 1, second + 1]);
  }
});

test('a follower does not take its revision for the latest while the leader is silent', async () => {
  await using cluster = await found({ members: 3 });
  await write(cluster);
  await cluster.clock.advance(200);
  const { memberId } = (await cluster.awaitLeader()).status();
  const follower = cluster.member(cluster.member(1).status().memberId === memberId ? 2 : 1);
  await cluster.stop(memberId);
  const stoppedMs = cluster.clock.wallMs();
  await cluster.clock.advance(300);
  assert.equal(follower.status().leader, memberId);
  const untilMs = follower.revisionTimes.spans().at(-1)?.untilMs ?? 0;
  assert(stoppedMs - 100 <= untilMs && untilMs <= stoppedMs);
});

test('a program that runs for milliseconds keeps a day, and at least so many versions', async () => {
  let aheadMs = 0;
  await using cluster = await found({ members: 1, retention: byDefault, clockAheadMs: () => aheadMs });
  const compacted = [];
  for (const writes of [30, 30, 0, 0]) {
    await write(cluster, writes);
    compacted.push((await restart(cluster, () => (aheadMs += 0.6 * dayMs))).store.compactedRevision);
  }
  assert.deepEqual(compacted, [0, 31, 51, 51]);
});

for (const [retention, expected] of [
  [byDefault, 0],
  [{ mode: 'periodic', retentionMs: dayMs }, 31],
  [{ mode: 'revision', revisions: 5 }, 26],
] as const) {
  test(`an upgraded store with the retention "${retention.mode}" is compacted at ${expected}`, async () => {
    let [aheadMs, max] = [0, 3];
    await using cluster = await found({
      members: 1,
      retention,
      clockAheadMs: () => aheadMs,
      versionPolicy: () => ({ max }),
    });
    await write(cluster, 30);
    const member = await restart(cluster, () => (max = 6));
    await cluster.clock.finish(member.clusterVersion.raiseBeforeServing(call));
    // The first command after the raise gives the old revisions a time.
    await cluster.clock.finish(member.sessions.open(0, call));
    assert.equal((await restart(cluster, () => (aheadMs = 2 * dayMs))).store.compactedRevision, expected);
  });
}

test('a clock that jumps ahead and returns compacts nothing, and spoils no other time', async () => {
  let aheadMs = 0;
  const retention = { mode: 'periodic', retentionMs: 10_000 } as const;
  await using cluster = await found({
    members: 1,
    retention,
    clockAheadMs: () => aheadMs,
  });
  const timestamps = [];
  for (aheadMs of [0, 365 * dayMs, 0]) {
    await cluster.clock.advance(100);
    timestamps.push(1 + (await write(cluster)));
    await cluster.clock.advance(2_500);
  }
  const member = cluster.member(1);
  assert.deepEqual(
    [2, 3, 4].map((revision) => wallTimeOf(member, revision)),
    [timestamps[0], timestamps[2], timestamps[2]],
    'of the write under the wrong clock, only its end is known',
  );
  assert.equal(member.store.compactedRevision, 0);
  await cluster.clock.until(() => member.store.compactedRevision === 4, 20_000);
});

for (const days of [365, -365]) {
  test(`a leader that starts with a clock ${days} days ahead is outvoted`, async () => {
    let aheadMs = 0;
    await using cluster = await found({
      members: 3,
      retention: byDefault,
      clockAheadMs: (member) => (member === 1 ? aheadMs : 0),
      health: (member) => ({ leaderPriority: member === 1 ? 1 : 0 }),
    });
    await write(cluster, 30);
    await cluster.clock.advance(1_500);
    await restart(cluster, () => (aheadMs = days * dayMs));
    await cluster.clock.until(() => cluster.member(1).status().role === 'leader');
    const dateMs = await write(cluster);
    await cluster.clock.advance(3_000);
    assert.deepEqual(
      [wallTimeOf(cluster.member(2), 32), cluster.member(2).store.compactedRevision],
      [dateMs + 1, 0],
    );
  });
}
