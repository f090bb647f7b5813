import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putUntilAcknowledged } from './harness/eventually.ts';
import { surviveKillsInTurn, surviveKillsOfAll } from './harness/survival.ts';
import { TestCluster } from './harness/test-cluster.ts';

test('3 members killed one after the other lose nothing that was acknowledged', async () => {
  await using cluster = await TestCluster.start({ members: 3 });
  await surviveKillsInTurn(cluster);
});

test('5 members survive that too, and the loss of the leader together with a follower', async () => {
  await using cluster = await TestCluster.start({ members: 5 });
  await surviveKillsInTurn(cluster);

  const leader = await cluster.leader();
  const [follower] = await cluster.followers();
  assert(follower !== undefined);
  await Promise.all([leader.kill(), follower.kill()]);
  await putUntilAcknowledged(cluster.client, 'key', 'three');
  assert.equal((await cluster.client.get('key'))?.text(), 'three');
  assert.notEqual((await cluster.leader()).name, leader.name);
  await cluster.startAll();
  assert.match((await cluster.agreedContent()).find((line) => line.startsWith('key=')) ?? '', /^key=three /);
});

for (const flag of ['--engine=lmdb', '--engine=segments', '--engine=memory', '--replication=vanilla']) {
  test(`all members killed together lose nothing that was acknowledged, ${flag}`, async () => {
    await using cluster = await TestCluster.start({ flags: [flag] });
    await surviveKillsOfAll(cluster);
  });
}
