import assert from 'node:assert/strict';
import test from 'node:test';
import { Cluster } from '@quorate/simulator/cluster';
import { withTestCluster } from 'quorate/testing';

const roundTripMs = 100;

/** Each call with its round trips between members, at the leader and at a follower. It calls `done` where it counts as ended. */
// biome-ignore format: a table
const calls = {
  'a get': [1, 1, (client, done) => client.get('key').then(done)],
  'a put': [1, 2, (client, done) => client.put('key', '').then(done)],
  'a transaction with one read': [2, 3, (client, done) => client.transact(async (tx) => tx.put('key', String(await tx.get('key')))).then(done)],
  'a free lock, until its function starts': [2, 4, (client, done) => client.lock('lock', done)],
  'a free lock with its release': [4, 7, (client, done) => client.lock('lock', () => undefined).then(done)],
};

test('calls take no more round trips between three members than they need', async (context) => {
  const leader = context.mock.getter(Cluster.prototype, 'leader');
  // A read at the leader waits for a round of heartbeats that is under way, so those must be rare.
  await withTestCluster({ heartbeatIntervalMs: 5_000, electionTimeoutMs: 50_000 }, async (cluster) => {
    const { paths } = leader.mock.calls[0].this.network;
    leader.mock.restore();
    for (const { client } of cluster.members) await client.put('key', 'opens the client session');
    // Calls are slower until the first heartbeats have passed.
    await cluster.advance(60_000);
    paths.delayUs = (from, to) => (from === to ? 0 : roundTripMs * 500);
    const places = [cluster.leader, cluster.members.find(({ isLeader }) => !isLeader)];
    for (const [name, [atLeader, atFollower, call]] of Object.entries(calls)) {
      const counts = [];
      for (const { client, clock } of places) {
        const samples = [];
        for (let sample = 0; sample < 3; sample++) {
          await cluster.advance(3 * roundTripMs);
          const startMs = clock.nowMs();
          await call(client, () => samples.push(Math.round((clock.nowMs() - startMs) / roundTripMs)));
        }
        counts.push(samples.sort((one, other) => one - other)[1]);
      }
      assert.deepEqual(counts, [atLeader, atFollower], name);
    }
  });
});
