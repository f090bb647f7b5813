import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createSecretFile, secretClientTls } from '@quorate/certificates/internal';
import { QuorateClient } from '@quorate/client';
import { CleanupStack } from '@quorate/replica/internal';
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
