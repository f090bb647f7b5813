import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  DeleteRangeRequest,
  type DurableWrite,
  PutRequest,
  QuotaChange,
  RangeRequest,
} from '@quorate/protocol';
import { toMemberId } from '@quorate/raft';
import type { ReplicaLimits } from '../options/replica-options.ts';
import type { Replica } from '../replica.ts';
import { ada, changeAccess, requireLogins, revokeAda, root } from '../testing/logins.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';
import type { Recording } from './fast-writes.ts';

const options = { members: 3, replication: 'nilext' } as const;
const voters = [1n, 2n, 3n].map(toMemberId);

class World implements AsyncDisposable {
  readonly cluster: ReplicaCluster;
  session = 0n;

  private constructor(cluster: ReplicaCluster) {
    this.cluster = cluster;
  }

  static async start(limits: Partial<ReplicaLimits> = {}): Promise<World> {
    const world = new World(await ReplicaCluster.start({ ...options, limits }));
    const leader = await world.cluster.awaitLeader();
    world.session = (await world.finish(leader.sessions.open(0, world.call()))).id;
    // Every member knows the session when it has applied its beginning.
    await world.cluster.clock.advance(200);
    return world;
  }

  call(): { deadlineMs: number } {
    return { deadlineMs: this.cluster.clock.monotonicMs() + 5_000 };
  }

  async finish<Result>(work: Promise<Result>): Promise<Result> {
    return this.cluster.clock.finish(work);
  }

  /** A write, with a time in microseconds relative to the members' clock. */
  write(sequence: number, key: string, aheadUs = 0, fields: Partial<PutRequest> = {}): DurableWrite {
    const value = Buffer.from(String(sequence));
    const put = PutRequest.create({ key: Buffer.from(key), value, ...fields });
    const session = { session: this.session, sequence, firstIncomplete: 1, nonce: 1 };
    const timestamp = this.cluster.clock.wallMs() * 1_000 + aheadUs;
    return { write: { author: undefined, session, operation: { $case: 'put', put } }, timestamp };
  }

  /** The sequences that a member acknowledges. */
  async record(replica: Replica, ...writes: DurableWrite[]): Promise<readonly number[]> {
    return (await this.finish(replica.fastWrites.record(voters, writes))).acknowledged;
  }

  async read(replica: Replica, key: string): Promise<string | null> {
    await this.finish(replica.linearize(this.call()));
    const [found] = replica.store.range(RangeRequest.create({ key: Buffer.from(key) }), root).kvs;
    return found === undefined ? null : Buffer.from(found.value).toString();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
  }
}

function byAda({ write, timestamp }: DurableWrite): DurableWrite {
  return { write: write && { ...write, author: ada }, timestamp };
}

describe('a write that is durable after one round trip', () => {
  test('is seen by reads of any member at once', async () => {
    await using world = await World.start();
    const { cluster } = world;
    const write = world.write(1, 'a');
    for (const number of [1, 2, 3]) assert.deepEqual(await world.record(cluster.member(number), write), [1]);
    for (const number of [1, 2, 3]) assert.equal(await world.read(cluster.member(number), 'a'), '1');
  });

  test('is recovered when the leader dies before it has ordered it', async () => {
    await using world = await World.start();
    const { cluster } = world;
    const leader = await cluster.awaitLeader();
    const write = world.write(1, 'a');
    const recordings = [1, 2, 3].map(async (number) =>
      cluster.member(number).fastWrites.record(voters, [write]),
    );
    const said = await cluster.clock.settling(Promise.all(recordings));
    assert.equal(said.filter(({ leads }) => leads).length, 1);
    assert.equal(leader.store.revision, 1, 'it has no place yet');
    cluster.disconnect(leader.status().memberId);
    const next = await cluster.awaitLeader();
    assert.equal(await world.read(next, 'a'), '1');
  });

  test('is recovered with all others in one entry, which follows the no-op of the new leader', async () => {
    await using world = await World.start();
    const { cluster } = world;
    const old = (await cluster.awaitLeader()).status();
    const writes = ['a', 'b', 'c'].map((key, position) => world.write(position + 1, key));
    const recordings = [1, 2, 3].map(async (number) =>
      cluster.member(number).fastWrites.record(voters, writes),
    );
    await cluster.clock.settling(Promise.all(recordings));
    cluster.disconnect(old.memberId);
    const next = await cluster.awaitLeader();
    assert.equal(await world.read(next, 'c'), '3');
    assert.equal(next.store.revision, 4);
    assert.equal(next.status().lastIndex, old.lastIndex + 2);
  });

  test('is recovered from logs that are larger than a message between members may be', async () => {
    await using world = await World.start({ requestMaxBytes: 1_500_000 });
    const { cluster } = world;
    const leader = await cluster.awaitLeader();
    const value = Buffer.alloc(200_000, 'x');
    const writes = Array.from({ length: 15 }, (_, position) =>
      world.write(position + 1, `k${position}`, 0, { value }),
    );
    const recordings = [1, 2, 3].map(async (number) =>
      cluster.member(number).fastWrites.record(voters, writes),
    );
    const said = await cluster.clock.settling(Promise.all(recordings));
    for (const { acknowledged } of said) assert.equal(acknowledged.length, 15);
    cluster.disconnect(leader.status().memberId);
    const next = await cluster.awaitLeader();
    for (let position = 0; position < 15; position += 1)
      assert.equal((await world.read(next, `k${position}`))?.length, value.length);
    const pages = cluster.asked.filter(({ request }) => request.type === 'durability-log');
    assert.ok(pages.length > 5, `${pages.length} pages`);
  });

  test('is not acknowledged by a member that has voted, before it has heard from the new leader', async () => {
    await using world = await World.start();
    const { cluster } = world;
    const old = (await cluster.awaitLeader()).status();
    const late: Promise<Recording>[] = [];
    cluster.onAsked = () => {
      const [follower] = [1, 2, 3]
        .map((number) => cluster.member(number))
        .filter((each) => each.status().term > old.term && each.status().role === 'follower');
      if (late.length === 0 && follower !== undefined)
        late.push(follower.fastWrites.record(voters, [world.write(1, 'a')]));
    };
    cluster.disconnect(old.memberId);
    await cluster.awaitLeader();
    const [said] = await world.finish(Promise.all(late));
    assert.deepEqual(said?.acknowledged, []);
  });

  test('is refused if a newer one on its key is pending, if its clock is far ahead, and for other voters', async () => {
    await using world = await World.start();
    const [follower] = [1, 2, 3]
      .map((number) => world.cluster.member(number))
      .filter((each) => each.status().role === 'follower');
    assert(follower !== undefined);
    assert.deepEqual(await world.record(follower, world.write(1, 'a', 1_000)), [1]);
    assert.deepEqual(
      await world.record(follower, world.write(2, 'a', -1_000), world.write(3, 'b', -1_000)),
      [3],
    );
    assert.deepEqual(await world.record(follower, world.write(4, 'c', 60_000_000)), []);
    const { acknowledged } = await world.finish(
      follower.fastWrites.record(voters.slice(1), [world.write(5, 'd')]),
    );
    assert.deepEqual(acknowledged, []);
  });

  test('is ordered in the end if only a follower has it', async () => {
    await using world = await World.start();
    const leader = await world.cluster.awaitLeader();
    const [follower] = [1, 2, 3]
      .map((number) => world.cluster.member(number))
      .filter((each) => each !== leader);
    assert(follower !== undefined);
    await world.record(follower, world.write(1, 'a'));
    assert.equal(await world.read(leader, 'a'), null);
    await world.cluster.clock.advance(10_000);
    assert.equal(await world.read(leader, 'a'), '1');
  });

  test('is ordered in the end also if a follower has more of them than fit into a request', async () => {
    await using world = await World.start({ requestMaxBytes: 1_000 });
    const leader = await world.cluster.awaitLeader();
    const follower = world.cluster.member(leader.status().memberId === 1n ? 2 : 1);
    const author = { user: '€'.repeat(80), revision: 0 };
    const writes = [990, 10, 10, 10, 10, 10].map((bytes, position) => {
      const { write, timestamp } = world.write(position + 1, `k${position + 1}`, 0, {
        value: Buffer.alloc(bytes),
      });
      return { write: write && { ...write, author }, timestamp };
    });
    assert.deepEqual(await world.record(follower, ...writes), [2, 3, 4, 5, 6]);
    await world.cluster.clock.advance(20_000);
    for (const sequence of [2, 3, 4, 5, 6])
      assert.equal((await world.read(leader, `k${sequence}`))?.length, 10);
  });

  test('is refused if it deletes a key that is too long for a proposal', async () => {
    await using world = await World.start({ requestMaxBytes: 1_000 });
    const deletions = [100, 990].map((bytes, position) => {
      const { write, timestamp } = world.write(position + 1, 'unused');
      const deleteRange = DeleteRangeRequest.create({ key: Buffer.alloc(bytes, 'k') });
      return {
        write: write && { ...write, operation: { $case: 'deleteRange', deleteRange } as const },
        timestamp,
      };
    });
    assert.deepEqual(await world.record(world.cluster.member(1), ...deletions), [1]);
  });

  test('comes before an ordinary write that is made later', async () => {
    await using world = await World.start();
    const leader = await world.cluster.awaitLeader();
    const recording = leader.fastWrites.record(voters, [world.write(1, 'a')]);
    await world.cluster.clock.settling(recording);
    const put = PutRequest.create({ key: Buffer.from('a'), value: Buffer.from('later') });
    await world.finish(leader.propose({ $case: 'put', put }, world.call()));
    assert.equal(await world.read(leader, 'a'), 'later');
    assert.equal(leader.store.revision, 3);
  });

  test('comes before a change of the voters that is made later', async () => {
    await using world = await World.start();
    const { cluster } = world;
    const leader = await cluster.awaitLeader();
    const { memberId, lastIndex } = leader.status();
    await cluster.clock.settling(leader.fastWrites.record(voters, [world.write(1, 'a')]));
    const [id] = voters.filter((voter) => voter !== memberId);
    assert(id !== undefined);
    await world.finish(leader.changeMembership([{ kind: 'remove', id }], world.call()));
    const kinds = cluster.coreOf(memberId).state.log.cache.filter(({ index }) => index > lastIndex);
    assert.equal(kinds[0]?.kind, 'command');
    assert.equal(kinds[1]?.kind, 'configuration');
  });

  test('is refused if its client must hear a result', async () => {
    await using world = await World.start();
    const leader = await world.cluster.awaitLeader();
    const options = [{ lease: 9n }, { ignoreLease: true }, { ignoreValue: true }, { prevKv: true }];
    const writes = options.map((fields, position) => world.write(position + 1, `k${position}`, 0, fields));
    assert.deepEqual(await world.record(leader, ...writes), []);
  });

  test('is refused if it is not valid', async () => {
    await using world = await World.start();
    const leader = await world.cluster.awaitLeader();
    assert.deepEqual(await world.record(leader, world.write(1, ''), world.write(2, 'a')), [2]);
  });

  test('is refused if it would exceed the quota, and no compaction makes room', async () => {
    await using world = await World.start({
      spaceQuotaBytes: 20_000,
      requestMaxBytes: 100_000,
      compactsAtQuota: false,
    });
    const leader = await world.cluster.awaitLeader();
    const large = world.write(1, 'a', 0, { value: Buffer.alloc(30_000) });
    assert.deepEqual(await world.record(leader, large, world.write(2, 'b')), [2]);
  });

  test('is refused by a member that the alarm CORRUPT concerns', async () => {
    await using world = await World.start();
    const leader = await world.cluster.awaitLeader();
    const alarm = { action: AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT, memberID: 0n };
    await world.finish(leader.propose({ $case: 'alarm', alarm }, world.call()));
    assert.deepEqual(await world.record(leader, world.write(1, 'a')), []);
  });

  test('is not executed if only members that were behind have allowed it', async () => {
    await using world = await World.start();
    const { cluster } = world;
    const leader = await cluster.awaitLeader();
    await requireLogins(cluster, leader);
    await cluster.clock.advance(200);
    const behind = voters.find((voter) => voter !== leader.status().memberId) ?? assert.fail();
    cluster.disconnect(behind);
    await changeAccess(cluster, leader, revokeAda);
    const write = byAda(world.write(1, 'a'));
    assert.deepEqual(await world.record(leader, write), []);
    assert.deepEqual(await world.record(cluster.member(Number(behind)), write), [1]);
    cluster.reconnect(behind);
    await world.finish(leader.transferLeadership(behind, world.call()));
    await cluster.clock.advance(10_000);
    assert.equal(await world.read(cluster.member(Number(behind)), 'a'), null);
  });

  test('is refused by a leader whose log has a change of permissions that is not applied', async () => {
    await using world = await World.start();
    const { cluster } = world;
    const leader = await cluster.awaitLeader();
    await requireLogins(cluster, leader);
    assert.deepEqual(await world.record(leader, byAda(world.write(1, 'a'))), [1]);
    for (const voter of voters) if (voter !== leader.status().memberId) cluster.disconnect(voter);
    const revoking = assert.rejects(changeAccess(cluster, leader, revokeAda));
    await cluster.clock.advance(10);
    assert.equal(leader.status().role, 'leader');
    assert.deepEqual(await world.record(leader, byAda(world.write(2, 'b'))), []);
    await revoking;
  });

  test('is refused while the voters change', async () => {
    await using world = await World.start();
    const { cluster } = world;
    const leader = await cluster.awaitLeader();
    for (const voter of voters) if (voter !== leader.status().memberId) cluster.disconnect(voter);
    const change = {
      kind: 'add',
      name: 'new',
      peerUrls: ['http://10.0.0.9:2380'],
      becomesVoter: false,
    } as const;
    const changing = leader.changeMembership([change], { deadlineMs: cluster.clock.monotonicMs() + 60 });
    const failing = assert.rejects(changing);
    await cluster.clock.advance(10);
    assert.equal(leader.status().role, 'leader');
    assert.deepEqual(await world.record(leader, world.write(1, 'a')), []);
    await cluster.clock.advance(100);
    await failing;
  });

  test('is not taken by a member of another mode', async () => {
    await using cluster = await ReplicaCluster.start({ members: 1 });
    const leader = await cluster.awaitLeader();
    assert.equal(leader.fastWrites.isOffered, false);
    const { acknowledged } = await cluster.clock.finish(leader.fastWrites.record([toMemberId(1n)], []));
    assert.deepEqual(acknowledged, []);
  });
});

describe('under a quota', () => {
  const quotaChange = QuotaChange.create({ prefix: Buffer.from('a/'), maxKeys: 0 });
  const setQuota = (world: World, leader: Replica) =>
    leader.propose({ $case: 'quotaChange', quotaChange }, world.call());

  async function start(): Promise<[World, Replica]> {
    const world = await World.start();
    const leader = await world.cluster.awaitLeader();
    await world.finish(leader.clusterVersion.raise(world.call()));
    await world.cluster.clock.advance(200);
    return [world, leader];
  }

  test('no member records a put, but an acknowledged put precedes a new quota', async () => {
    const [started, leader] = await start();
    await using world = started;
    const { cluster } = world;
    const recording = await cluster.clock.settling(leader.fastWrites.record(voters, [world.write(1, 'a/1')]));
    assert.deepEqual([recording.acknowledged, leader.store.revision], [[1], 1]);
    await world.finish(setQuota(world, leader));
    assert.equal(await world.read(leader, 'a/1'), '1');
    await cluster.clock.advance(200);
    for (const number of [1, 2, 3])
      assert.deepEqual(
        await world.record(cluster.member(number), world.write(2, 'a/2'), world.write(3, 'b')),
        [3],
      );
  });

  test('a leader records nothing while its log has a quota that it has not applied', async () => {
    const [started, leader] = await start();
    await using world = started;
    world.cluster.delayMs = 20;
    const setting = setQuota(world, leader);
    await world.cluster.clock.advance(5);
    assert.equal(leader.store.quotas.size, 0);
    assert.deepEqual(await world.record(leader, world.write(1, 'a/1')), []);
    await world.finish(setting);
  });

  test('a late copy of a refused put is not acknowledged', async () => {
    const [started, leader] = await start();
    await using world = started;
    await world.finish(setQuota(world, leader));
    const late = world.write(1, 'a/1');
    const { operation, session } = late.write;
    const ordinary = leader.propose(operation, { ...world.call(), session });
    assert.equal(await world.cluster.clock.outcome(ordinary), 'quota-exceeded');
    assert.deepEqual(await world.record(leader, late), []);
  });
});
