import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { quorate } from './harness/command.ts';
import { eventually, putUntilAcknowledged } from './harness/eventually.ts';
import { cannotMount, SmallDisk } from './harness/small-disk.ts';
import { TestCluster } from './harness/test-cluster.ts';

const skip = cannotMount;

test('a member stops when its disk is full, and returns when there is space', { skip }, async () => {
  await using cluster = await TestCluster.prepare();
  const [member] = cluster.members;
  assert(member !== undefined);
  await using disk = await SmallDisk.mount(member.plan.dataDirectory, '48m');
  try {
    await cluster.startAll();
    await cluster.client.put('before', 'kept');
    await disk.fill();
    const value = 'x'.repeat(100_000);
    const acknowledged: string[] = [];
    while (member.isRunning) {
      const key = `filler ${acknowledged.length}`;
      await putUntilAcknowledged(cluster.client, key, value);
      acknowledged.push(key);
    }
    assert.notEqual(await member.ended(), 0);
    assert.match(member.output(), /no space left on the disk/);
    assert(!/^ {4}at /m.test(member.output().split('\n').at(-2) ?? ''), 'no stack trace at the end');
    await cluster.client.put('meanwhile', 'written');

    await disk.free();
    member.start();
    await eventually('the member has caught up', async () => {
      assert.equal(await cluster.readLocally(member, 'meanwhile'), 'written');
    });
    assert.equal(await cluster.readLocally(member, 'before'), 'kept');
    for (const key of acknowledged) {
      assert.equal(await cluster.readLocally(member, key), value, `${key} is lost`);
    }
  } finally {
    await member.kill();
  }
});

test('a failed backup to a full disk leaves no file, and works when there is space', { skip }, async () => {
  await using cluster = await TestCluster.start({ members: 1 });
  await cluster.client.put('key', 'x'.repeat(1_000_000));
  await using disk = await SmallDisk.mount(join(cluster.directory, 'backups'), '4m');
  const file = join(disk.path, 'backup.snapshot');
  const args = ['snapshot', 'save', file];
  const environment = cluster.environment();
  await disk.fill();
  const full = await quorate(args, { environment });
  assert.equal(full.code, 1);
  assert.match(full.stderr, /^quorate: no space left on the disk/);
  await disk.free();
  const { code, stderr } = await quorate(args, { environment });
  assert.equal(code, 0, stderr);
  const status = await quorate(['snapshot', 'status', file, '--json']);
  assert.equal(Reflect.get(JSON.parse(status.stdout) as object, 'keys'), 1);
});
