import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openMember } from '../../embedded/index.ts';
import { runCommand } from '../../testing/run-command.ts';

test('a held cluster version is shown, and raised by the command', async (context) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'quorate-version-'));
  context.after(() => rm(dataDir, { recursive: true, force: true }));
  await using member = await openMember({
    dataDir,
    name: 'a',
    listenClientUrls: ['http://127.0.0.1:0'],
    settings: { 'hold-cluster-version': true, 'cluster-version-delay': '5m' },
  });
  const run = async (...args: string[]): Promise<string> => {
    const environment = { QUORATE_ENDPOINTS: member.clientUrls[0] ?? '' };
    const { code, stdout, stderr } = await runCommand(args, { environment });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  assert.match(await run('cluster-version'), /^a .* 6 +yes\ncluster version 1; 6 is held back by a\n/m);
  const { version, stage, delayMs } = JSON.parse(await run('cluster-version', '--json'));
  assert.deepEqual({ version, stage, delayMs }, { version: 1, stage: 'held', delayMs: 300_000 });

  assert.match(await run('status'), /^cluster version 1; 6 is held back by a$/m);
  const { stdout } = await runCommand(['doctor', '-e', member.clientUrls[0] ?? '']);
  assert.match(stdout, /^cluster version +warning +1; 6 is held back by a$/m);
  const offered = /^cluster version: .*"(quorate cluster-version raise.*)"/m.exec(stdout)?.[1];
  assert.equal(offered, `quorate cluster-version raise --endpoints ${member.clientUrls[0]}`);
  await assert.rejects(member.client.roles.add('readers'), { code: 'cluster-version-too-low' });

  assert.match(await run('cluster-version', 'raise'), /from 1 to 6\nYou can no longer roll back/);
  assert.deepEqual(JSON.parse(await run('cluster-version', 'raise', '--json')), { version: 6, previous: 6 });
  assert.equal((await member.client.clusterVersion()).version, 6);
  assert.match(await run('cluster-version'), /^cluster version 6, the highest/m);
  assert.equal(JSON.parse(await run('status', '--json')).clusterVersion, 6);
  await member.client.roles.add('readers');
});
