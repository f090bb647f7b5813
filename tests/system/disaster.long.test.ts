import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { quorate as run } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { TestCluster } from './harness/test-cluster.ts';

async function quorate(cluster: TestCluster, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await run(args, { environment: cluster.environment() });
  assert.equal(code, 0, stderr);
  return stdout;
}

test('a backup restores a lost cluster, and revisions do not go back', async () => {
  await using lost = await TestCluster.start();
  await Promise.all(Array.from({ length: 50 }, (_, key) => lost.client.put(`key ${key}`, `value ${key}`)));
  const file = join(lost.directory, 'backup.snapshot');
  const [, second] = lost.members;
  assert(second !== undefined);
  // A backup has what its member has applied. This read lets the member catch up.
  await lost.onlyThrough(second, (client) => client.get('key 7'));
  await quorate(lost, 'snapshot', 'save', file, `--endpoints=${second.endpoint}`);
  const { revision } = await lost.client.put('late', 'not in the backup');
  await Promise.all(lost.members.map((member) => member.kill()));

  await using restored = await TestCluster.prepare();
  const initialCluster = restored.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  for (const { name, plan } of restored.members) {
    await quorate(
      restored,
      ...['snapshot', 'restore', file, '--data-dir', plan.dataDirectory, '--name', name],
      ...['--initial-cluster', initialCluster, '--bump-revision', '1000'],
    );
  }
  for (const member of restored.members) member.start();
  await restored.leader();
  assert.equal((await restored.client.get('key 7'))?.text(), 'value 7');
  assert.equal(await restored.client.get('late'), null);
  assert((await restored.client.put('after', 'restore')).revision > revision);
  await assert.rejects(restored.client.get('key 7', { revision }), { code: 'compacted' });
});

test('the last remaining member starts a new cluster, and others join it', async () => {
  await using cluster = await TestCluster.start();
  const { member: added } = await cluster.client.addMember(['http://127.0.0.1:1'], { learner: true });
  await Promise.all(Array.from({ length: 50 }, (_, key) => cluster.client.put(`key ${key}`, `value ${key}`)));
  const [survivor, other, third] = cluster.members;
  assert(survivor !== undefined && other !== undefined && third !== undefined);
  await eventually('the survivor has everything', async () => {
    assert.equal((await cluster.contentOf(survivor)).length, 50);
  });
  await Promise.all(cluster.members.map((member) => member.kill()));
  await rm(third.plan.dataDirectory, { recursive: true });

  const { dataDirectory } = survivor.plan;
  const refused = await run(['recover', '--force-new-cluster', '--data-dir', dataDirectory]);
  assert.equal(refused.code, 2);
  assert.match(
    refused.stderr,
    /^- (All of its entries are known to be|It is not known whether its last (entry was|\d+ entries were)) committed/m,
  );
  // A member that was added but never started has no name, only an id.
  const others = [other.name, third.name, added.id.toString(16)].toSorted();
  const [, listed = ''] = /^- (.*) must never run with their present data again/m.exec(refused.stderr) ?? [];
  assert.deepEqual(listed.split(' and ').toSorted(), others);
  await quorate(cluster, 'recover', '--force-new-cluster', '--yes', '--data-dir', dataDirectory);

  survivor.start();
  await cluster.onlyThrough(survivor, async (client) => {
    await eventually('the survivor serves alone', async () => {
      assert.equal((await client.members()).length, 1);
    });
    assert.equal((await client.get('key 7'))?.text(), 'value 7');
    await client.put('alone', 'yes');
    // A member of the old cluster that comes back is refused, and changes nothing.
    other.start();
    await client.put('undisturbed', 'yes');
    assert.equal((await client.members()).length, 1);
    await other.kill();
  });
});
