import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './harness/eventually.ts';
import type { MemberProcess } from './harness/member-process.ts';
import { PartitionedCluster } from './harness/partitioned-cluster.ts';
import { step } from './harness/steps.ts';

const values = ['first', 'second', 'third'];

/**
 * Sets a new key to each value while no message of the leader arrives, and leaves those messages held. On a busy machine
 * the client falls back to the leader, which cannot commit. The next attempt then has another key.
 */
async function setWithoutReplication(
  partitioned: PartitionedCluster,
): Promise<{ leader: MemberProcess; key: string }> {
  const { cluster } = partitioned;
  let attempt = 0;
  return await eventually('all voters acknowledge the writes in time', async () => {
    attempt += 1;
    const key = `unreplicated-${attempt}`;
    const leader = await cluster.leader();
    await using client = cluster.connect();
    // The first writes open the client session, and find the voters.
    for (let write = 0; write < 4; write += 1) {
      await client.set('warm-up', String(write));
      await cluster.catchUp();
    }
    const release = partitioned.holdMessagesFrom(leader);
    try {
      for (const value of values) await client.set(key, value, { timeoutMs: 2_000 });
    } catch (error) {
      release();
      throw error;
    }
    return { leader, key };
  });
}

test('a new leader recovers unreplicated writes from the durability logs, in their order', async () => {
  await using partitioned = await PartitionedCluster.start({ flags: ['--replication=nilext'] });
  const { cluster } = partitioned;
  const { leader, key } = await setWithoutReplication(partitioned);
  step(`The network holds back every message of ${leader.name} to its followers.`);
  step(`A client sets one key to ${values.join(', ')}, and each set is acknowledged.`);
  step('So each took one round trip, from the client to all members: the leader could ask nobody.');

  await leader.kill();
  for (const follower of cluster.running) {
    assert.equal(await follower.hasInWriteAheadLog(key), false, `the Raft log of ${follower.name}`);
    assert.equal(await follower.hasInDurabilityLog(key), true, `the durability log of ${follower.name}`);
  }
  step(
    `${leader.name} is killed. The followers have the key in their durability logs, but not in their Raft logs.`,
  );
  // The followers see their connections close. The held messages never arrive.
  partitioned.cutOff(leader);

  await cluster.onlyThrough(await cluster.leader(), async (client) => {
    const latest = await client.get(key);
    assert(latest !== null, 'the acknowledged writes are lost');
    assert.equal(latest.version, values.length, 'each write takes effect once');
    const history: (string | undefined)[] = [];
    for (let revision = latest.createRevision; revision <= latest.modRevision; revision += 1) {
      history.push((await client.get(key, { revision }))?.text());
    }
    assert.deepEqual(history, values);
    step(`The new leader has recovered each write once. The key's history is ${history.join(', ')}.`);
  });
});
