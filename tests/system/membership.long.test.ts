import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackgroundWriter } from './harness/background-writer.ts';
import { runMember } from './harness/new-member.ts';
import { Newcomers } from './harness/newcomers.ts';
import { step } from './harness/steps.ts';
import { TestCluster } from './harness/test-cluster.ts';

test('a cluster grows from one to three to five members under load', async () => {
  await using cluster = await TestCluster.start({ members: 1 });
  await using newcomers = await Newcomers.prepare(cluster, 4);
  const writer = new BackgroundWriter(newcomers.client, 'load');
  await writer.progress(20);
  for (const [index, name] of ['m2', 'm3', 'm4', 'm5'].entries()) {
    await newcomers.add(name);
    await newcomers.voters(index + 2);
    await writer.progress(20);
  }
  await writer.stop();
  assert.deepEqual(writer.failures, []);
  writer.assertContained(await newcomers.agreedContent());
});

test('every member is replaced, one by one, under load: no write is lost, and no request fails', async () => {
  await using cluster = await TestCluster.start();
  await using newcomers = await Newcomers.prepare(cluster, 3);
  const writer = new BackgroundWriter(newcomers.client, 'load');
  await writer.progress(20);
  for (const [index, replaced] of cluster.members.entries()) {
    await newcomers.add(`m${index + 4}`);
    await newcomers.voters(4);
    step(`m${index + 4} is added after ${writer.acknowledged.size} acknowledged writes, and 4 members vote.`);
    await runMember(cluster, ['remove', replaced.name], newcomers.endpoints);
    assert.equal(await replaced.ended(), 6, 'it stops by itself, and says that it was removed');
    assert.match(replaced.lastOutput(), /was removed from the cluster/);
    await newcomers.voters(3);
    step(`${replaced.name} is removed and stops by itself, and 3 members vote.`);
    await writer.progress(20);
  }
  await writer.stop();
  assert.deepEqual(writer.failures, []);
  writer.assertContained(await newcomers.agreedContent());
  step(`No write has failed, and all members have all ${writer.acknowledged.size} acknowledged writes.`);

  const [removed] = cluster.members;
  assert(removed !== undefined);
  removed.start();
  assert.equal(await removed.ended(), 6, 'it does not come back');
  step(`The removed ${removed.name} is started again, and exits with the code 6.`);
});
