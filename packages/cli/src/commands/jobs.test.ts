import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { type EmbeddedMember, openMember } from '@quorate/embedded';
import { runCommand } from '../testing/run-command.ts';

const patient = { timeoutMs: 600_000 };
let directory = '';
let member: EmbeddedMember;

async function jobs(line: string, user = 'root'): Promise<string> {
  const environment = { QUORATE_ENDPOINTS: member.clientUrls[0] ?? '' };
  const words = ['jobs', ...line.split(' '), `--user=${user}:secret`, '--timeout=5m'];
  const { code, stdout, stderr } = await runCommand(words, { environment });
  return code === 0 ? stdout + stderr : `${code} ${stderr}`;
}

async function listed(line: string, user?: string): Promise<string[]> {
  return JSON.parse(await jobs(`${line} --json`, user)).jobs.map(
    ({ namespace = '', name }) => `${namespace} ${name}`,
  );
}

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-jobs-'));
  const user = { name: 'root', password: 'secret' };
  member = await openMember({ dataDir: directory, user, listenClientUrls: ['http://127.0.0.1:0'] });
  const { client } = member;
  for (const job of [' report', 'blog: cleanup', 'blog: report', 'shop/ cleanup', 'shop/schedule/eu/ tax']) {
    const [prefix, name] = job.split(' ');
    await client.namespace(prefix).schedule(name, '0 0 1 1 *', () => undefined);
  }
  await client.put('trains/schedule/monday/job', 'no definition', patient);
  for (const name of ['root', 'shop']) {
    await client.users.add(name, { password: 'secret', ...patient });
    await client.roles.add(name, patient);
    await client.users.grantRole(name, name, patient);
  }
  await client.roles.grantPermission('shop', 'readwrite', { prefix: 'shop/' }, patient);
  await client.authentication.enable(patient);
});

after(async () => {
  await member.close();
  await rm(directory, { recursive: true });
});

test('the list has the jobs of all namespaces that the user may read', async () => {
  const shop = ['shop/ cleanup', 'shop/schedule/eu/ tax'];
  assert.deepEqual(await listed('list'), [' report', 'blog: cleanup', 'blog: report', ...shop]);
  assert.deepEqual(await listed('list', 'shop'), shop);
  assert.match(await jobs('list --namespace=shop/'), /^NAMESPACE +JOB .*\nshop\/ +cleanup .*\n$/);
  assert.match(await jobs('list --namespace='), /^JOB .*\nreport .*\n$/);
});

test('a name means the job outside all namespaces, or else the only one', async () => {
  assert.match(await jobs('run report --wait=5m'), /^report was started/);
  assert.equal(await jobs('history report --namespace=blog:'), 'report in blog: has not run yet\n');
  assert.match(await jobs('run cleanup'), /2 namespaces have a job cleanup[^]*--namespace: blog:, shop\//);
  assert.match(await jobs('run cleanup --wait=5m', 'shop'), /^cleanup in shop\/ was started/);
  assert.match(await jobs('history cleanup --namespace=shop/'), /^DUE/);
  assert.match(await jobs('history tax --namespace=blog:'), /there is no job tax/);
  assert.match(await jobs('run report', 'shop'), /permission/);
});
