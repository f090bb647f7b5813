import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openMember } from '@quorate/embedded';
import { runCommand } from '../testing/run-command.ts';

test('a new cluster with the hold has version 6 until the operator raises it', async (context) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'quorate-version-'));
  context.after(() => rm(dataDir, { recursive: true, force: true }));
  await using member = await openMember({
    dataDir,
    name: 'a',
    listenClientUrls: ['http://127.0.0.1:0'],
    settings: { 'hold-cluster-version': true, 'cluster-version-delay': '5m' },
  });
  await member.ready;
  const run = async (...args: string[]): Promise<string> => {
    const environment = { QUORATE_ENDPOINTS: member.clientUrls[0] ?? '' };
    const { code, stdout, stderr } = await runCommand(args, { environment });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  assert.match(await run('cluster-version'), /^a .* 8 +yes\ncluster version 6/m);
  const { version, stage, delayMs } = JSON.parse(await run('cluster-version', '--json'));
  assert.deepEqual({ version, stage, delayMs }, { version: 6, stage: 'held', delayMs: 300_000 });
  assert.deepEqual(JSON.parse(await run('cluster-version', 'raise', '--json')), { version: 8, previous: 6 });
  assert.equal((await member.client.clusterVersion()).version, 8);
  assert.equal(JSON.parse(await run('status', '--json')).clusterVersion, 8);
  assert.match(await run('cluster-version'), /^cluster version 8, the highest/m);
  await member.client.roles.add('readers');
});
