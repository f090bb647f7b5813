/** Follows the guide to namespaces from its text. */
import assert from 'node:assert/strict';
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { openMember } from 'quorate';
import { Guide } from './harness/guide.ts';
import { runSnippet } from './harness/snippet.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

test('the program prints what the guide says, and the commands find its jobs', async () => {
  await using directory = await TemporaryDirectory.create();
  await symlink(join(import.meta.dirname, '../../node_modules'), join(directory.path, 'node_modules'));
  const dataDir = join(directory.path, 'data');
  await using member = await openMember({ dataDir, listenClientUrls: ['http://127.0.0.1:0'] });
  const { host, port } = new URL(member.clientUrls[0] ?? '');
  const guide = new Guide('docs/guides/namespaces.md', directory.path, { 2379: Number(port) });
  guide.useEndpoint(host);
  const [program, output, role, jobs] = guide.blocks('const shop', 'cluster: shop/', 'role add', 'jobs list');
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

test('a tenant at its quota is refused, and keeps its locks', async () => {
  await using directory = await TemporaryDirectory.create();
  await symlink(join(import.meta.dirname, '../../node_modules'), join(directory.path, 'node_modules'));
  const dataDir = join(directory.path, 'data');
  await using member = await openMember({ dataDir, listenClientUrls: ['http://127.0.0.1:0'] });
  const { client } = member;
  const guide = new Guide('docs/guides/namespaces.md', directory.path);
  guide.useEndpoint(new URL(member.clientUrls[0] ?? '').host);
  const [commands, program] = guide.blocks('quota set', 'quotas.set');
  assert.match(await guide.succeeds(commands), /^tenants\/acme\/ .*100 MiB/m);
  const printed: unknown[] = [];
  await runSnippet(program, { client, console: { log: (line: unknown) => printed.push(line) } });
  assert.deepEqual(printed, ['quota-exceeded']);
  assert.equal(await client.count({ prefix: 'tenants/trial/' }), 1);

  await client.quotas.set('tenants/acme/', { maxKeys: 16 });
  const acme = client.namespace('tenants/acme/');
  await acme.putMany(Array.from({ length: 16 }, (_, index) => [`${index}`, '']));
  await assert.rejects(acme.put('more', ''), { code: 'quota-exceeded' });
  await (await acme.lock('report')).release();
  await acme.delete('0');
  await acme.put('more', '');
});

test('the index of e-mail addresses stays exact under concurrent writers', async () => {
  await using directory = await TemporaryDirectory.create();
  await symlink(join(import.meta.dirname, '../../node_modules'), join(directory.path, 'node_modules'));
  const dataDir = join(directory.path, 'data');
  await using member = await openMember({ dataDir, listenClientUrls: ['http://127.0.0.1:0'] });
  const { port } = new URL(member.clientUrls[0] ?? '');
  const guide = new Guide('docs/guides/namespaces.md', directory.path, { 2379: Number(port) });
  const file = join(directory.path, 'users.mjs');
  await writeFile(file, guide.block('export const save'));
  await using stack = new AsyncDisposableStack();
  // Each copy of the module has a client of its own.
  const writers = await Promise.all(
    [1, 2, 3, 4].map((copy) => import(`${pathToFileURL(file).href}?${copy}`)),
  );
  for (const { client } of writers) stack.use(client);
  const isSaved = async (saving: Promise<void>): Promise<boolean> =>
    saving.then(
      () => true,
      (error: unknown) => {
        assert.match(String(error), /is taken$/);
        return false;
      },
    );

  const ada = { email: 'Ada@example.com' };
  const wins = await Promise.all(writers.map(({ save }, at) => isSaved(save(`t/${at}`, '1', ada))));
  assert.equal(wins.filter(Boolean).length, 1);
  const [{ save, find }] = writers;
  const winner = `t/${wins.indexOf(true)}`;
  await save(winner, '1', { ...ada, name: 'Ada' });
  assert.equal((await find('ada@EXAMPLE.com')).name, 'Ada');
  await save(winner, '1', { email: 'new@example.com' });
  assert.equal(await find(ada.email), undefined);
  await save(winner, '1', null);
  assert.equal(await member.client.count({ prefix: '' }), 0);

  const write = async (writer, at: number): Promise<void> => {
    for (let step = at; step < at + 60; step += 1) {
      const email = `${(step * (at + 1)) % 5}@example.com`;
      await isSaved(writer.save(`t${step % 2}`, `${step % 3}`, step % 7 === 0 ? null : { email }));
      assert([undefined, email].includes((await writer.find(email))?.email));
    }
  };
  await Promise.all(writers.map(write));
  const records = await Array.fromAsync(member.client.values('tenants/').list());
  const index = await Array.fromAsync(member.client.values('emails/').list());
  assert.deepEqual(
    index.map(({ key, value }) => `${value.tenant}/users/${value.id} ${key}`).toSorted(),
    records.map(({ key, value }) => `${key} ${value.email}`),
  );
});
