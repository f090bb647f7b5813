import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PutRequest } from '@quorate/protocol';
import { MemoryFileSystem } from '@quorate/storage/testing';
import { ReplicaCluster, type ReplicaClusterOptions } from '../testing/replica-cluster.ts';
import { claimOf } from './history-claim.ts';
import { timelineHandshakeOf } from './timeline-handshake.ts';

const callOf = ({ clock }: ReplicaCluster) => ({ deadlineMs: clock.monotonicMs() + 5_000 });

/** A cluster with so many keys, whose members have applied them all. */
async function bootstrap(seed: number, keys: number, options: Partial<ReplicaClusterOptions> = {}) {
  const cluster = await ReplicaCluster.start({ members: 3, seed, ...options });
  const leader = await cluster.awaitLeader();
  await cluster.clock.finish(leader.clusterVersion.raiseBeforeServing(callOf(cluster)));
  for (let key = 1; key <= keys; key += 1) {
    const put = PutRequest.create({ key: Uint8Array.of(key) });
    await cluster.clock.finish(leader.propose({ $case: 'put', put }, callOf(cluster)));
  }
  await cluster.clock.advance(100);
  return cluster;
}

/** Restarts a member of `cluster` on its disk of `other`. */
async function mount(cluster: ReplicaCluster, other: ReplicaCluster, number: number) {
  const id = cluster.ids[number - 1];
  await cluster.stop(id);
  cluster.disks[number - 1] = other.disks[number - 1];
  return cluster.open(id);
}

test('all members get one id, and another bootstrap gets another', async () => {
  await using one = await bootstrap(100, 0);
  await using other = await bootstrap(200, 0);
  const idsOf = (cluster) => [1, 2, 3].map((number) => cluster.member(number).status().historyId);
  assert.equal(new Set(idsOf(one)).size, 1);
  assert.equal(new Set([undefined, ...idsOf(one), ...idsOf(other)]).size, 3);
  assert.equal(one.member(2).directory.identity.history?.id, idsOf(one)[0]);
});

for (const [name, options] of Object.entries({
  'with an id': {},
  'of an earlier release': { versionPolicy: () => ({ max: 4 }) },
})) {
  test(`a member on the data of a timeline ${name} stops, and keeps that data`, async () => {
    await using real = await bootstrap(100, 5, options);
    await real.close();
    await using twin = await bootstrap(200, 20, { compaction: { entries: 5, tailEntries: 1 } });
    const member = await mount(twin, real, 3);
    const failure = await twin.clock.finish(member.failed);
    assert.equal(failure.code, 'other-history');
    assert.match(failure.message, /, 5 keys, .*; m\d has history \w+, 20 keys/);
    await twin.stop(twin.ids[2]);
    await twin.awaitLeader();

    for (const id of real.ids) await real.open(id);
    await real.awaitLeader();
    await real.clock.until(() => real.member(3).store.sizes.existingKeys === 5);
  });
}

test('one member of each timeline elects no leader, and one that has had a leader waits for its peers', async () => {
  await using real = await bootstrap(100, 5);
  await real.close();
  await using twin = await bootstrap(200, 2);
  await twin.stop(twin.ids[1]);
  const member = await mount(twin, real, 3);
  assert.equal((await twin.clock.finish(member.failed)).code, 'other-history');
  await twin.stop(twin.ids[2]);
  await twin.open(twin.ids[1]);
  assert.equal((await twin.awaitLeader()).store.sizes.existingKeys, 2);
});

test('a member that has lost its state takes no snapshot of another timeline, even without an id of its own', async () => {
  const compaction = { entries: 5, tailEntries: 1 };
  await using real = await bootstrap(100, 10, { compaction, versionPolicy: () => ({ max: 4 }) });
  await real.close();
  const fileSystem = new MemoryFileSystem(real.disks[2]);
  for (const name of await fileSystem.list('/snapshot')) await fileSystem.remove(`/snapshot/${name}`);
  const twin = await bootstrap(200, 30, { compaction });
  await assert.rejects(mount(twin, real, 3), /without the clock being moved/, 'its start waits');
  await twin.clock.advance(2_000);
  assert(twin.asked.some(({ from, request }) => from === 3n && request.type === 'snapshot-open'));
  assert.deepEqual(await fileSystem.list('/snapshot'), []);
  await twin.close();
});

test('a recovered member keeps its whole log, and a restored one gives up the entry that lacks its state', async () => {
  for (const [startRevision, firstIndex] of [
    [0, 1],
    [1, 2],
  ]) {
    const identity = { origin: { sourceId: 1n, sourceRevision: 0, startRevision, replaces: [] } };
    await using cluster = await bootstrap(100, 8, {
      members: 1,
      identity,
      compaction: { entries: 5, tailEntries: 100 },
    });
    await cluster.stop(cluster.ids[0]);
    assert.equal((await cluster.open(cluster.ids[0])).status().firstIndex, firstIndex);
  }
});

test('a candidate that lacks the id passes on its term, and gets no vote even with a log that looks later', async () => {
  await using cluster = await bootstrap(100, 1, { raft: { preVote: false, checkQuorum: false } });
  const [from, to, other] = cluster.ids;
  for (const id of [from, other]) cluster.disconnect(id);
  const core = cluster.coreOf(to);
  const history = { id: 0n, index: 0, isCommitted: false, durableCommit: 1 };
  const campaign = async (term: number, lastTerm: number) => {
    const request = { type: 'vote-request', lastIndex: 2, leadershipTransfer: true };
    cluster.eventsOf(to).receive({ ...request, from, to, term, lastTerm, history });
    await cluster.clock.settle();
    return [core.term, core.state.vote];
  };
  assert.deepEqual(await campaign(50, 1), [50, null]);
  assert.deepEqual(await campaign(60, 55), [50, null]);
});

test('a peer that connects again with the right data no longer counts against a member', async () => {
  await using cluster = await bootstrap(100, 1);
  const [own, one, other] = cluster.ids;
  cluster.disconnect(own);
  const events = cluster.eventsOf(own);
  const failures: Error[] = [];
  void cluster.member(1).failed.then((failure) => failures.push(failure));
  timelineHandshakeOf(events).met(one, 'other data', claimOf({ id: 1n, index: 3 }));
  events.connected(one);
  await cluster.clock.settle();
  timelineHandshakeOf(events).met(other, 'other data', claimOf({ id: 1n, index: 3 }));
  await cluster.clock.advance(1_000);
  assert.deepEqual(failures, []);
  timelineHandshakeOf(events).met(one, 'other data', claimOf({ id: 1n, index: 3 }));
  await cluster.clock.until(() => failures.length > 0);
  assert.equal(failures[0].code, 'other-history');
});
