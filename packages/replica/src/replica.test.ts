import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommandBody } from '@quorate/kv';
import { PutRequest, RangeRequest } from '@quorate/protocol';
import { toMemberId } from '@quorate/raft';
import type { Replica } from './replica.ts';
import { ReplicaCluster } from './testing/replica-cluster.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

function put(key: string, value: string): CommandBody {
  return {
    $case: 'put',
    put: PutRequest.create({ key: encoder.encode(key), value: encoder.encode(value) }),
  };
}

function valueOf(replica: Replica, key: string): string | undefined {
  const { kvs } = replica.store.range(RangeRequest.create({ key: encoder.encode(key) }));
  return kvs[0] === undefined ? undefined : decoder.decode(kvs[0].value);
}

const call = (cluster: ReplicaCluster, ms: number) => ({ deadlineMs: cluster.clock.monotonicMs() + ms });

test('a caller learns at once that its write is in the queue', async () => {
  await using cluster = await ReplicaCluster.start({ members: 1 });
  const leader = await cluster.awaitLeader();
  let queued = 0;
  const ordered = { ...call(cluster, 1000), onQueued: () => (queued += 1) };
  const answer = leader.propose(put('k', 'v'), ordered);
  assert.equal(queued, 1);
  await cluster.clock.finish(answer);
});

for (const replication of ['vanilla', 'pipelined'] as const) {
  test(`${replication}: a write through any member is seen by a linearizable read on every member`, async () => {
    await using cluster = await ReplicaCluster.start({ members: 3, replication });
    await cluster.awaitLeader();
    for (const number of [1, 2, 3]) {
      const writer = cluster.member(number);
      assert.equal(
        await cluster.clock.outcome(writer.propose(put('k', `v${number}`), call(cluster, 1000))),
        'done',
      );
      for (const reader of [1, 2, 3].map((other) => cluster.member(other))) {
        const read = reader.linearize(call(cluster, 1000));
        assert.equal(await cluster.clock.outcome(read), 'done');
        assert.equal(valueOf(reader, 'k'), `v${number}`);
      }
    }
  });
}

for (const replication of ['vanilla', 'pipelined', 'nilext'] as const) {
  test(`${replication}: a group keeps its order if the first of two forwarded messages is lost`, async () => {
    await using cluster = await ReplicaCluster.start({ members: 3, replication });
    const { clock } = cluster;
    const leader = (await cluster.awaitLeader()).status().memberId;
    const follower = cluster.member(leader === 1n ? 2 : 1);
    const ordered = { ...call(cluster, 60_000), group: {} };
    await clock.finish(follower.propose(put('k', 'old'), ordered));
    const events = cluster.eventsOf(leader);
    const receive = events.receive.bind(events);
    let forwarded = 0;
    events.receive = (message) => {
      if (message.type !== 'forwarded-proposals' || (forwarded += 1) > 1) receive(message);
    };
    const first = follower.propose(put('k', 'first'), ordered);
    await clock.advance(50);
    const second = follower.propose(put('k', 'second'), ordered);
    await clock.finish(follower.propose(put('other', 'v'), call(cluster, 1000)));
    assert.equal(forwarded, 2);
    await cluster.stop(leader);
    await clock.finish(Promise.all([first, second]));
    assert.equal(valueOf(follower, 'k'), 'second');
  });
}

test('a leader that stands still counts a late heartbeat for each peer', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  await cluster.awaitLeader();
  const { clock } = cluster;
  const members = [1, 2, 3].map((number) => cluster.member(number));
  const late = (): number[] => members.map((member) => member.measures().lateHeartbeats);
  await clock.advance(1_000);
  assert.deepEqual(late(), [0, 0, 0]);
  const expected = members.map((member) => (member.status().role === 'leader' ? 2 : 0));
  const monotonicMs = clock.monotonicMs.bind(clock);
  clock.monotonicMs = () => monotonicMs() + 150;
  await clock.advance(1_000);
  assert.deepEqual(late(), expected);
});

test('a cluster of one leads at once, without waiting for an election timeout', async () => {
  await using cluster = await ReplicaCluster.start({ members: 1 });
  await cluster.clock.settling(cluster.member(1).propose(put('k', 'v'), call(cluster, 1000)));
});

test('requests wait for a leader, and fail at their deadline without one', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  const early = cluster.member(1).propose(put('early', 'v'), call(cluster, 5000));
  assert.equal(await cluster.clock.outcome(early), 'done', 'it waited for the first election');
  cluster.disconnect(toMemberId(2n));
  cluster.disconnect(toMemberId(3n));
  await cluster.clock.advance(500);
  assert.equal(
    await cluster.clock.outcome(cluster.member(1).propose(put('late', 'v'), call(cluster, 300))),
    'no-leader',
  );
  const read = cluster.member(1).linearize(call(cluster, 300));
  assert.equal(await cluster.clock.outcome(read), 'no-leader');
});

test('a refused read is not retried in a busy loop', { timeout: 300_000 }, async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  const { memberId } = (await cluster.awaitLeader()).status();
  const [reader] = cluster.ids.filter((id) => id !== memberId).map((id) => cluster.member(Number(id)));
  assert.ok(reader !== undefined);
  await cluster.stop(memberId);
  await cluster.open(memberId);
  assert.equal(reader.status().leader, memberId, 'it has not noticed that its leader started anew');
  assert.equal(await cluster.clock.outcome(reader.linearize(call(cluster, 10_000))), 'done');
});

test('a write whose leader is lost has an unknown outcome', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  const leader = await cluster.awaitLeader();
  cluster.disconnect(leader.status().memberId);
  const lost = leader.propose(put('k', 'lost'), call(cluster, 300));
  assert.equal(await cluster.clock.outcome(lost), 'unknown-outcome');
});

test('a write that the next term shows to be lost is proposed again, and applied once', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  const old = await cluster.awaitLeader();
  const { memberId } = old.status();
  cluster.disconnect(memberId);
  const write = old.propose(put('k', 'v'), call(cluster, 10_000));
  const next = await cluster.awaitLeader();
  assert.notEqual(next, old);
  cluster.reconnect(memberId);
  assert.equal(await cluster.clock.outcome(write), 'done');
  const { kvs } = old.store.range(RangeRequest.create({ key: encoder.encode('k') }));
  assert.equal(kvs[0]?.version, 1);
});

test('a write that could not be sent to the leader is sent when they are connected', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  const leader = await cluster.awaitLeader();
  const { memberId, term } = leader.status();
  const id = cluster.ids.find((other) => other !== memberId) ?? memberId;
  cluster.unconnected.add(id);
  const write = cluster.member(Number(id)).propose(put('k', 'v'), call(cluster, 1000));
  await cluster.clock.advance(30);
  cluster.unconnected.delete(id);
  assert.equal(await cluster.clock.outcome(write), 'done');
  assert.equal(leader.status().term, term, 'nobody had to be elected for that');
});

test('a read that could not be sent to the leader is sent at the first tick after they are connected', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  const { memberId } = (await cluster.awaitLeader()).status();
  const id = cluster.ids.find((other) => other !== memberId) ?? memberId;
  cluster.unconnected.add(id);
  // A request without an answer is retried only after 50 ms.
  const read = cluster.member(Number(id)).linearize(call(cluster, 40));
  await cluster.clock.advance(15);
  cluster.unconnected.delete(id);
  assert.equal(await cluster.clock.outcome(read), 'done');
});

test('a restarted member replays its log and has all acknowledged writes', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  await cluster.awaitLeader();
  for (let count = 0; count < 20; count += 1) {
    await cluster.clock.outcome(cluster.member(1).propose(put(`k${count}`, 'v'), call(cluster, 1000)));
  }
  for (const id of cluster.ids) {
    await cluster.stop(id);
  }
  for (const id of cluster.ids) {
    await cluster.open(id);
  }
  await cluster.clock.outcome(cluster.member(2).linearize(call(cluster, 5000)));
  assert.equal(valueOf(cluster.member(2), 'k19'), 'v');
});

test('leadership moves to the named voter, and only from the leader', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  const leader = await cluster.awaitLeader();
  const other = cluster.ids.find((id) => id !== leader.status().memberId);
  assert.ok(other !== undefined);
  await assert.rejects(leader.transferLeadership(toMemberId(99n), call(cluster, 1000)), {
    code: 'bad-transferee',
  });
  await assert.rejects(cluster.member(Number(other)).transferLeadership(other, call(cluster, 1000)), {
    code: 'not-leader',
  });
  const moved = leader.transferLeadership(other, call(cluster, 1000));
  assert.equal(await cluster.clock.outcome(moved), 'done');
  assert.equal((await cluster.awaitLeader()).status().memberId, other);
});

test('any member can ask the leader to hand over leadership', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  const leader = (await cluster.awaitLeader()).status().memberId;
  const [to, third] = cluster.ids.filter((id) => id !== leader);
  assert.ok(to !== undefined && third !== undefined);
  const asked = cluster.member(Number(third));
  const refused = asked.requestLeadershipTransfer(toMemberId(99n), call(cluster, 1000));
  assert.equal(await cluster.clock.outcome(refused), 'bad-transferee');
  const moved = asked.requestLeadershipTransfer(to, call(cluster, 1000));
  assert.equal(await cluster.clock.outcome(moved), 'done');
  assert.equal((await cluster.awaitLeader()).status().memberId, to);
  const repeated = asked.requestLeadershipTransfer(to, call(cluster, 1000));
  assert.equal(await cluster.clock.outcome(repeated), 'done', 'it leads already');
  for (const id of [leader, to]) await cluster.stop(id);
  const lonely = asked.requestLeadershipTransfer(leader, call(cluster, 5000));
  assert.equal(await cluster.clock.outcome(lonely), 'no-leader');
});

test('a request beyond a limit is refused and has no effect', async () => {
  await using cluster = await ReplicaCluster.start({
    members: 1,
    limits: { requestMaxBytes: 200, pendingProposalsMax: 1 },
  });
  const member = cluster.member(1);
  await assert.rejects(member.propose(put('k', 'v'.repeat(300)), call(cluster, 1000)), {
    code: 'request-too-large',
  });
  const first = member.propose(put('k', 'first'), call(cluster, 1000));
  await assert.rejects(member.propose(put('k', 'second'), call(cluster, 1000)), { code: 'overloaded' });
  assert.equal(await cluster.clock.outcome(first), 'done');
  assert.equal(valueOf(member, 'k'), 'first');
});

test('a failed fsync stops the member, which acknowledges nothing afterwards', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  const leader = await cluster.awaitLeader();
  const disk = cluster.disks[Number(leader.status().memberId) - 1];
  assert.ok(disk !== undefined);
  disk.fault = (operation) => (operation.kind === 'sync' ? { kind: 'fail', code: 'EIO' } : null);
  const write = leader.propose(put('k', 'v'), call(cluster, 1000));
  assert.equal(await cluster.clock.outcome(write), 'unknown-outcome');
  assert.match((await leader.failed).message, /EIO|disk/);
  await assert.rejects(leader.propose(put('k', 'v'), call(cluster, 1000)), { code: 'stopped' });
});

test('a member that closes answers every caller with what is known of its request', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  const leader = await cluster.awaitLeader();
  const { memberId } = leader.status();
  cluster.disconnect(memberId);
  const write = leader.propose(put('k', 'v'), call(cluster, 10_000));
  const read = leader.linearize(call(cluster, 10_000));
  await cluster.clock.advance(1);
  const [wrote, readEnded] = [cluster.clock.outcome(write), cluster.clock.outcome(read)];
  await cluster.stop(memberId);
  assert.deepEqual([await wrote, await readEnded], ['unknown-outcome', 'stopped']);
});
