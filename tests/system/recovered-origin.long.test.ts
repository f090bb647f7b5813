import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { createSecretFile, secretClientTls } from '@quorate/certificates/secret';
import { QuorateClient } from '@quorate/client';
import { CleanupStack } from '@quorate/replica';
import { openMember } from 'quorate';
import { quorate } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';

test('a client follows a recovery at a member that has joined afterwards', async () => {
  await using parts = new CleanupStack();
  const directory = await mkdtemp(join(tmpdir(), 'quorate-origin-'));
  parts.defer(async () => rm(directory, { recursive: true, force: true }));
  const clusterSecret = join(directory, 'cluster.secret');
  const secrets = await createSecretFile(clusterSecret);
  const [a = '', b = '', endpoint = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const open = async (name: string, listenClientUrls: string[]) => {
    const dataDir = join(directory, name);
    const member = await openMember({ dataDir, name, members: { a, b }, clusterSecret, listenClientUrls });
    parts.defer(async () => member.close());
    await member.ready;
    return member;
  };
  const openBoth = async () => Promise.all([open('a', []), open('b', [`https://${endpoint}`])]);
  const initialMembers = await openBoth();
  const tls = secretClientTls('app', () => secrets);
  await using client = new QuorateClient({ endpoints: [endpoint], tls });
  await eventually('the key is written', async () => client.put('kept', 'yes'));
  for (const member of initialMembers) await member.close();

  await rm(join(directory, 'b'), { recursive: true });
  const recovery = ['recover', '--force-new-cluster', '--yes', `--data-dir=${join(directory, 'a')}`];
  assert.equal((await quorate(recovery)).code, 0);
  const [, joined] = await openBoth();
  // The origin must also survive a restart.
  await joined.close();
  await open('b', [`https://${endpoint}`]);
  await eventually('the client follows', async () => assert.equal((await client.get('kept'))?.text(), 'yes'));
});

test('a second recovery stays above the first one in the backup, and an embedded recovery names its history', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-origin-'));
  t.after(async () => rm(directory, { recursive: true, force: true }));
  const [first, second, bucket] = ['first/data', 'second/data', 'bucket'].map((name) =>
    join(directory, name),
  );
  await mkdir(bucket);
  const backupUrl = pathToFileURL(bucket).href;
  const write = async (dataDir, value, settings = {}) => {
    await using member = await openMember({ dataDir, backupUrl, settings });
    const { revision } = await member.client.put('k', value);
    const list = ['backup', 'list', backupUrl, '--json'];
    await eventually('the backup has the write', async () =>
      assert.match((await quorate(list)).stdout, new RegExp(`"revision": ?${revision}\\b`)),
    );
    return revision;
  };
  await write(first, 'old');
  await cp(first, second, { recursive: true });
  const warnings = t.mock.method(process, 'emitWarning', () => {});
  const reached = await write(first, 'first', { 'force-new-cluster': true });
  assert.ok(warnings.mock.calls.some((call) => /before-recovery-/.test(call.arguments[0])));

  const recovery = ['recover', '--force-new-cluster', '--yes', `--data-dir=${second}`];
  assert.equal((await quorate([...recovery, `--backup-url=${backupUrl}`])).code, 0);
  assert.ok((await write(second, 'second')) > reached + 1_000_000_000);
});
