import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Configuration, type MemberId, toLogIndex, toMemberId } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk } from '@quorate/storage/testing';
import type { MembershipChange } from '../peers/membership-change.ts';
import type { Replica } from '../replica.ts';
import { ReplicaError } from '../replica-error.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

const newcomer = {
  kind: 'add',
  name: 'n4',
  peerUrls: ['http://127.0.0.1:2384'],
  becomesVoter: true,
} as const satisfies MembershipChange;

function change(cluster: ReplicaCluster, member: Replica, ...changes: readonly MembershipChange[]) {
  const deadlineMs = cluster.clock.monotonicMs() + 3000;
  return cluster.clock.finish(member.changeMembership(changes, { deadlineMs }));
}

function putOf(text: string) {
  const bytes = new TextEncoder().encode(text);
  return {
    $case: 'put',
    put: { key: bytes, value: bytes, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false },
  } as const;
}

function put(cluster: ReplicaCluster, member: Replica, text: string) {
  const deadlineMs = cluster.clock.monotonicMs() + 3000;
  return cluster.clock.finish(member.propose(putOf(text), { deadlineMs }));
}

function follower(cluster: ReplicaCluster, leader: Replica): Replica {
  const id = cluster.ids.find((candidate) => candidate !== leader.status().memberId);
  assert(id !== undefined);
  return cluster.member(Number(id));
}

/** Adds a member through an existing one, and starts the new member. */
async function grow(cluster: ReplicaCluster, asked: Replica, asLearner = false): Promise<Replica> {
  const outcome = await change(cluster, asked, { ...newcomer, becomesVoter: !asLearner });
  const [id] = outcome.added;
  assert(id !== undefined);
  return cluster.join(id, asked.status().commitIndex);
}

/** Removes members, and disconnects the first one in the iteration in which its newest configuration `isLast`. */
async function removeUnheard(
  cluster: ReplicaCluster,
  leader: Replica,
  ids: readonly [MemberId, ...MemberId[]],
  isLast: (configuration: Configuration) => boolean,
): Promise<void> {
  const cutOff = (): void => {
    const newest = cluster.coreOf(ids[0]).configurations.at(-1);
    if (newest !== undefined && isLast(newest.configuration)) cluster.disconnect(ids[0]);
    else cluster.clock.defer(cutOff);
  };
  const changes = ids.map((id) => ({ kind: 'remove', id }) as const);
  const gone = leader.changeMembership(changes, { deadlineMs: Infinity });
  cutOff();
  await cluster.clock.finish(gone);
}

function votersOf(replica: Replica): readonly MemberId[] {
  return replica.status().configuration.voters;
}

describe('a new member', () => {
  test('joins as a learner, and is promoted automatically when it has caught up', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    await put(cluster, leader, 'before');
    const joined = await grow(cluster, leader);
    const { memberId } = joined.status();
    assert.deepEqual(leader.status().configuration.learners, [memberId]);
    await cluster.clock.until(() => votersOf(leader).includes(memberId));
    await cluster.clock.until(() => votersOf(joined).length === 4);
    await put(cluster, joined, 'after');
    assert.equal(joined.store.revision, 3);
  });

  test('stays a learner on request, until it is promoted', async () => {
    await using cluster = await ReplicaCluster.start({ members: 1 });
    const leader = await cluster.awaitLeader();
    const joined = await grow(cluster, leader, true);
    const { memberId } = joined.status();
    await put(cluster, leader, 'x');
    await cluster.clock.until(() => joined.store.revision === 2);
    await cluster.clock.advance(1000);
    assert.equal(votersOf(leader).length, 1);
    await change(cluster, leader, { kind: 'promote', id: memberId });
    assert.equal(votersOf(leader).length, 2);
  });

  test('is not promoted while it does not run, and does not disturb the others', async () => {
    await using cluster = await ReplicaCluster.start({ members: 1 });
    const leader = await cluster.awaitLeader();
    const { added } = await change(cluster, leader, newcomer);
    await cluster.clock.advance(2000);
    assert.deepEqual(leader.status().configuration.learners, added);
    await put(cluster, leader, 'x');
    await assert.rejects(change(cluster, leader, { kind: 'promote', id: added[0] ?? toMemberId(9n) }), {
      code: 'learner-not-in-sync',
    });
  });

  test('can restart before it has caught up, and does not conclude that it was removed', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const { added } = await change(cluster, leader, newcomer);
    const [id] = added;
    assert(id !== undefined);
    await cluster.join(id, leader.status().commitIndex);
    await cluster.stop(id);
    const again = await cluster.open(id);
    await cluster.clock.until(() => votersOf(again).includes(id));
  });
});

describe('a change of membership', () => {
  test('can be requested from a follower', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const { added, configuration } = await change(cluster, follower(cluster, leader), newcomer);
    assert.deepEqual(configuration.learners, added);
    await assert.rejects(change(cluster, follower(cluster, leader), newcomer), {
      code: 'peer-url-exists',
    });
  });

  test('waits for the connection from a follower to the leader', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const asked = follower(cluster, leader);
    cluster.unconnected.add(asked.status().memberId);
    const deadlineMs = cluster.clock.monotonicMs() + 3000;
    const outcome = asked.changeMembership([newcomer], { deadlineMs });
    await cluster.clock.advance(50);
    cluster.unconnected.clear();
    assert.equal((await cluster.clock.finish(outcome)).added.length, 1);
  });

  test('is refused while another one runs', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const deadlineMs = cluster.clock.monotonicMs() + 3000;
    const first = leader.changeMembership([newcomer], { deadlineMs });
    await assert.rejects(leader.changeMembership([{ ...newcomer, name: 'n5' }], { deadlineMs }), {
      code: 'change-running',
    });
    await cluster.clock.finish(first);
  });

  test('is refused if the cluster would lose its majority', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const [second, third] = cluster.ids.filter((id) => id !== leader.status().memberId);
    assert(second !== undefined && third !== undefined);
    await cluster.stop(second);
    await cluster.clock.advance(500);
    await assert.rejects(change(cluster, leader, { kind: 'remove', id: third }), {
      code: 'not-enough-started-members',
    });
    await change(cluster, leader, { kind: 'remove', id: second });
    await put(cluster, leader, 'x');
  });

  test('has an unknown outcome without an answer', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    cluster.disconnect(leader.status().memberId);
    await assert.rejects(change(cluster, leader, newcomer), { code: 'unknown-outcome' });
  });

  test('of several members at once goes through a joint configuration, and ends', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const others = cluster.ids.filter((id) => id !== leader.status().memberId);
    const { configuration } = await change(
      cluster,
      leader,
      ...others.map((id) => ({ kind: 'remove', id }) as const),
    );
    assert.deepEqual(configuration.voters, [leader.status().memberId]);
    assert.deepEqual(configuration.outgoingVoters, []);
    assert.equal(configuration.addresses.length, 1);
    await put(cluster, leader, 'alone');
  });

  test('moves a member to another address', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const [id] = cluster.ids;
    assert(id !== undefined);
    const peerUrls = ['http://127.0.0.1:9999'];
    const { configuration } = await change(cluster, leader, { kind: 'update-peer-urls', id, peerUrls });
    assert.deepEqual(configuration.addresses.find((address) => address.id === id)?.peerUrls, peerUrls);
  });
});

describe('a removed member', () => {
  test('learns from its peers that it was removed, and stops', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const removed = follower(cluster, leader);
    await change(cluster, leader, { kind: 'remove', id: removed.status().memberId });
    const error = await cluster.clock.finish(removed.failed);
    assert.equal('code' in error && error.code, 'removed');
  });

  test('stops only if a majority of the others confirms the removal', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const { memberId } = leader.status();
    const [one, other] = cluster.ids.filter((id) => id !== memberId);
    assert(one !== undefined && other !== undefined);
    const failures: Error[] = [];
    void leader.failed.then((error) => failures.push(error));
    const told = cluster.eventsOf(memberId);
    const latest = toLogIndex(Number.MAX_SAFE_INTEGER);
    for (const outsider of [666n, 667n, 668n]) told.turnedAway(toMemberId(outsider), latest);
    told.turnedAway(one, latest);
    told.turnedAway(other, toLogIndex(1));
    await cluster.clock.advance(100);
    assert.deepEqual(failures, []);
    told.turnedAway(other, latest);
    const error = await cluster.clock.finish(leader.failed);
    assert.equal('code' in error && error.code, 'removed');
  });

  test('learns of its removal from the only member left that it knows', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const { memberId } = leader.status();
    const [left, gone] = cluster.ids.filter((id) => id !== memberId);
    assert(left !== undefined && gone !== undefined);
    await cluster.stop(left);
    await cluster.stop(gone);
    const failures: Error[] = [];
    void leader.failed.then((error) => failures.push(error));
    const told = cluster.eventsOf(memberId);
    told.turnedAway(left, toLogIndex(99));
    await cluster.clock.advance(4_000);
    told.turnedAway(left, toLogIndex(99));
    await cluster.clock.advance(2_000);
    assert.deepEqual(failures, []);
    told.turnedAway(left, toLogIndex(99));
    const error = await cluster.clock.finish(leader.failed);
    assert.equal('code' in error && error.code, 'removed');
  });

  test('learns of its removal from the remaining members, even if another one is removed with it', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const remaining = leader.status().memberId;
    const [one, other] = cluster.ids.filter((id) => id !== remaining);
    assert(one !== undefined && other !== undefined);
    const { failed } = cluster.member(cluster.ids.indexOf(one) + 1);
    // It never hears that the change was committed.
    await removeUnheard(cluster, leader, [one, other], ({ voters }) => !voters.includes(one));
    assert.equal(cluster.coreOf(one).committedConfiguration?.configuration.voters.length, 3);
    cluster.eventsOf(one).turnedAway(remaining, toLogIndex(99));
    const error = await cluster.clock.finish(failed);
    assert.equal('code' in error && error.code, 'removed');
  });

  test('learns of its removal from the voters if it is a learner, even if another learner is removed with it', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const remaining = leader.status().memberId;
    const [one, other] = cluster.ids.filter((id) => id !== remaining);
    assert(one !== undefined && other !== undefined);
    const { failed } = cluster.member(cluster.ids.indexOf(one) + 1);
    const failures: Error[] = [];
    void failed.then((error) => failures.push(error));
    await removeUnheard(cluster, leader, [one, other], ({ learners }) => learners.length === 2);
    assert.equal(cluster.coreOf(one).configurations.at(-1)?.configuration.learners.length, 2);
    cluster.eventsOf(one).turnedAway(other, toLogIndex(99));
    await cluster.clock.advance(100);
    assert.deepEqual(failures, [], 'a learner is not believed');
    cluster.eventsOf(one).turnedAway(other, toLogIndex(1));
    cluster.eventsOf(one).turnedAway(remaining, toLogIndex(99));
    const error = await cluster.clock.finish(failed);
    assert.equal('code' in error && error.code, 'removed');
  });

  test('does not stop on the report of one of several voters if it is a learner', async () => {
    await using cluster = await ReplicaCluster.start({ members: 4 });
    const leader = await cluster.awaitLeader();
    const learner = follower(cluster, leader);
    const { memberId } = learner.status();
    const failures: Error[] = [];
    void learner.failed.then((error) => failures.push(error));
    await removeUnheard(cluster, leader, [memberId], ({ learners }) => learners.includes(memberId));
    const [one, other] = cluster.ids.filter((id) => id !== memberId);
    assert(one !== undefined && other !== undefined);
    cluster.eventsOf(memberId).turnedAway(one, toLogIndex(99));
    await cluster.clock.advance(100);
    assert.deepEqual(failures, []);
    cluster.eventsOf(memberId).turnedAway(other, toLogIndex(99));
    await cluster.clock.finish(learner.failed);
  });

  test('still answers the request for its own removal', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const removed = follower(cluster, leader);
    const { configuration } = await change(cluster, removed, {
      kind: 'remove',
      id: removed.status().memberId,
    });
    assert.equal(configuration.voters.length, 2);
    await cluster.clock.finish(removed.failed);
  });

  test('still learns the outcome of its running writes', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const removed = follower(cluster, leader);
    const { memberId } = removed.status();
    const deadlineMs = cluster.clock.monotonicMs() + 3000;
    const gone = leader.changeMembership([{ kind: 'remove', id: memberId }], { deadlineMs });
    const writes = [put(cluster, removed, 'with it'), put(cluster, removed, 'after it')];
    await Promise.all(writes);
    await cluster.clock.finish(gone);
    await cluster.clock.finish(removed.failed);
    assert.equal(leader.store.revision, 3);
  });

  for (const interruption of ['another change takes over', 'the leader stops'] as const) {
    for (const count of [1, 2]) {
      test(`gets its vote back if ${interruption} in the middle of the removal of ${count}`, async () => {
        await using cluster = await ReplicaCluster.start({ members: 5 });
        const leader = await cluster.awaitLeader();
        const leaderId = leader.status().memberId;
        const ids = cluster.ids.filter((id) => id !== leaderId).slice(0, count);
        const leaving = ids.map((id) => cluster.member(Number(id)));
        const caller = new AbortController();
        cluster.delayMs = 10;
        const removal = leader.changeMembership(
          ids.map((id) => ({ kind: 'remove', id })),
          { deadlineMs: Infinity, signal: caller.signal },
        );
        const refused = assert.rejects(removal);
        await cluster.clock.until(() =>
          leaving.every((member) => member.status().configuration.learners.length === count),
        );
        if (interruption === 'the leader stops') await cluster.stop(leaderId);
        else caller.abort();
        await cluster.clock.finish(refused);
        if (interruption === 'another change takes over')
          await change(cluster, leader, { ...newcomer, peerUrls: ['http://127.0.0.1:2390'] });
        await cluster.clock.until(() => leaving.every((member) => votersOf(member).length === 5));
      });
    }
  }

  for (const timeoutMs of [40, 110, 210]) {
    test(`is removed by a request of ${timeoutMs} ms, which has no time for the whole wait`, async () => {
      await using cluster = await ReplicaCluster.start({ members: 3, tickMs: 100 });
      const leader = await cluster.awaitLeader();
      const [id] = cluster.ids.filter((each) => each !== leader.status().memberId);
      const deadlineMs = cluster.clock.monotonicMs() + timeoutMs;
      await cluster.clock.finish(leader.changeMembership([{ kind: 'remove', id }], { deadlineMs }));
      const { voters, learners } = leader.status().configuration;
      assert.deepEqual([voters.length, learners.length], [2, 0]);
    });
  }

  for (const ending of ['times out', 'is cancelled'] as const) {
    for (const retry of ['at once', 'never'] as const) {
      test(`is removed if its request ${ending} before the first commit, and is retried ${retry}`, async () => {
        await using cluster = await ReplicaCluster.start({ members: 3 });
        const leader = await cluster.awaitLeader();
        const [id] = cluster.ids.filter((each) => each !== leader.status().memberId);
        const removal = { kind: 'remove', id } as const;
        cluster.delayMs = 20;
        const caller = new AbortController();
        // One round trip asks the remaining voter, and the next commits.
        const deadlineMs = ending === 'times out' ? cluster.clock.monotonicMs() + 60 : Infinity;
        const first = leader.changeMembership([removal], { deadlineMs, signal: caller.signal });
        await cluster.clock.until(() => votersOf(leader).length === 2);
        if (ending === 'is cancelled') caller.abort();
        assert.equal(
          await cluster.clock.outcome(first),
          ending === 'times out' ? 'unknown-outcome' : 'cancelled',
        );
        if (retry === 'at once') await change(cluster, leader, removal);
        await cluster.clock.until(() => leader.status().configuration.addresses.length === 2);
      });
    }
  }

  test('learns of its removal when it comes back', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const { memberId } = follower(cluster, leader).status();
    await cluster.stop(memberId);
    await change(cluster, leader, { kind: 'remove', id: memberId });
    const back = await cluster.open(memberId);
    const error = await cluster.clock.finish(back.failed);
    assert.equal('code' in error && error.code, 'removed');
  });

  test('learns of its removal even if its log has a later configuration that was never committed', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const { memberId } = leader.status();
    const other = follower(cluster, leader);
    await put(cluster, leader, 'before');
    cluster.disconnect(memberId);
    const call = { deadlineMs: cluster.clock.monotonicMs() + 100 };
    const writes = Array.from({ length: 20 }, async () => leader.propose(putOf('lost'), call));
    const lost = Promise.allSettled(writes);
    await cluster.clock.advance(10);
    await assert.rejects(cluster.clock.finish(leader.changeMembership([newcomer], call)));
    await lost;
    await cluster.clock.advance(3_000);
    await change(cluster, other, { kind: 'remove', id: memberId });
    const uncommitted = cluster.coreOf(memberId).configurations.at(-1);
    assert(uncommitted !== undefined && uncommitted.index > other.status().commitIndex);
    cluster.reconnect(memberId);
    const error = await cluster.clock.finish(leader.failed);
    assert.equal('code' in error && error.code, 'removed');
  });

  test('learns of its removal from the members of the configuration with which it joined, even with an empty log', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const { added } = await change(cluster, leader, newcomer);
    const [id] = added;
    assert(id !== undefined);
    const joinedAt = leader.status().commitIndex;
    await change(cluster, leader, { kind: 'remove', id });
    const joined = await cluster.join(id, joinedAt);
    const error = await cluster.clock.finish(joined.failed);
    assert.equal('code' in error && error.code, 'removed');
  });

  test('transfers leadership first if it was the leader', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const { memberId, term } = leader.status();
    await change(cluster, leader, { kind: 'remove', id: memberId });
    await cluster.clock.finish(leader.failed);
    await cluster.stop(memberId);
    const next = await cluster.awaitLeader();
    assert.equal(next.status().term, term + 1, 'one election, and no timeout');
    assert.equal(votersOf(next).length, 2);
  });

  test('does not start again if its own log shows the removal', async () => {
    await using cluster = await ReplicaCluster.start({ members: 2 });
    const leader = await cluster.awaitLeader();
    const { memberId } = leader.status();
    await change(cluster, leader, { kind: 'remove', id: memberId });
    await cluster.clock.finish(leader.failed);
    await cluster.stop(memberId);
    // It may have learnt it from its peer or from its log; either way it does not run again for long.
    const again = cluster.open(memberId).then((replica) => cluster.clock.finish(replica.failed));
    const error = await again.catch((caught: unknown) => caught);
    assert(error instanceof Error && 'code' in error);
    assert.equal(error.code, 'removed');
  });
});

test('a leader that stops transfers leadership to the voter with the longest log', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  const leader = await cluster.awaitLeader();
  const deadlineMs = cluster.clock.monotonicMs() + 3000;
  await cluster.clock.finish(leader.handOver({ deadlineMs }));
  assert.equal(leader.status().role, 'follower');
  assert.notEqual((await cluster.awaitLeader()).status().memberId, leader.status().memberId);
});

test('a change that waits for a leader is answered when the member stops', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3 });
  try {
    const leader = await cluster.awaitLeader();
    const [asked, other] = cluster.ids.filter((id) => id !== leader.status().memberId);
    assert(asked !== undefined && other !== undefined);
    const member = cluster.member(Number(asked));
    await cluster.stop(leader.status().memberId);
    await cluster.stop(other);
    await cluster.clock.until(() => member.status().leader === null);
    const deadlineMs = cluster.clock.monotonicMs() + 60_000;
    const refused = assert.rejects(member.changeMembership([newcomer], { deadlineMs }), { code: 'stopped' });
    await cluster.stop(asked);
    await refused;
    await assert.rejects(member.changeMembership([newcomer], { deadlineMs }), { code: 'stopped' });
  } finally {
    await cluster.close();
  }
});

test('an initial member that lost its data before it was published stops when the leader counts on entries that it lacks', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3, identity: { unpublished: true } });
  const leader = await cluster.awaitLeader();
  const wiped = follower(cluster, leader).status().memberId;
  await put(cluster, leader, 'known to all');
  await cluster.clock.advance(200);
  await cluster.stop(wiped);
  cluster.disks[cluster.ids.indexOf(wiped)] = new MemoryDisk({ random: seededRandom(9) });
  const again = await cluster.open(wiped);
  const failure = await cluster.clock.finish(again.failed);
  assert.equal(failure instanceof ReplicaError && failure.code, 'data-lost');
});

describe('a change right after a crash', () => {
  for (const ending of ['closes its connections', 'falls silent'] as const) {
    test(`does not count on a voter that ${ending}`, async () => {
      await using cluster = await ReplicaCluster.start({ members: 3 });
      const leader = await cluster.awaitLeader();
      await put(cluster, leader, 'before');
      const { memberId } = leader.status();
      const [crashed, healthy] = cluster.ids.filter((id) => id !== memberId);
      assert(crashed !== undefined && healthy !== undefined);
      if (ending === 'falls silent') cluster.disconnect(crashed);
      else await cluster.stop(crashed);
      for (const id of [healthy, memberId]) {
        await assert.rejects(change(cluster, leader, { kind: 'remove', id }), {
          code: /^(unhealthy-cluster|not-enough-started-members)$/,
        });
      }
      assert.equal(votersOf(leader).length, 3);
      await change(cluster, leader, { kind: 'remove', id: crashed });
      await put(cluster, leader, 'after');
    });
  }
});
