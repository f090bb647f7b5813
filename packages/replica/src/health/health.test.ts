import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { PutRequest } from '@quorate/protocol';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

const put = { $case: 'put', put: PutRequest.create({ key: Buffer.from('key') }) } as const;

async function start(options = {}) {
  const cluster = await ReplicaCluster.start({ members: 3, tickMs: 100, ...options });
  await cluster.awaitLeader();
  await cluster.clock.advance(2500);
  return cluster;
}

const call = (cluster) => ({ deadlineMs: cluster.clock.monotonicMs() + 10_000 });
const idOf = (member) => member.status().memberId;
const diskOf = (cluster, member) => cluster.disks[Number(idOf(member)) - 1];
const otherThan = (cluster, member) => cluster.member((Number(idOf(member)) % 3) + 1);
const reasonsOf = (member) =>
  Object.keys(member.health.handovers).filter((key) => member.health.handovers[key] > 0);

function slow(cluster, member, ms) {
  diskOf(cluster, member).latency = async ({ kind }) => {
    if (kind === 'sync') await new Promise((resolve) => cluster.clock.setTimer(ms, resolve));
  };
}

function hang(cluster, member) {
  const { promise, resolve } = Promise.withResolvers();
  diskOf(cluster, member).latency = () => promise;
  return { [Symbol.dispose]: resolve };
}

/** Writes every 200 ms, and lets the disks finish. */
async function write(cluster, member, forMs) {
  const writes = [];
  for (let ms = 0; ms < forMs; ms += 200) {
    writes.push(member.propose(put, call(cluster)));
    await cluster.clock.advance(200);
  }
  for (const disk of cluster.disks) disk.latency = null;
  await cluster.clock.finish(Promise.all(writes));
  await cluster.clock.advance(400);
}

describe('a leader whose disk hangs', () => {
  for (const replication of ['vanilla', 'pipelined', 'nilext']) {
    test(`hands over, sends its clients elsewhere, and serves again later: ${replication}`, async () => {
      await using cluster = await start({ replication });
      const unhealthy = await cluster.awaitLeader();
      const other = otherThan(cluster, unhealthy);
      {
        using _hung = hang(cluster, unhealthy);
        const stuck = unhealthy.propose(put, call(cluster)).then(undefined, (error: unknown) => error);
        await cluster.clock.advance(600);
        assert.notEqual(other.status().leader, idOf(unhealthy));
        assert.deepEqual(reasonsOf(unhealthy), ['hung-disk']);
        assert.equal(await cluster.clock.outcome(other.propose(put, call(cluster))), 'done');
        assert.equal(unhealthy.health.diskHungMs, 0);
        await cluster.clock.advance(2000);
        assert.equal((await stuck).code, 'unknown-outcome');
        assert.equal(unhealthy.health.diskHungMs, 2600);
        await assert.rejects(unhealthy.propose(put, call(cluster)), { code: 'disk-hung' });
        await assert.rejects(unhealthy.linearize(call(cluster)), { code: 'disk-hung' });
      }
      await cluster.clock.advance(100);
      assert.equal(await cluster.clock.outcome(unhealthy.linearize(call(cluster))), 'done');
      assert.equal(unhealthy.store.revision, 3, 'the stuck write took effect once');
    });
  }

  for (const replication of ['vanilla', 'pipelined']) {
    test(`lets its clients wait if all disks hang: ${replication}`, async () => {
      await using cluster = await start({ replication });
      const leader = await cluster.awaitLeader();
      const hung = [1, 2, 3].map((number) => hang(cluster, cluster.member(number)));
      const waiting = leader.propose(put, call(cluster));
      await cluster.clock.advance(3000);
      const { diskHungMs, isRefusing } = leader.health;
      for (const disk of hung) disk[Symbol.dispose]();
      assert.equal(await cluster.clock.outcome(waiting), 'done');
      assert.deepEqual([diskHungMs, isRefusing], [3000, false]);
      if (replication === 'pipelined') assert.deepEqual(reasonsOf(leader), []);
    });
  }
});

describe('a leader whose disk is slow', () => {
  test('stays if the delay is small beside a long election timeout', async () => {
    await using cluster = await start({ tickMs: 500 });
    const leader = await cluster.awaitLeader();
    slow(cluster, leader, 150);
    await write(cluster, leader, 6000);
    slow(cluster, leader, 1400);
    const waiting = leader.propose(put, call(cluster));
    await cluster.clock.advance(1400);
    diskOf(cluster, leader).latency = null;
    await cluster.clock.finish(waiting);
    assert.deepEqual(reasonsOf(leader), []);
  });

  test('hands over to the quick member with the highest priority', async () => {
    await using cluster = await start({ health: (member) => ({ leaderPriority: member }) });
    const unhealthy = cluster.member(3);
    assert.equal(await cluster.awaitLeader(), unhealthy);
    slow(cluster, unhealthy, 300);
    await write(cluster, unhealthy, 4000);
    assert.equal(await cluster.awaitLeader(), cluster.member(2));
    assert.deepEqual(reasonsOf(unhealthy), ['slow-disk']);
    await cluster.clock.advance(20_000);
    assert.equal(await cluster.awaitLeader(), cluster.member(2), 'it rests');
    await cluster.clock.advance(12_000);
    assert.equal(await cluster.awaitLeader(), unhealthy);
  });

  for (const slowOthers of [1, 2]) {
    test(`stays if ${slowOthers} of two others are as slow`, async () => {
      await using cluster = await start();
      const leader = await cluster.awaitLeader();
      const second = otherThan(cluster, leader);
      for (const member of [leader, second, otherThan(cluster, second)].slice(0, 1 + slowOthers))
        slow(cluster, member, 300);
      await write(cluster, leader, 6000);
      assert.deepEqual(reasonsOf(leader), []);
    });
  }
});

test('members of equal priority ask each other once, and not again', async () => {
  await using cluster = await start();
  await cluster.clock.advance(5000);
  assert.equal(cluster.asked.filter(({ request }) => request.type === 'condition').length, 2);
});

test('a preferred member that has handed over on request does not get leadership back at once', async () => {
  await using cluster = await start({ health: (member) => ({ leaderPriority: member === 2 ? 1 : 0 }) });
  await cluster.clock.finish(cluster.member(2).handOver(call(cluster)));
  await cluster.clock.advance(9000);
  assert.notEqual(await cluster.awaitLeader(), cluster.member(2));
  await cluster.clock.advance(2500);
  assert.equal(await cluster.awaitLeader(), cluster.member(2));
});

describe('a silent leader', () => {
  async function isReplacedAfter(cluster, silenceMs) {
    const leader = await cluster.awaitLeader();
    const { term } = leader.status();
    cluster.disconnect(idOf(leader));
    await cluster.clock.advance(silenceMs);
    cluster.reconnect(idOf(leader));
    const isReplaced = otherThan(cluster, leader).status().term > term;
    await cluster.clock.advance(300);
    return isReplaced;
  }
  const health = () => ({ silenceMinMs: 400, leaderPriority: 0 });

  test('is replaced before the election timeout, but not before the floor', async () => {
    await using cluster = await start({ health });
    assert.equal(await isReplacedAfter(cluster, 600), true);
    await using other = await start({ health });
    assert.equal(await isReplacedAfter(other, 300), false);
  });

  test('gets more time after a pause', async () => {
    await using cluster = await start({ health });
    assert.equal(await isReplacedAfter(cluster, 300), false);
    assert.equal(await isReplacedAfter(cluster, 800), false);
  });

  test('gets more time after one was replaced needlessly', async () => {
    await using cluster = await start({ health });
    const leader = await cluster.awaitLeader();
    const { term, commitIndex: commit } = leader.status();
    assert.equal(await isReplacedAfter(cluster, 600), true);
    for (const to of cluster.ids.filter((id) => id !== idOf(leader)))
      cluster
        .eventsOf(to)
        .receive({ type: 'heartbeat-request', from: idOf(leader), to, term, commit, round: 99 });
    assert.equal(await isReplacedAfter(cluster, 800), false);
  });

  test('gets the whole timeout without the option, and with lease reads', async () => {
    for (const options of [{}, { health, raft: { reads: 'lease' } }]) {
      await using cluster = await start(options);
      assert.equal(await isReplacedAfter(cluster, 800), false);
    }
  });
});
