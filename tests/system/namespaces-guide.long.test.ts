/** Follows the guide to namespaces from its text. */
import assert from 'node:assert/strict';
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { openMember } from 'quorate';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

test('the program prints what the guide says, and the commands find its jobs', async () => {
  await using directory = await TemporaryDirectory.create();
  await symlink(join(import.meta.dirname, '../../node_modules'), join(directory.path, 'node_modules'));
  const dataDir = join(directory.path, 'data');
  await using member = await openMember({ dataDir, listenClientUrls: ['http://127.0.0.1:0'] });
  const { host, port } = new URL(member.clientUrls[0] ?? '');
  const guide = new Guide('docs/guides/namespaces.md', directory.path, { 2379: Number(port) });
  guide.useEndpoint(host);
  const [program, output, role, jobs] = guide.blocks(
    'import { QuorateClient }',
    'cluster: shop/',
    'role add',
    'jobs list',
  );
  await writeFile(join(directory.path, 'services.mjs'), program);
  assert.equal(await guide.succeeds('node --conditions=quorate-source services.mjs'), output);
  await guide.succeeds(role);
  const [permission] = await member.client.namespace('shop/').roles.permissions('shop');
  assert.deepEqual(permission, { access: 'readwrite', range: { prefix: '' } });
  assert.match(
    await guide.succeeds(jobs),
    /blog\/ +cleanup +0 4 .*\nshop\/ +cleanup +0 3 .*\ncleanup in shop\/ has not run/,
  );
});
