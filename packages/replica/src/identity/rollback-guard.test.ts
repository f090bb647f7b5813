import assert from 'node:assert/strict';
import { test } from 'node:test';
import { thisMember } from '@quorate/kv';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk } from '@quorate/storage/testing';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

test('an empty initial member does not vote for a restarted peer that knows its publication, even without a greeting', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3, identity: { unpublished: true } });
  const { clock, ids } = cluster;
  const leader = await cluster.awaitLeader();
  // The second entry takes the commit index of the first to the disks.
  for (const name of ['m2', 'm2 again']) {
    const publishMember = { memberId: ids[1], name, clientUrls: [] };
    const call = { deadlineMs: clock.monotonicMs() + 5_000, author: thisMember };
    await clock.finish(leader.propose({ $case: 'publishMember', publishMember }, call));
    await clock.advance(100);
  }
  await cluster.close();
  cluster.disks[1] = new MemoryDisk({ random: seededRandom(9) });
  const [empty, peer] = [await cluster.open(ids[1]), await cluster.open(ids[2])];
  let failure = null;
  void empty.failed.then((error) => (failure = error));
  await clock.until(() => failure !== null || peer.status().role === 'leader');
  assert.equal(failure?.code, 'data-lost');
});
