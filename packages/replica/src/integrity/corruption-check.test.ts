import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { CommandBody } from '@quorate/kv';
import {
  type AlarmMember,
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  CompactionRequest,
  PutRequest,
} from '@quorate/protocol';
import { toMemberId } from '@quorate/raft';
import { sliceMaxRecords } from './corruption-check.ts';
import { missingMinMs } from './missed-comparisons.ts';
import { PeerCallError, type PeerResponse } from '../peers/peer-call.ts';
import type { Replica } from '../replica.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

const options = {
  members: 3,
  corruptionCheckIntervalMs: 20,
  // An isolated leader of the test stays where it is.
  limits: { pendingProposalsMax: 10_000, pendingProposalsMaxBytes: 10_000_000 },
};

async function alarmsAt(cluster: ReplicaCluster, member: Replica): Promise<readonly AlarmMember[]> {
  await cluster.clock.until(() => member.store.alarms().length > 0);
  return member.store.alarms();
}

function put(key: string): CommandBody {
  return { $case: 'put', put: PutRequest.create({ key: Buffer.from(key), value: Buffer.from('value') }) };
}

function accuse(...members: readonly number[]): readonly CommandBody[] {
  return members.map((member) => {
    const request = { action: AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT, memberID: BigInt(member) };
    return { $case: 'alarm', alarm: request };
  });
}

async function askForSnapshot(cluster: ReplicaCluster, member: Replica): Promise<PeerResponse> {
  const { memberId } = member.status();
  const asked = cluster.eventsOf(memberId).asked(memberId, { type: 'snapshot-open', index: 0 });
  return cluster.clock.settling(asked);
}

async function write(
  cluster: ReplicaCluster,
  leader: Replica,
  bodies: readonly CommandBody[],
): Promise<void> {
  const call = { deadlineMs: cluster.clock.monotonicMs() + 10_000 };
  const done = Promise.all(bodies.map((body) => leader.propose(body, call)));
  await cluster.clock.advance(200);
  await done;
}

/** Hands every store's records to its engine, as a busy member does all the time. */
async function settle(cluster: ReplicaCluster, numbers: readonly number[]): Promise<void> {
  for (const number of numbers) await cluster.member(number).store.sync();
}

/** Changes a bit of what the member's engine keeps. */
function flip(cluster: ReplicaCluster, number: number, position: number): void {
  // The memory engine hands out the bytes that it keeps.
  const record = cluster.engine(number).read(position);
  assert.ok(record !== null);
  record.value[0] = (record.value[0] ?? 0) ^ 1;
}

function numberOf(member: Replica): number {
  return Number(member.status().memberId);
}

function followersOf(leader: Replica): readonly number[] {
  return [1, 2, 3].filter((number) => number !== numberOf(leader));
}

test('there is no alarm without corruption, while members write, compact and free space independently', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  for (let round = 0; round < 10; round += 1) {
    const keys = Array.from({ length: 30 }, (_, key) => put(`key ${key}`));
    const { revision } = leader.store;
    const compaction = CompactionRequest.create({ revision });
    await write(cluster, leader, [...keys, { $case: 'compaction', compaction }]);
    cluster.member(1 + (round % 3)).store.removeCompacted(5);
  }
  await cluster.clock.advance(500);
  assert.deepEqual(leader.store.alarms(), []);
});

test('a changed bit in an engine raises the alarm for that member', async () => {
  for (const whom of ['follower', 'leader'] as const) {
    {
      await using cluster = await ReplicaCluster.start(options);
      const leader = await cluster.awaitLeader();
      await write(cluster, leader, [put('a'), put('b'), put('c')]);
      await settle(cluster, [1, 2, 3]);
      const number = whom === 'leader' ? numberOf(leader) : (followersOf(leader)[0] ?? 0);
      flip(cluster, number, 2);
      const alarms = await alarmsAt(cluster, leader);
      assert.deepEqual(alarms, [{ memberID: BigInt(number), alarm: AlarmType.CORRUPT }]);
      await cluster.clock.advance(100);
      assert.equal(cluster.member(number).isIsolated, true);
      const others = [1, 2, 3].filter((other) => other !== number);
      assert.ok(others.every((other) => !cluster.member(other).isIsolated));
    }
  }
});

test('a lost record is detected, even the last one', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  await write(cluster, leader, [put('a'), put('b'), put('c')]);
  await settle(cluster, [1, 2, 3]);
  const [number = 0] = followersOf(leader);
  cluster.engine(number).commit({ records: [], removedPositions: [3], facts: [], removedFacts: [] });
  const [alarm] = await alarmsAt(cluster, leader);
  assert.equal(alarm?.memberID, BigInt(number));
});

test('a large store is compared slice by slice', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  const count = 2 * sliceMaxRecords + 10;
  for (let first = 0; first < count; first += 500) {
    await write(
      cluster,
      leader,
      Array.from({ length: 500 }, (_, key) => put(`key ${first + key}`)),
    );
  }
  await settle(cluster, [1, 2, 3]);
  const [number = 0] = followersOf(leader);
  flip(cluster, number, count);
  const [alarm] = await alarmsAt(cluster, leader);
  assert.equal(alarm?.memberID, BigInt(number));
});

test('without a majority the whole cluster is accused, but only when all voters have answered', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  const [second = 0, third = 0] = followersOf(leader);
  await write(cluster, leader, [put('a')]);
  await settle(cluster, [1, 2, 3]);
  cluster.disconnect(leader.status().configuration.addresses[third - 1]?.id ?? leader.status().memberId);
  flip(cluster, second, 1);
  await cluster.clock.advance(1_000);
  assert.deepEqual(leader.store.alarms(), []);
  const record = cluster.engine(third).read(1);
  assert.ok(record !== null);
  record.value[0] = 0;
  cluster.reconnect(leader.status().configuration.addresses[third - 1]?.id ?? leader.status().memberId);
  assert.deepEqual(await alarmsAt(cluster, leader), [{ memberID: 0n, alarm: AlarmType.CORRUPT }]);
  await cluster.clock.advance(100);
  assert.ok([1, 2, 3].every((number) => cluster.member(number).isIsolated));
  const call = { deadlineMs: cluster.clock.monotonicMs() + 1_000 };
  const asked = leader.callPeer(toMemberId(BigInt(second)), { type: 'snapshot-open', index: 0 }, call);
  await assert.rejects(cluster.clock.settling(asked), (error) => {
    assert.ok(error instanceof PeerCallError);
    return error.refusal?.code === 'corrupt';
  });
});

test('falsely accused members compare their records and keep them', async () => {
  for (const accused of [[1], [1, 2], [1, 2, 3], [0], [3, 0, 1]]) {
    {
      await using cluster = await ReplicaCluster.start(options);
      const leader = await cluster.awaitLeader();
      await write(cluster, leader, [put('a'), put('b'), put('c')]);
      const failures: Error[] = [];
      for (const number of [1, 2, 3])
        void cluster.member(number).failed.then((error) => failures.push(error));
      await write(cluster, leader, accuse(...accused));
      const members = [1, 2, 3].map((number) => cluster.member(number));
      await cluster.clock.until(() => members.every(({ store }) => store.alarms().length === 0));
      await write(cluster, leader, [put('d')]);
      await cluster.clock.advance(100);
      assert.deepEqual(failures, []);
      assert.deepEqual(
        members.map(({ store }) => store.revision),
        [5, 5, 5],
      );
      const asked = cluster.asked.filter(({ request }) => request.type === 'snapshot-open');
      assert.deepEqual(asked, [], 'nobody wanted the data of another one');
    }
  }
});

test('an accused member waits for a majority to compare with, and keeps its data', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  await write(cluster, leader, [put('a')]);
  await settle(cluster, [1, 2, 3]);
  const [second = 0, third = 0] = followersOf(leader);
  cluster.disconnect(toMemberId(BigInt(third)));
  flip(cluster, second, 1);
  await write(cluster, leader, accuse(numberOf(leader)));
  await cluster.clock.advance(2_000);
  assert.ok(leader.isIsolated);
  assert.equal(leader.store.revision, 2);
  await assert.rejects(askForSnapshot(cluster, leader), { code: 'corrupt' });
  cluster.reconnect(toMemberId(BigInt(third)));
  await cluster.clock.until(() => !leader.isIsolated);
  assert.ok(cluster.member(second).isIsolated);
});

test('an accused member that differs from no other gives snapshots to members that are needed for a majority', async () => {
  await using cluster = await ReplicaCluster.start({ ...options, members: 2 });
  const leader = await cluster.awaitLeader();
  await write(cluster, leader, [put('a')]);
  const [second = 0] = followersOf(leader);
  // At once, or the two would find that they have the same.
  const cutOff = (): void => {
    if (leader.isIsolated) cluster.disconnect(toMemberId(BigInt(second)));
    else cluster.clock.defer(cutOff);
  };
  cutOff();
  await write(cluster, leader, accuse(numberOf(leader)));
  await cluster.clock.advance(10_000);
  assert.ok(leader.isIsolated);
  assert.equal((await askForSnapshot(cluster, leader)).type, 'snapshot-open');
});

test('an accusation of the whole cluster does not hide the corrupt member', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  await write(cluster, leader, [put('a'), put('b'), put('c')]);
  await settle(cluster, [1, 2, 3]);
  const [number = 0] = followersOf(leader);
  const sick = cluster.member(number);
  const failures: Error[] = [];
  void sick.failed.then((error) => failures.push(error));
  flip(cluster, number, 2);
  await write(cluster, leader, accuse(0, 1, 2, 3));
  await cluster.clock.until(() => failures.length > 0);
  assert.equal(Reflect.get(failures[0] ?? {}, 'code'), 'corrupt');
  await cluster.clock.until(() => leader.store.alarms().length === 1);
  assert.deepEqual(leader.store.alarms(), [{ memberID: BigInt(number), alarm: AlarmType.CORRUPT }]);
});

test('the only member of a cluster clears an alarm against itself', async () => {
  await using cluster = await ReplicaCluster.start({ ...options, members: 1 });
  const leader = await cluster.awaitLeader();
  await write(cluster, leader, [put('a'), ...accuse(1, 0)]);
  await cluster.clock.until(() => !leader.isIsolated);
  assert.equal(leader.store.revision, 2);
});

test('the check does not wait for learners, which may need a snapshot of the accused member', async () => {
  await using cluster = await ReplicaCluster.start({ ...options, members: 1 });
  const leader = await cluster.awaitLeader();
  const call = { deadlineMs: cluster.clock.monotonicMs() + 10_000 };
  const learner = { kind: 'add', name: 'n2', peerUrls: ['http://n2:2380'], becomesVoter: false } as const;
  await cluster.clock.settling(leader.changeMembership([learner], call));
  await write(cluster, leader, [put('a'), ...accuse(1)]);
  await cluster.clock.until(() => !leader.isIsolated);
  assert.equal(leader.store.revision, 2);
});

test('a slice of large values is short, and the last of them is compared too', async (t) => {
  const limits = { ...options.limits, requestMaxBytes: 300_000 };
  await using cluster = await ReplicaCluster.start({ ...options, limits });
  const leader = await cluster.awaitLeader();
  const large = PutRequest.create({ key: Buffer.from('k'), value: Buffer.alloc(256 * 1024) });
  for (let count = 0; count < 20; count += 1) await write(cluster, leader, [{ $case: 'put', put: large }]);
  await settle(cluster, [1, 2, 3]);
  const { mock } = t.mock.method(leader.store, 'openDigest');
  await cluster.clock.until(() => mock.callCount() > 2);
  assert.deepEqual(new Set(mock.calls.slice(0, 2).map(({ result }) => result.records)), new Set([16, 4]));
  const [number = 0] = followersOf(leader);
  flip(cluster, number, 20);
  const [alarm] = await alarmsAt(cluster, leader);
  assert.equal(alarm?.memberID, BigInt(number));
});

test('a false alarm is cleared although the last slice is full', async () => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  await write(
    cluster,
    leader,
    Array.from({ length: sliceMaxRecords }, (_, key) => put(`key ${key}`)),
  );
  await write(cluster, leader, accuse(0));
  await cluster.clock.advance(1_000);
  assert.deepEqual(leader.store.alarms(), []);
});

/** Writes a key that some members apply as if its entry were empty. */
async function writeWithout(
  t: TestContext,
  cluster: ReplicaCluster,
  numbers: readonly number[],
  key: string,
): Promise<void> {
  const mocks = numbers.map((number) => {
    const { store } = cluster.member(number);
    const applySlice = store.applySlice.bind(store);
    const skipping: typeof applySlice = (entries, receiver) =>
      applySlice(
        entries.map(({ index, term, data }) => ({
          index,
          term,
          data: Buffer.from(data ?? []).includes(key) ? null : data,
        })),
        receiver,
      );
    return t.mock.method(store, 'applySlice', skipping).mock;
  });
  const writer = cluster.member([1, 2, 3].find((number) => !numbers.includes(number)) ?? 0);
  await write(cluster, writer, [put(key)]);
  for (const mock of mocks) mock.restore();
}

function failedMembers(cluster: ReplicaCluster): readonly number[] {
  const failed: number[] = [];
  for (const number of [1, 2, 3]) void cluster.member(number).failed.then(() => failed.push(number));
  return failed;
}

for (const whom of ['follower', 'leader'] as const) {
  test(`a ${whom} that lacks the last write is accused and repaired`, async (t) => {
    await using cluster = await ReplicaCluster.start(options);
    const leader = await cluster.awaitLeader();
    const failed = failedMembers(cluster);
    await write(cluster, leader, [put('a')]);
    const number = whom === 'leader' ? numberOf(leader) : (followersOf(leader)[0] ?? 0);
    await writeWithout(t, cluster, [number], 'the last key');
    await cluster.clock.until(() => failed.length > 0);
    assert.deepEqual(failed, [number]);
    const other = cluster.member(1 + (number % 3));
    assert.deepEqual(other.store.alarms(), [{ memberID: BigInt(number), alarm: AlarmType.CORRUPT }]);
  });
}

for (const count of [2, sliceMaxRecords + 2]) {
  test(`followers that lack the same write and differ in record ${count} do not overwrite the leader`, async (t) => {
    await using cluster = await ReplicaCluster.start({ ...options, corruptionCheckIntervalMs: 2_000 });
    const leader = await cluster.awaitLeader();
    const failed = failedMembers(cluster);
    const puts = Array.from({ length: count }, (_, key) => put(`key ${key}`));
    await write(cluster, leader, puts);
    await writeWithout(t, cluster, followersOf(leader), 'only at the leader');
    await settle(cluster, [1, 2, 3]);
    flip(cluster, followersOf(leader)[0] ?? 0, count);
    await cluster.clock.advance(10_000);
    assert(leader.store.alarms().some(({ memberID }) => memberID === 0n));
    assert.deepEqual(failed, []);
  });
}

test('a member with more records is repaired when a majority agrees in all of its own', async (t) => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  const failed = failedMembers(cluster);
  await write(cluster, leader, [put('a')]);
  await writeWithout(t, cluster, followersOf(leader), 'the last key');
  await cluster.clock.until(() => failed.length > 0);
  assert.deepEqual(failed, [numberOf(leader)]);
});

test('a member that is only behind is not accused, but reported until it can be compared again', async (t) => {
  await using cluster = await ReplicaCluster.start({
    ...options,
    tickMs: 100,
    corruptionCheckIntervalMs: 1_000,
  });
  await cluster.clock.advance(5_000);
  const leader = await cluster.awaitLeader();
  const [number = 0] = followersOf(leader);
  const lines: object[] = [];
  t.mock.method(leader.logger, 'warn', (fields: object) => 'standing' in fields && lines.push(fields));
  t.mock.method(leader.logger, 'info', (fields: object) => 'resolved' in fields && lines.push(fields));
  const events = cluster.eventsOf(toMemberId(BigInt(number)));
  const receive = events.receive.bind(events);
  const deaf = t.mock.method(events, 'receive', (message: Parameters<typeof receive>[0]) => {
    if (message.type !== 'append-request') receive(message);
  });
  await write(cluster, leader, [put('a')]);
  await cluster.clock.advance(missingMinMs / 2);
  assert.equal(lines.length, 0);
  await cluster.clock.advance(missingMinMs);
  assert.deepEqual(lines, [{ standing: `uncompared-${number}` }]);
  deaf.mock.restore();
  await cluster.clock.until(() => lines.length > 1);
  assert.deepEqual(lines.slice(1), [{ resolved: `uncompared-${number}` }]);
  assert.deepEqual(leader.store.alarms(), []);
});

test('an accused member that has missed a comparison is cleared while the others go on writing', async (t) => {
  await using cluster = await ReplicaCluster.start(options);
  const leader = await cluster.awaitLeader();
  const [accused, other] = followersOf(leader);
  const mocks = [leader, cluster.member(other)].map(({ store }) =>
    t.mock.method(store, 'openDigest', () => {
      throw new Error('not now');
    }),
  );
  await write(cluster, leader, accuse(accused));
  const writes = [];
  for (let step = 0; step < 60; step += 1) {
    if (step === 10) {
      assert(cluster.member(accused).isIsolated);
      for (const { mock } of mocks) mock.restore();
    }
    writes.push(leader.propose(put('key'), { deadlineMs: Infinity }));
    await cluster.clock.advance(10);
  }
  assert.deepEqual(leader.store.alarms(), []);
  await cluster.clock.finish(Promise.all(writes));
});
