import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { CommandBody } from '@quorate/kv';
import { PutRequest, RangeRequest } from '@quorate/protocol';
import type { Call } from '../call.ts';
import type { Replica } from '../replica.ts';
import { ada, changeAccess, requireLogins, revokeAda } from '../testing/logins.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

const id = 7n;
const keyBytes = new TextEncoder().encode('key');

function call(cluster: ReplicaCluster, ms = 5_000): { deadlineMs: number } {
  return { deadlineMs: cluster.clock.monotonicMs() + ms };
}

async function grant(
  cluster: ReplicaCluster,
  replica: Replica,
  ttlSeconds: number,
  lease = id,
): Promise<void> {
  await cluster.clock.finish(replica.leases.grant(lease, ttlSeconds, call(cluster)));
}

function put(lease: bigint): CommandBody {
  return { $case: 'put', put: PutRequest.create({ key: keyBytes, lease }) };
}

/** Moves the clock until the lease is gone here, and tells how long that took, within 10 ms. */
async function endOf(cluster: ReplicaCluster, replica: Replica, lease = id): Promise<number> {
  const startMs = cluster.clock.monotonicMs();
  while (replica.store.lease(lease) !== undefined) {
    assert.ok(cluster.clock.monotonicMs() - startMs < 60_000, 'the lease ends within a minute');
    await cluster.clock.advance(10);
  }
  return cluster.clock.monotonicMs() - startMs;
}

function assertBetween(value: number, min: number, max: number): void {
  assert.ok(value >= min && value <= max, `${value} is between ${min} and ${max}`);
}

function followerOf(cluster: ReplicaCluster, leader: Replica): Replica {
  const follower = cluster.ids.find((candidate) => candidate !== leader.status().memberId);
  return cluster.member(Number(follower));
}

describe('a lease', () => {
  test('ends with its keys when its time has passed, and not before', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    await grant(cluster, leader, 3);
    await cluster.clock.finish(leader.propose(put(id), call(cluster)));
    assertBetween(await endOf(cluster, leader), 2_900, 3_400);
    assert.equal(leader.store.range(RangeRequest.create({ key: keyBytes })).count, 0);
  });

  test('ends while there is no room for reads of clients', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3, limits: { pendingReadsMax: 0 } });
    const leader = await cluster.awaitLeader();
    await assert.rejects(leader.linearize(call(cluster)), { code: 'overloaded' });
    await grant(cluster, leader, 1);
    await cluster.clock.until(() => leader.store.lease(id) === undefined);
  });

  test('is kept alive through any member', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const follower = followerOf(cluster, leader);
    await grant(cluster, leader, 3);
    for (let round = 0; round < 10; round++) {
      const member = round % 2 === 0 ? follower : leader;
      assert.equal(await cluster.clock.finish(member.leases.renew(id, call(cluster))), 3);
      await cluster.clock.advance(1_000);
    }
    assertBetween(await endOf(cluster, leader), 1_900, 2_400);
  });

  test('is kept alive by a user who may write nothing, also after a checkpoint', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    await requireLogins(cluster, leader);
    await changeAccess(cluster, leader, revokeAda);
    const byAda = (): Call => ({ ...call(cluster), author: ada });
    await cluster.clock.finish(leader.leases.grant(id, 8, byAda()));
    await cluster.clock.advance(5_000);
    assertBetween(leader.store.lease(id)?.remainingMs ?? 0, 3_800, 4_000);
    assert.equal(await cluster.clock.finish(leader.leases.renew(id, byAda())), 8);
  });

  test('cannot be kept alive if it does not exist', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    for (const member of [leader, followerOf(cluster, leader)]) {
      assert.equal(await cluster.clock.finish(member.leases.renew(id, call(cluster))), 0);
      assert.equal(await cluster.clock.finish(member.leases.lifeOf(id, call(cluster))), null);
    }
    assert.equal(await cluster.clock.outcome(leader.leases.revoke(id, call(cluster))), 'lease-not-found');
  });

  test('has the same remaining time on every member', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    await grant(cluster, leader, 10);
    await cluster.clock.finish(leader.propose(put(id), call(cluster)));
    await cluster.clock.advance(4_000);
    for (const member of [leader, followerOf(cluster, leader)]) {
      const life = await cluster.clock.finish(member.leases.lifeOf(id, call(cluster)));
      assertBetween(life?.remainingMs ?? 0, 5_500, 6_000);
      assert.deepEqual([life?.lease.ttlSeconds, [...(life?.lease.keys ?? [])]], [10, ['key']]);
    }
  });

  test('is listed before those that end later, on every member', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    for (const [lease, ttl] of [
      [1n, 30],
      [2n, 10],
      [3n, 20],
    ] as const)
      await grant(cluster, leader, ttl, lease);
    await cluster.clock.advance(4_000);
    for (const member of [leader, followerOf(cluster, leader)]) {
      const ask = async (ids: readonly bigint[], soonest: number): Promise<readonly bigint[]> => {
        const times = await cluster.clock.finish(member.leases.times({ ids, soonest }, call(cluster)));
        assertBetween(times[0]?.remainingMs ?? 0, 5_500, 6_000);
        return times.map(({ id }) => id);
      };
      assert.deepEqual(await ask([], 2), [2n, 3n]);
      assert.deepEqual(await ask([1n, 2n, 99n], 0), [2n, 1n]);
      assert.deepEqual(await ask([1n], 1), [2n, 1n]);
    }
  });

  test('gets an id from the member by default, and a TTL that outlasts a change of leaders', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const first = await cluster.clock.finish(leader.leases.grant(0n, 0, call(cluster)));
    const second = await cluster.clock.finish(leader.leases.grant(0n, -5, call(cluster)));
    assert.ok(first.ID > 0n && second.ID > 0n && first.ID !== second.ID);
    assert.deepEqual([first.TTL, second.TTL], [1, 1]);
    assert.equal(
      await cluster.clock.outcome(leader.leases.grant(first.ID, 9, call(cluster))),
      'lease-exists',
    );
    const tooLong = leader.leases.grant(0n, 9_000_000_001, call(cluster));
    assert.equal(await cluster.clock.outcome(tooLong), 'lease-ttl-too-large');
  });

  test('may be granted together with a put', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const request = PutRequest.create({ key: keyBytes });
    const { lease, ttl } = await cluster.clock.finish(leader.leases.putWithTtl(request, 3, call(cluster)));
    assert.equal(ttl, 3);
    assert.deepEqual([...(leader.store.lease(lease)?.keys ?? [])], ['key']);
    assertBetween(await endOf(cluster, leader, lease), 2_900, 3_400);
    assert.equal(leader.store.revision, 3);
  });
});

describe('leases that are renewed together', () => {
  test('do not wait for one that needs a log entry', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    await grant(cluster, leader, 8);
    // The others know by now that only a part of its TTL is left, and must be told when it has the whole again.
    await cluster.clock.advance(5_000);
    await grant(cluster, leader, 3, 9n);
    const renewAtOnce = async (member: Replica, ids: readonly bigint[]): Promise<readonly number[]> =>
      cluster.clock.finish(member.leases.renewAtOnce(ids, call(cluster)));
    assert.deepEqual(await renewAtOnce(leader, [9n, 404n, id, 9n]), [3, 0]);
    assert.deepEqual(await renewAtOnce(leader, [id, 9n]), []);
    assert.deepEqual(await renewAtOnce(followerOf(cluster, leader), [9n]), [], 'only the leader knows');
    assert.equal(await cluster.clock.finish(leader.leases.renew(id, call(cluster))), 8);
    assert.deepEqual(await renewAtOnce(leader, [id, 9n]), [8, 3]);
  });
});

describe('when the leader changes', () => {
  async function replaceLeader(cluster: ReplicaCluster, leader: Replica): Promise<Replica> {
    cluster.disconnect(leader.status().memberId);
    return cluster.awaitLeader();
  }

  test('a lease has at least its remaining time', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    await grant(cluster, leader, 4);
    await cluster.clock.advance(1_000);
    assert.equal(await cluster.clock.finish(leader.leases.renew(id, call(cluster))), 4);
    const next = await replaceLeader(cluster, leader);
    assertBetween(await endOf(cluster, next), 3_900, 4_700);
  });

  test('a lease without a renewal does not get its whole TTL', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    await grant(cluster, leader, 8);
    await cluster.clock.advance(5_000);
    const next = await replaceLeader(cluster, leader);
    assertBetween(await endOf(cluster, next), 2_500, 4_700);
  });

  test('a lease that was renewed after a checkpoint gets its whole TTL', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    await grant(cluster, leader, 8);
    await cluster.clock.advance(5_000);
    assertBetween(leader.store.lease(id)?.remainingMs ?? 0, 3_800, 4_000);
    assert.equal(await cluster.clock.finish(leader.leases.renew(id, call(cluster))), 8);
    assert.equal(leader.store.lease(id)?.remainingMs, 8_000);
    const next = await replaceLeader(cluster, leader);
    assertBetween(await endOf(cluster, next), 7_500, 8_700);
  });

  test('a renewal that was forwarded to a silent leader goes to the next one', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    await grant(cluster, leader, 2);
    cluster.disconnect(leader.status().memberId);
    const others = cluster.ids.filter((member) => member !== leader.status().memberId);
    const renewals = others.map(async (member) =>
      cluster.member(Number(member)).leases.renew(id, call(cluster)),
    );
    assert.deepEqual(await cluster.clock.finish(Promise.all(renewals)), [2, 2]);
  });

  test('a renewal at a leader whose disk hangs goes to the next one', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const { memberId } = leader.status();
    await grant(cluster, leader, 2);
    const disk = cluster.disks[cluster.ids.indexOf(memberId)] ?? assert.fail('it has a disk');
    const recovery = Promise.withResolvers<void>();
    disk.latency = async () => recovery.promise;
    try {
      // The others commit this, and the leader cannot apply it.
      await cluster.clock.finish(followerOf(cluster, leader).propose(put(id), call(cluster)));
      const atOnce = leader.leases.renewAtOnce([id], call(cluster));
      const renewal = leader.leases.renew(id, call(cluster));
      cluster.disconnect(memberId);
      await cluster.awaitLeader();
      cluster.reconnect(memberId);
      assert.deepEqual(await cluster.clock.finish(Promise.all([atOnce, renewal])), [[], 2]);
      for (let round = 0; round < 3; round++) {
        await cluster.clock.advance(700);
        assert.equal(await cluster.clock.finish(leader.leases.renew(id, call(cluster))), 2);
      }
    } finally {
      recovery.resolve();
    }
  });

  test('the old leader neither renews nor ends leases', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    await grant(cluster, leader, 2);
    const next = await replaceLeader(cluster, leader);
    const renewals = Array.from({ length: 5 }, async () => {
      return cluster.clock.outcome(leader.leases.renew(id, call(cluster, 300)));
    });
    assert.deepEqual(new Set(await Promise.all(renewals)), new Set(['no-leader']));
    for (let round = 0; round < 4; round++) {
      assert.equal(await cluster.clock.finish(next.leases.renew(id, call(cluster))), 2);
      await cluster.clock.advance(1_000);
    }
    cluster.reconnect(leader.status().memberId);
    assert.equal(await cluster.clock.finish(leader.leases.renew(id, call(cluster))), 2);
    assert.ok(next.store.lease(id) !== undefined && leader.store.lease(id) !== undefined);
  });
});

describe('a lease that has expired', () => {
  test('cannot be renewed, and the caller waits until it has ended', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    await grant(cluster, leader, 2);
    await cluster.clock.advance(1_960);
    const others = cluster.ids.filter((member) => member !== leader.status().memberId);
    others.forEach((member) => cluster.disconnect(member));
    await cluster.clock.advance(60);
    const before = leader.status();
    const renewal = leader.leases.renew(id, call(cluster));
    await cluster.clock.advance(10);
    assert.ok(
      leader.store.lease(id) !== undefined,
      'it cannot end while nobody confirms that the member leads',
    );
    others.forEach((member) => cluster.reconnect(member));
    assert.equal(await cluster.clock.finish(renewal), 0);
    assert.equal(leader.store.lease(id), undefined);
    assert.deepEqual([before.role, leader.status().term], ['leader', before.term]);
  });

  test('ends at once, even if more expire than the leader proposes at a time', async () => {
    const limits = { pendingProposalsMax: 1_000, requestMaxBytes: 10_000 };
    await using cluster = await ReplicaCluster.start({ members: 1, limits });
    const leader = await cluster.awaitLeader();
    await cluster.clock.finish(leader.clusterVersion.raise(call(cluster)));
    for (let next = 1; next <= 4_000; next += 1_000) {
      const grants = Array.from({ length: 1_000 }, async (_, index) =>
        leader.leases.grant(BigInt(next + index), 1, call(cluster)),
      );
      await cluster.clock.finish(Promise.all(grants));
    }
    await cluster.clock.advance(800);
    assert.ok(
      [...leader.store.leases()].every(({ remainingMs }) => remainingMs <= 500),
      'all have a checkpoint',
    );
    assert.equal([...leader.store.leases()].length, 4_000);
    await cluster.clock.advance(400);
    assert.equal([...leader.store.leases()].length, 0);
  });
});

describe('an id that is granted again', () => {
  /** Runs `write`, and lets no disk answer for 300 ms. Resolves when everything is applied. */
  async function whileDisksStall(cluster: ReplicaCluster, write: () => Promise<unknown>): Promise<void> {
    const recovery = Promise.withResolvers<void>();
    for (const disk of cluster.disks) disk.latency = async () => recovery.promise;
    const written = write();
    await cluster.clock.advance(300);
    recovery.resolve();
    await cluster.clock.finish(written);
    await cluster.clock.advance(50);
  }

  for (const [decision, afterMs] of [
    ['checkpoint', 400],
    ['end', 900],
  ] as const) {
    test(`is not hit by the ${decision} of the lease that had it before`, async () => {
      await using cluster = await ReplicaCluster.start({ members: 1 });
      const leader = await cluster.awaitLeader();
      await grant(cluster, leader, 1);
      await cluster.clock.advance(afterMs);
      await whileDisksStall(cluster, async () =>
        Promise.all([leader.leases.revoke(id, call(cluster)), leader.leases.grant(id, 60, call(cluster))]),
      );
      assert.equal(leader.store.lease(id)?.remainingMs, 60_000);
    });
  }

  test('is in the log when a precondition of the same iteration is checked', async () => {
    await using cluster = await ReplicaCluster.start({ members: 1 });
    const leader = await cluster.awaitLeader();
    const { lastIndex } = leader.status();
    const precondition = (): boolean => leader.status().lastIndex === lastIndex;
    const granted = leader.leases.grant(id, 60, call(cluster));
    const decision = leader.leases.revoke(id, { ...call(cluster), precondition });
    assert.equal(await cluster.clock.outcome(decision), 'not-leader');
    await cluster.clock.finish(granted);
    assert.equal(leader.store.lease(id)?.ttlSeconds, 60);
  });

  test('does not delay the end of a lease that was not revoked', async () => {
    await using cluster = await ReplicaCluster.start({ members: 1 });
    const leader = await cluster.awaitLeader();
    await grant(cluster, leader, 1);
    await cluster.clock.advance(900);
    await whileDisksStall(cluster, async () => {
      await assert.rejects(leader.leases.grant(id, 60, call(cluster)), { code: 'lease-exists' });
      await leader.leases.grant(id, 60, call(cluster));
    });
    assert.equal(leader.store.lease(id)?.ttlSeconds, 60);
  });
});

// The election timeout is 100 ms.
for (const roundTripMs of [60, 240]) {
  test(`a lease ends under a leader whose round trips take ${roundTripMs} ms`, async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const { term } = leader.status();
    await cluster.clock.finish(leader.leases.grant(7n, 1, { deadlineMs: Infinity }));
    // The delay grows in steps, so that no member misses its leader.
    for (; cluster.delayMs < roundTripMs / 2; cluster.delayMs += 10) await cluster.clock.advance(30);
    await cluster.clock.until(() => leader.store.lease(7n) === undefined);
    assert.equal(leader.status().term, term);
  });
}

describe('a duplicate of the write that has granted a lease', () => {
  async function inSession(cluster: ReplicaCluster, leader: Replica): Promise<Call> {
    const { id: session } = await cluster.clock.finish(leader.sessions.open(0, call(cluster)));
    return { deadlineMs: Infinity, session: { session, sequence: 1, firstIncomplete: 1, nonce: 7 } };
  }

  const request = PutRequest.create({ key: keyBytes });
  const writes = {
    grant: async ({ leases }: Replica, retried: Call) => (await leases.grant(id, 10, retried)).ID,
    put: async ({ leases }: Replica, retried: Call) => (await leases.putWithTtl(request, 10, retried)).lease,
  };
  for (const [name, write] of Object.entries(writes)) {
    test(`does not restart the TTL: a ${name}`, async () => {
      await using cluster = await ReplicaCluster.start({
        members: 3,
      });
      const leader = await cluster.awaitLeader();
      await cluster.clock.finish(leader.clusterVersion.raise(call(cluster)));
      const retried = await inSession(cluster, leader);
      const lease = await cluster.clock.finish(write(leader, retried));
      await cluster.clock.advance(4_000);
      assert.equal(await cluster.clock.finish(write(followerOf(cluster, leader), retried)), lease);
      assertBetween(await endOf(cluster, leader, lease), 5_800, 6_400);
    });
  }
});
