import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setImmediate as immediate } from 'node:timers/promises';
import type { CommandBody } from '@quorate/kv';
import {
  AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  DeleteRangeRequest,
  PutManyRequest,
  PutRequest,
  QuotaChange,
  RangeRequest,
  TxnRequest,
} from '@quorate/protocol';
import type { ReplicaLimits } from '../options/replica-options.ts';
import type { Replica } from '../replica.ts';
import { ada, requireLogins, root } from '../testing/logins.ts';
import { ReplicaCluster, type ReplicaClusterOptions } from '../testing/replica-cluster.ts';
import { QuotaMeter } from './quota-meter.ts';
import { Reserve } from './reserve.ts';

const quotaBytes = 50_000;
const limits = {
  spaceQuotaBytes: quotaBytes,
  requestMaxBytes: 100_000,
  pendingProposalsMax: 1000,
  pendingProposalsMaxBytes: 1_000_000,
};

/** Three members with a small quota. A value of 1,000 bytes takes 2 % of it. */
class World implements AsyncDisposable {
  readonly cluster: ReplicaCluster;
  /** The limits of the members that start next. */
  readonly limits: Partial<ReplicaLimits>;

  private constructor(cluster: ReplicaCluster, ownLimits: Partial<ReplicaLimits>) {
    this.cluster = cluster;
    this.limits = ownLimits;
  }

  static async start(options: Partial<ReplicaClusterOptions> = {}): Promise<World> {
    const ownLimits = { ...limits, ...options.limits };
    const cluster = await ReplicaCluster.start({ members: 3, ...options, limits: ownLimits });
    const leader = await cluster.awaitLeader();
    await cluster.clock.finish(leader.clusterVersion.raise({ deadlineMs: Infinity }));
    await cluster.clock.advance(10);
    return new World(cluster, ownLimits);
  }

  get members(): readonly Replica[] {
    return this.cluster.ids.map((id) => this.cluster.member(Number(id)));
  }

  get leader(): Replica {
    return this.members.find((member) => member.status().role === 'leader') ?? assert.fail();
  }

  get follower(): Replica {
    return this.members.find((member) => member.status().role !== 'leader') ?? assert.fail();
  }

  propose(member: Replica, body: CommandBody): Promise<unknown> {
    return member.propose(body, { deadlineMs: this.cluster.clock.monotonicMs() + 3000, author: ada });
  }

  /** Sends the commands at once. Returns `done`, or the code of the first error. */
  async execute(member: Replica, ...bodies: CommandBody[]): Promise<string> {
    return this.cluster.clock.outcome(Promise.all(bodies.map((body) => this.propose(member, body))));
  }

  /** Sends one command after the other. All must succeed. */
  async repeat(member: Replica, count: number, bodyOf: (number: number) => CommandBody): Promise<void> {
    for (let number = 0; number < count; number++) {
      assert.equal(await this.execute(member, bodyOf(number)), 'done', `write ${number}`);
    }
  }

  /** Sends commands until the alarm is raised. */
  async fill(bodyOf: (number: number) => CommandBody): Promise<void> {
    for (let number = 0; (await this.execute(this.leader, bodyOf(number))) === 'done'; number++) {
      assert.ok(number < 100, 'the quota is used up');
      await this.cluster.clock.advance(10);
    }
    await this.cluster.clock.until(() => this.leader.store.alarms().length > 0);
  }

  async restart(member: Replica, changes: Partial<ReplicaLimits>): Promise<Replica> {
    const { memberId } = member.status();
    await this.cluster.stop(memberId);
    Object.assign(this.limits, changes);
    return this.cluster.open(memberId);
  }

  async assertRoom(): Promise<void> {
    await this.cluster.clock.advance(200);
    for (const { store, spaceQuotaBytes } of this.members) {
      assert.deepEqual(store.alarms(), []);
      assert.ok(store.sizeInUseBytes <= spaceQuotaBytes, `${store.sizeInUseBytes} bytes are in use`);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
  }
}

function put(key: string, bytes = 1000): CommandBody & { readonly $case: 'put' } {
  return { $case: 'put', put: PutRequest.create({ key: Buffer.from(key), value: new Uint8Array(bytes) }) };
}

function deletion(key: string, rangeEnd = ''): CommandBody {
  const range = { key: Buffer.from(key), rangeEnd: Buffer.from(rangeEnd) };
  return { $case: 'deleteRange', deleteRange: DeleteRangeRequest.create(range) };
}

const overwrite = (number: number) => put(`key ${number % 3}`);
const insert = (number: number) => put(`live ${number}`);

test('history stays while there is room, and then only its oldest part goes, also with logins', async () => {
  await using world = await World.start();
  const { leader } = world;
  await requireLogins(world.cluster, leader);
  await world.repeat(leader, 38, overwrite);
  await world.cluster.clock.advance(200);
  assert.equal(leader.store.compactedRevision, 0);
  for (let round = 0; round < 30; round++) {
    await world.repeat(leader, 3, overwrite);
    await world.cluster.clock.advance(20);
    const used = leader.store.sizeInUseBytes / quotaBytes;
    assert.ok(used > 0.65 && used < 0.8, `${used} of the quota is in use`);
  }
  await world.assertRoom();
});

test('it does not compact again for space that was freed since the last tick', async () => {
  await using world = await World.start({ members: 1 });
  const { leader, cluster } = world;
  const writing = Promise.all(
    Array.from({ length: 41 }, (_, number) => world.propose(leader, overwrite(number))),
  );
  while (leader.store.compactedRevision === 0) await immediate();
  const { compactedRevision } = leader.store;
  leader.store.removeCompacted(1000);
  await cluster.clock.finish(Promise.all([writing, world.propose(leader, put('small', 1))]));
  await cluster.clock.advance(100);
  assert.equal(leader.store.compactedRevision, compactedRevision);
});

for (const replication of ['vanilla', 'pipelined', 'nilext'] as const) {
  test(`bursts of many times the quota wait and succeed at every member, in ${replication}`, async () => {
    await using world = await World.start({ replication });
    const bursts = world.members.flatMap((member) =>
      Array.from({ length: 60 }, (_, number) =>
        world.propose(member, put('key', number % 20 ? 1000 : 15_000)),
      ),
    );
    assert.equal(await world.cluster.clock.outcome(Promise.all(bursts)), 'done');
    await world.assertRoom();
  });
}

test('held writes keep their order, also with a deletion after them', async () => {
  await using world = await World.start();
  const { leader } = world;
  const puts = Array.from({ length: 100 }, (_, number) => put('key', 1000 + number));
  assert.equal(await world.execute(leader, ...puts, put('gone'), deletion('gone')), 'done');
  const all = RangeRequest.create({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) });
  assert.deepEqual(
    leader.store.range(all, root).kvs.map(({ value }) => value.length),
    [1099],
  );
});

test('a held write has no effect if its deadline passes', async () => {
  await using world = await World.start();
  const { leader, cluster } = world;
  await world.repeat(leader, 35, overwrite);
  cluster.disconnect(leader.status().memberId);
  assert.equal(await world.execute(leader, put('large', 20_000)), 'overloaded');
});

test('held writes leave a slot for the compaction that they wait for', async () => {
  await using world = await World.start({ members: 1, limits: { pendingProposalsMax: 2 } });
  const { leader, cluster } = world;
  await world.repeat(leader, 35, overwrite);
  const writes = [1, 2].map(() => world.propose(leader, put('large', 20_000)));
  const outcomes = await cluster.clock.finish(Promise.allSettled(writes));
  assert.deepEqual(
    outcomes.map(({ status }) => status),
    ['fulfilled', 'rejected'],
  );
});

test('a one-round-trip write that does not fit is left to the ordinary way', async () => {
  await using world = await World.start({ replication: 'nilext' });
  const { leader, cluster } = world;
  await world.repeat(leader, 35, overwrite);
  const { id } = await cluster.clock.finish(leader.sessions.open(0, { deadlineMs: Infinity }));
  const writes = [1, 2, 3].map((sequence) => {
    const session = { session: id, sequence, firstIncomplete: 1, nonce: 1 };
    const write = { author: undefined, session, operation: put(`fast ${sequence}`, 6000) };
    return { write, timestamp: cluster.clock.wallMs() * 1000 };
  });
  const { acknowledged } = await cluster.clock.finish(leader.fastWrites.record(cluster.ids, writes));
  assert.deepEqual(acknowledged, [1, 2]);
});

test('a follower with a smaller quota compacts for itself, and a new leader goes on', async () => {
  await using world = await World.start({ limits: { spaceQuotaBytes: 100 * quotaBytes } });
  const small = await world.restart(world.follower, { spaceQuotaBytes: quotaBytes });
  const burst = Array.from({ length: 150 }, (_, number) => overwrite(number));
  assert.equal(await world.execute(world.leader, ...burst), 'done');
  await world.assertRoom();
  const writing = Promise.all(burst.map((body) => world.propose(small, body)));
  await world.restart(world.leader, {});
  assert.equal(await world.cluster.clock.outcome(writing), 'done');
  await world.assertRoom();
});

test('a large compaction is made in steps', async () => {
  const megabyte = 1024 * 1024;
  const large = {
    spaceQuotaBytes: 40 * megabyte,
    requestMaxBytes: 2 * megabyte,
    pendingProposalsMaxBytes: 2 * megabyte,
  };
  await using world = await World.start({ members: 1, limits: large });
  const { leader } = world;
  await world.repeat(leader, 31, () => put('key', megabyte));
  const { appliedIndex } = leader.store;
  await world.repeat(leader, 1, () => put('key', megabyte));
  await world.cluster.clock.until(() => leader.store.sizeInUseBytes <= 28 * megabyte);
  assert.ok(leader.store.appliedIndex - appliedIndex >= 3, 'the put and at least two compactions');
});

test('small values are compacted when the index has too many of them, but live keys do not count', async () => {
  await using world = await World.start({ members: 1, limits: { historyMaxVersions: 40 } });
  const { leader, cluster } = world;
  await world.repeat(leader, 100, (number) => put(`key ${Math.min(number, 69)}`, 1));
  await cluster.clock.advance(100);
  assert.equal(leader.store.compactedRevision, 0);
  await world.repeat(leader, 200, () => put('key 0', 1));
  await cluster.clock.advance(100);
  assert.equal(leader.store.revision - leader.store.compactedRevision + 1, 70 + 35);
});

test('deleted keys are history, too', async () => {
  await using world = await World.start({ members: 1 });
  const longKey = (number: number): string => `${Math.floor(number / 2)}`.padEnd(1000, '.');
  await world.repeat(world.leader, 200, (number) =>
    number % 2 === 0 ? put(longKey(number), 0) : deletion(longKey(number)),
  );
  await world.assertRoom();
});

test('beside much live data, each compaction frees a part of the room that is left', async () => {
  await using world = await World.start({ members: 1 });
  const { leader } = world;
  await world.repeat(leader, 45, insert);
  const compactions = new Set<number>();
  await world.repeat(leader, 200, () => {
    compactions.add(leader.store.compactedRevision);
    return put('key', 40);
  });
  assert.ok(compactions.size > 2 && compactions.size < 25, `${compactions.size} compactions`);
  await world.assertRoom();
});

test('a write that can never fit is refused, and costs no history', async () => {
  await using world = await World.start({ members: 1 });
  const { leader } = world;
  await world.repeat(leader, 30, insert);
  await world.repeat(leader, 5, overwrite);
  assert.equal(await world.execute(leader, put('large', 40_000)), 'no-space');
  await world.assertRoom();
  assert.equal(leader.store.compactedRevision, 0);
});

test('live data raises the alarm without a compaction, and a deletion ends it', async () => {
  await using world = await World.start();
  const { leader, cluster } = world;
  await world.fill(insert);
  assert.equal(await world.execute(leader, put('small', 1)), 'no-space');
  assert.equal(await world.execute(leader, deletion('live 1', 'live 3')), 'done');
  await cluster.clock.advance(1000);
  assert.equal(
    leader.store.compactedRevision,
    0,
    'a script may still compact at the revision of its deletion',
  );
  await cluster.clock.until(() => leader.store.alarms().length === 0, 10_000);
  assert.equal(await world.execute(leader, put('again')), 'done');
});

test('a write after a deletion succeeds while the alarm is still on its way through the log', async () => {
  await using world = await World.start();
  const { leader, cluster } = world;
  for (let number = 0; (await world.execute(leader, put(`live ${number}`, 6000))) === 'done'; ) number++;
  const { memberId, lastIndex } = leader.status();
  const events = cluster.eventsOf(memberId);
  const receive = events.receive.bind(events);
  const late = [];
  events.receive = (message) => late.push(message);
  const deleted = world.propose(leader, deletion('live ', 'live!'));
  await cluster.clock.until(() => leader.status().lastIndex === lastIndex + 2);
  // The first answer of a follower commits the deletion, and not the alarm behind it.
  receive(late.shift());
  await cluster.clock.finish(deleted);
  assert.deepEqual(leader.store.alarms(), []);
  const written = world.propose(leader, put('small', 1));
  events.receive = receive;
  for (const message of late) receive(message);
  assert.equal(await cluster.clock.outcome(written), 'done');
});

test('without it history raises the alarm, and with it the first write after a restart succeeds', async () => {
  await using world = await World.start({ members: 1, limits: { compactsAtQuota: false } });
  await world.fill(overwrite);
  assert.equal(world.leader.store.compactedRevision, 0);
  const member = await world.restart(world.leader, { compactsAtQuota: true });
  assert.equal(await world.execute(member, put('again')), 'done');
  await world.assertRoom();
  assert.ok(member.store.revision - member.store.compactedRevision > 25, 'most of the history is left');
});

for (const compactsAtQuota of [true, false]) {
  test(`a store takes writes again whose deletions are as large as its keys were, compacting: ${compactsAtQuota}`, async () => {
    await using world = await World.start({ limits: { compactsAtQuota } });
    const { leader, cluster } = world;
    await world.fill((number) => put(`live ${number}`.padEnd(2000), 0));
    await world.execute(leader, deletion('live', 'livf'));
    if (!compactsAtQuota) {
      const compaction = { revision: leader.store.revision, physical: false };
      await world.execute(leader, { $case: 'compaction', compaction });
      await cluster.clock.advance(100);
    }
    await world.repeat(leader, 20, insert);
    await cluster.clock.advance(200);
    assert.deepEqual(leader.store.alarms(), []);
    if (compactsAtQuota) await world.assertRoom();
  });
}

describe('the reserve', () => {
  const marked = (key: string, reserveLevel: number): CommandBody => {
    const success = [{ request: { $case: 'requestPut', requestPut: put(key, 100).put } }];
    return { $case: 'txn', txn: TxnRequest.create({ success, reserveLevel }) };
  };

  const grant = (ID: bigint, TTL: number): CommandBody => ({ $case: 'leaseGrant', leaseGrant: { ID, TTL } });
  const claim = (key: string, lease: bigint): CommandBody => {
    const requestPut = { ...put(key, 10).put, lease };
    const success = [{ request: { $case: 'requestPut', requestPut } }];
    return { $case: 'txn', txn: TxnRequest.create({ compare: [{ key: requestPut.key }], success }) };
  };

  /** Writes new keys until the member refuses one, and returns the part of the reserve that its engine then uses. */
  async function exhaust(world: World, member: Replica, level: number): Promise<number> {
    for (let number = 0; ; number++) {
      const outcome = await world.execute(member, marked(`level ${level} ${number}`, level));
      await world.cluster.clock.advance(10);
      if (outcome === 'no-space') return (member.store.sizeInUseBytes - quotaBytes) / (quotaBytes / 16);
      assert.ok(outcome === 'done' && number < 100, `write ${number}: ${outcome}`);
    }
  }

  test('is half for one level and whole for the other, and deletions work when it is used up', async () => {
    await using world = await World.start();
    await world.fill(insert);
    const half = await exhaust(world, world.follower, 1);
    assert.ok(half > 0.4 && half <= 0.5, `${half} of the reserve is in use`);
    const whole = await exhaust(world, world.leader, 2);
    assert.ok(whole > 0.9 && whole <= 1, `${whole} of the reserve is in use`);
    assert.equal(await world.execute(world.leader, deletion('live 1', 'live 3')), 'done');
    await world.cluster.clock.until(() => world.leader.store.alarms().length === 0, 10_000);
  });

  test('takes overwrites without end, because their history is compacted', async () => {
    await using world = await World.start();
    await world.fill(insert);
    await world.repeat(world.follower, 200, () => {
      for (const { store } of world.members) assert.ok(store.sizeInUseBytes <= (quotaBytes * 17) / 16);
      return put('live 0', 900);
    });
  });

  test('does not begin anew when the alarm is disarmed', async () => {
    await using world = await World.start({ members: 1 });
    const { leader, cluster } = world;
    await world.fill(insert);
    await exhaust(world, leader, 1);
    const alarm = AlarmRequest.create({ ...leader.store.alarms()[0], action: AlarmAction.DEACTIVATE });
    assert.equal(await world.execute(leader, { $case: 'alarm', alarm }), 'done');
    await cluster.clock.advance(100);
    assert.equal(await world.execute(leader, put('new')), 'no-space');
    await cluster.clock.until(() => leader.store.alarms().length > 0);
    await cluster.clock.advance(100);
    assert.equal(await world.execute(leader, marked('another job', 1)), 'no-space');
  });

  test('costs no history when a member starts with a quota far below the live data', async () => {
    await using world = await World.start({ limits: { spaceQuotaBytes: 100 * quotaBytes } });
    await world.repeat(world.leader, 150, insert);
    await world.repeat(world.leader, 20, overwrite);
    const { compactedRevision } = world.leader.store;
    await world.restart(world.follower, { spaceQuotaBytes: quotaBytes });
    await world.cluster.clock.until(() => world.leader.store.alarms().length > 0, 10_000);
    await world.cluster.clock.advance(2000);
    assert.equal(world.leader.store.compactedRevision, compactedRevision);
  });

  test('of a member with a smaller quota is respected by the others', async () => {
    await using world = await World.start({ limits: { spaceQuotaBytes: 100 * quotaBytes } });
    await world.restart(world.follower, { spaceQuotaBytes: quotaBytes });
    await world.fill(insert);
    const used = await exhaust(world, world.leader, 1);
    // The puts that passed the quota before the alarm took a third of the reserve each.
    assert.ok(used > 0.4 && used < 1.2, `${used} of the reserve is in use`);
  });

  test('of a member with a smaller quota limits locks too at cluster version 7', async () => {
    await using world = await World.start({
      limits: { spaceQuotaBytes: 100 * quotaBytes },
      versionPolicy: () => ({ max: 7, isHeld: true }),
    });
    await world.restart(world.follower, { spaceQuotaBytes: quotaBytes });
    await world.fill(insert);
    const used = await exhaust(world, world.leader, 2);
    assert.ok(used > 0.9 && used < 1.7, `${used} of the reserve is in use`);
  });

  test('takes locks in an emptied store, while the member of the alarm is down and another has restarted', async () => {
    await using world = await World.start();
    const { cluster, leader, follower } = world;
    const absentId = world.members
      .find((member) => member !== leader && member !== follower)
      .status().memberId;
    await cluster.stop(absentId);
    const alarm = { action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: absentId };
    assert.equal(await world.execute(leader, { $case: 'alarm', alarm }), 'done');
    await cluster.clock.advance(100);
    const restarted = await world.restart(follower, {});
    await cluster.awaitLeader();
    for (let turn = 1n; turn <= 50n; turn++) {
      // The member measures itself at its ticks.
      await cluster.clock.advance(20);
      assert.equal(await world.execute(restarted, grant(turn, turn % 2n === 0n ? 30 : 600)), 'done');
      assert.equal(await world.execute(restarted, claim(`lock/${turn}`, turn)), 'done');
      assert.equal(
        await world.execute(restarted, { $case: 'leaseRevoke', leaseRevoke: { id: turn, expiredInTerm: 0 } }),
        'done',
      );
    }
  });

  test('keeps its last quarter for locks and for a few addresses, when other writes have used the rest', async () => {
    const largeQuotaBytes = 2_000_000;
    await using world = await World.start({ members: 1, limits: { spaceQuotaBytes: largeQuotaBytes } });
    const { leader } = world;
    await world.fill((number) => put(`live ${number}`, 25_000));
    const used = () => (leader.store.sizeInUseBytes - largeQuotaBytes) / (largeQuotaBytes / 16);
    assert.equal(await world.execute(leader, grant(1n, 300)), 'done');
    for (let number = 0; used() < 0.75; number++) {
      const success = [{ request: { $case: 'requestPut', requestPut: put(`marked ${number}`, 3000).put } }];
      await world.execute(leader, { $case: 'txn', txn: TxnRequest.create({ success, reserveLevel: 2 }) });
      await world.cluster.clock.advance(10);
    }
    assert.equal(await world.execute(leader, put('live 0', 1)), 'no-space');
    const outcomes = [];
    for (const name of 'abcd')
      outcomes.push(await world.execute(leader, { $case: 'put', put: { ...put(name, 300).put, lease: 1n } }));
    assert.deepEqual(outcomes, ['done', 'done', 'done', 'no-space']);
    assert.equal(await world.execute(leader, claim('leader', 1n)), 'done');
  });

  test('is not for the new keys in batches that arrive before the alarm', async () => {
    await using world = await World.start({ members: 1 });
    const { leader, cluster } = world;
    await world.repeat(leader, 49, insert);
    const { id: session } = await cluster.clock.finish(leader.sessions.open(0, { deadlineMs: Infinity }));
    const putMany = PutManyRequest.create({
      ...{ session, firstIncomplete: 1, sequences: [1, 2], nonces: [1, 1] },
      keys: [Buffer.from('live 0'), Buffer.from('new')],
      values: [new Uint8Array(0), new Uint8Array(1000)],
    });
    const writeBatch = {
      writes: [put('batched', 2000), put('live 1', 0)].map((operation) => ({ operation })),
    };
    const answers = await cluster.clock.finish(
      Promise.all([
        world.propose(leader, { $case: 'putMany', putMany }),
        world.propose(leader, { $case: 'writeBatch', writeBatch }),
      ]),
    );
    assert.deepEqual(
      answers.flatMap(({ outcomes }) => outcomes.map((each) => each.code ?? each.error?.code ?? 'done')),
      ['done', 'no-space', 'no-space', 'done'],
    );
  });

  test('begins above the writes that three members have admitted together, and a restart adds none for workers', async () => {
    await using world = await World.start();
    const { cluster } = world;
    await world.repeat(world.leader, 30, insert);
    const burst = world.members.map((member, number) =>
      world.propose(member, put(`burst ${number}`, 15_000)),
    );
    await cluster.clock.finish(Promise.all(burst));
    const start = (world.leader.store.sizeInUseBytes - quotaBytes) / (quotaBytes / 16);
    assert.ok(start > 5, 'the burst has passed the whole reserve');
    assert.equal(await world.execute(world.leader, marked('lock', 2)), 'done');
    const half = (await exhaust(world, world.leader, 1)) - start;
    assert.ok(half > 0.4 && half <= 0.5, `${half} of the reserve is in use`);
    const { store } = world.leader;
    const restarted = new Reserve(store, new QuotaMeter(store, quotaBytes), quotaBytes);
    assert.ok(restarted.limitOf(1) <= store.sizeInUseBytes);
    assert.ok(restarted.limitOf(2) > store.sizeInUseBytes + quotaBytes / 33);
  });

  test('does not exist without compaction at the quota, but the space below the quota does', async () => {
    await using world = await World.start({ limits: { compactsAtQuota: false } });
    await world.fill((number) => put(`live ${number}`, 3000));
    assert.equal(await world.execute(world.leader, marked('lock', 2)), 'done');
    assert.ok((await exhaust(world, world.leader, 2)) <= 0);
  });

  test('opens when the version of a full cluster is raised to 7', async () => {
    let max = 6;
    await using world = await World.start({ versionPolicy: () => ({ max, isHeld: true }) });
    await world.fill(insert);
    max = 7;
    for (const member of world.members) await world.restart(member, {});
    const leader = await world.cluster.awaitLeader();
    assert.equal(await world.execute(leader, put('live 0', 1)), 'no-space');
    await world.cluster.clock.finish(leader.clusterVersion.raise({ deadlineMs: Infinity }));
    assert.equal(await world.execute(leader, put('live 0', 1), marked('lock', 2)), 'done');
    assert.equal(await world.execute(leader, put('new', 1)), 'no-space');
  });
});

test('a quota does not overtake held writes', async () => {
  await using world = await World.start({ members: 1 });
  await world.repeat(world.leader, 35, overwrite);
  const quotaChange = QuotaChange.create({ prefix: Buffer.from('large'), maxKeys: 0 });
  const bodies = [put('large', 20_000), { $case: 'quotaChange', quotaChange }];
  assert.equal(await world.execute(world.leader, ...bodies), 'done');
});
