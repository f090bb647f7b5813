import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { CommandBody } from '@quorate/kv';
import { PutRequest, type SessionStamp } from '@quorate/protocol';
import type { Call } from '../call.ts';
import type { Replica } from '../replica.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

const key = new TextEncoder().encode('key');
const put: CommandBody = { $case: 'put', put: PutRequest.create({ key }) };

function call(cluster: ReplicaCluster, session?: SessionStamp): Call {
  return { deadlineMs: cluster.clock.monotonicMs() + 5_000, session };
}

function stamp(session: bigint, sequence: number): SessionStamp {
  return { session, sequence, firstIncomplete: 1, nonce: 7 };
}

async function open(cluster: ReplicaCluster, replica: Replica, idleMs: number): Promise<bigint> {
  return (await cluster.clock.finish(replica.sessions.open(idleMs, call(cluster)))).id;
}

/** Moves the clock until the session is gone here, and tells how long that took, within a second. */
async function endOf(cluster: ReplicaCluster, replica: Replica, session: bigint): Promise<number> {
  const startMs = cluster.clock.monotonicMs();
  while (replica.store.sessions.has(session)) {
    assert.ok(cluster.clock.monotonicMs() - startMs < 300_000, 'the session ends');
    await cluster.clock.advance(1_000);
  }
  return cluster.clock.monotonicMs() - startMs;
}

describe('a session', () => {
  test('executes a write once, whichever members it is sent to', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const session = await open(cluster, leader, 0);
    for (const number of [1, 2, 3, 1]) {
      const member = cluster.member(number);
      const answer = await cluster.clock.finish(member.propose(put, call(cluster, stamp(session, 1))));
      assert.partialDeepStrictEqual(answer, { put: { header: { revision: 2 } } });
    }
    assert.equal(leader.store.revision, 2);
  });

  test('ends when it was idle for long enough, and not before', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const leader = await cluster.awaitLeader();
    const session = await open(cluster, leader, 60_000);
    await cluster.clock.advance(50_000);
    await cluster.clock.finish(leader.propose(put, call(cluster, stamp(session, 1))));
    const lastedMs = await endOf(cluster, leader, session);
    assert.ok(lastedMs >= 60_000 && lastedMs <= 95_000, `it lasted ${lastedMs} ms`);
    const late = leader.propose(put, call(cluster, stamp(session, 2)));
    assert.equal(await cluster.clock.outcome(late), 'session-expired');
  });

  test('does not end early under a new leader', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const first = await cluster.awaitLeader();
    const session = await open(cluster, first, 60_000);
    await cluster.clock.advance(40_000);
    cluster.disconnect(first.status().memberId);
    const second = await cluster.awaitLeader();
    const lastedMs = 40_000 + (await endOf(cluster, second, session));
    assert.ok(lastedMs >= 60_000 && lastedMs <= 110_000, `it lasted ${lastedMs} ms`);
  });

  test('ends also if its member never runs for long', async () => {
    await using cluster = await ReplicaCluster.start({ members: 1 });
    for (let run = 1; run <= 40; run += 1) {
      const leader = await cluster.awaitLeader();
      const openSession = { id: BigInt(run), idleMs: 60_000 };
      await cluster.clock.finish(leader.propose({ $case: 'openSession', openSession }, call(cluster)));
      assert.ok(leader.store.sessions.size <= 20, `run ${run} has ${leader.store.sessions.size} sessions`);
      const { memberId } = leader.status();
      await cluster.stop(memberId);
      await cluster.open(memberId);
    }
  });

  test('among many loses one second to an election', async () => {
    await using cluster = await ReplicaCluster.start({ members: 3 });
    const first = await cluster.awaitLeader();
    for (let count = 0; count < 16; count += 1) await open(cluster, first, 60_000);
    await cluster.stop(first.status().memberId);
    const second = await cluster.awaitLeader();
    await cluster.clock.advance(200);
    assert.equal(second.store.sessions.clockMs, 1000);
  });

  test('is not opened or ended as a write of another one', async () => {
    await using cluster = await ReplicaCluster.start({ members: 1 });
    const leader = await cluster.awaitLeader();
    const session = await open(cluster, leader, 0);
    const inSession = call(cluster, stamp(session, 1));
    const { id } = await cluster.clock.finish(leader.sessions.open(0, inSession));
    await cluster.clock.finish(leader.sessions.end(id, inSession));
    await cluster.clock.finish(leader.propose(put, inSession));
    assert.equal(leader.store.revision, 2, 'the place was not used');
  });

  test('can be ended by its client, even twice', async () => {
    await using cluster = await ReplicaCluster.start({ members: 1 });
    const leader = await cluster.awaitLeader();
    const session = await open(cluster, leader, 0);
    await cluster.clock.finish(leader.sessions.end(session, call(cluster)));
    await cluster.clock.finish(leader.sessions.end(session, call(cluster)));
    assert.equal(leader.store.sessions.size, 0);
  });

  test('lasts at least a minute, and at most a day', async () => {
    await using cluster = await ReplicaCluster.start({ members: 1 });
    const { sessions } = await cluster.awaitLeader();
    const opened = [0, 1, 2 ** 50].map(async (idleMs) => sessions.open(idleMs, call(cluster)));
    const granted = await cluster.clock.finish(Promise.all(opened));
    assert.deepEqual(
      granted.map(({ idleMs }) => idleMs),
      [600_000, 60_000, 86_400_000],
    );
  });
});
