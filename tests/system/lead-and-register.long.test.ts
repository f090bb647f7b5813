/** `lead` and `register` with real members: the programs of their guides, permissions, a restore, and etcd. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { openMember, QuorateClient, type QuorateError } from 'quorate';
import { EtcdProcess } from '../compatibility/harness/etcd-process.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const timeoutMs = 120_000;
const ttlSeconds = 3_600;
const untilAborted = async ({ signal }: { signal: AbortSignal }): Promise<unknown> => once(signal, 'abort');

/** A project with the package, and a member that serves clients. */
async function setUp(context: TestContext, page = 'README.md') {
  const directory = await TemporaryDirectory.create();
  await symlink(join(import.meta.dirname, '../../node_modules'), join(directory.path, 'node_modules'));
  const [port = 0] = await freePorts(1);
  const endpoints = `127.0.0.1:${port}`;
  const member = await openMember({
    dataDir: join(directory.path, 'data'),
    listenClientUrls: [`http://${endpoints}`],
  });
  context.after(async () => {
    await member.close();
    await directory[Symbol.asyncDispose]();
  });
  const guide = new Guide(page, directory.path, { 2379: port });
  /** With a lease of an hour, only `close` can make way for the next process. */
  const start = async (code: string, name: string) => {
    await writeFile(
      join(directory.path, `${name}.mjs`),
      code.replace('ttlSeconds: 3', `ttlSeconds: ${ttlSeconds}`),
    );
    return guide.start(`node --conditions=quorate-source ${name}.mjs ${name}`);
  };
  return { member, endpoints, guide, start, directory: directory.path };
}

test('the second process of the guide counts on when the first one stops', async (context) => {
  const { guide, start } = await setUp(context, 'docs/guides/leader-election.md');
  const code = guide.block('client.lead(');
  await using a = await start(code, 'a');
  await a.prints(/^a counts 1\n/);
  await using b = await start(code, 'b');
  await a.stop();
  await b.prints(/^b counts \d+\n/);
  await b.stop();
});

test('the instances of the guide find each other', async (context) => {
  const { guide, start } = await setUp(context, 'docs/guides/service-discovery.md');
  const code = guide.block('client.register(');
  await using a = await start(code, 'a');
  await using b = await start(code, 'b');
  await Promise.all([a.prints(/serves .*\n/), b.prints(/serves .*\n/)]);
  const list = async (): Promise<string> => (await fetch(/http\S+/.exec(a.output)?.[0] ?? '')).text();
  await eventually('both are listed', async () => assert.match(await list(), /^([ab] http\S+\n){2}$/));
  await b.stop();
  await eventually('one is listed', async () => assert.match(await list(), /^a http\S+\n$/));
  await a.stop();
});

test('a missing permission rejects the call, and one that is taken away is reported', async (context) => {
  const { member, endpoints } = await setUp(context);
  const { users, roles, authentication } = member.client;
  await users.add('root', { password: 'secret' });
  await users.grantRole('root', 'root');
  await users.add('app', { password: 'secret' });
  await roles.add('app');
  await users.grantRole('app', 'app');
  await roles.grantPermission('app', 'readwrite', { prefix: 'app/' });
  await roles.grantPermission('app', 'read', { prefix: 'seen/' });
  await roles.grantPermission('app', 'write', { prefix: 'unseen/' });
  await authentication.enable();
  await using client = new QuorateClient({ endpoints, timeoutMs, user: { name: 'app', password: 'secret' } });
  await using root = new QuorateClient({ endpoints, timeoutMs, user: { name: 'root', password: 'secret' } });
  for (const name of ['other', 'seen/x', 'unseen/x']) {
    await assert.rejects(client.lead(name, untilAborted), { code: 'permission-denied' });
    await assert.rejects(client.register(name, ''), { code: 'permission-denied' });
  }
  const codes: string[] = [];
  const options = { ttlSeconds, onError: (error: unknown) => void codes.push((error as QuorateError).code) };
  await using candidacy = await client.lead('app/leader', untilAborted, options);
  await using registration = await client.register('app/instance', '', options);
  const both = (): boolean[] => [candidacy.isLeader, registration.isRegistered];
  await eventually('both work', () => assert.deepEqual(both(), [true, true]));
  await root.users.revokeRole('app', 'app');
  await eventually('both have ended', () => assert.deepEqual(both(), [false, false]));
  assert.deepEqual(new Set(codes), new Set(['permission-denied']));
  // The user could not delete the key of its term, which would otherwise stay for an hour.
  await root.deleteRange({ prefix: 'app/' });
  await root.users.grantRole('app', 'app');
  await eventually('both work again', () => assert.deepEqual(both(), [true, true]));
});

test('both come back after a restore, also if the backup has the key of an earlier process', async (context) => {
  const { member, endpoints, guide, directory } = await setUp(context);
  await member.client.put('instance', 'dead', {
    lease: (await member.client.createLease({ ttlSeconds })).id,
  });
  await guide.succeeds(`quorate snapshot save backup --endpoints ${endpoints}`);
  await using client = new QuorateClient({ endpoints, timeoutMs });
  let terms = 0;
  const options = { ttlSeconds, onError: () => undefined };
  await using candidacy = await client.lead('leader', (term) => ++terms && untilAborted(term), options);
  await using registration = await client.register('instance', 'alive', options);
  await eventually('it leads', () => assert.equal(terms, 1));
  await member.close();
  await guide.succeeds('quorate snapshot restore backup --data-dir restored');
  await using restored = await openMember({
    dataDir: join(directory, 'restored'),
    listenClientUrls: [`http://${endpoints}`],
  });
  await eventually('both are back', async () => {
    assert.deepEqual([terms, (await restored.client.get('instance'))?.text()], [2, 'alive']);
  });
  await Promise.all([candidacy.close(), registration.close()]);
});

test('both work at etcd', async () => {
  await using etcd = await EtcdProcess.start();
  await using client = new QuorateClient({ endpoints: etcd.endpoint, timeoutMs });
  const options = { ttlSeconds, onError: () => undefined };
  await using first = await client.lead('leader', untilAborted, { ...options, value: 'first' });
  await eventually('the first one leads', () => assert.ok(first.isLeader));
  await using second = await client.lead('leader', untilAborted, { ...options, value: 'second' });
  await first.close();
  await eventually('the second one leads', () => assert.ok(second.isLeader));
  assert.equal((await client.observe('leader').next()).value?.entry.text(), 'second');
  await using registration = await client.register('instance', 'here', options);
  await client.revokeLease((await client.get('instance'))?.lease ?? 0n);
  await eventually('the key is back', async () =>
    assert.equal((await client.get('instance'))?.text(), 'here'),
  );
  await registration.close();
  assert.equal(await client.get('instance'), null);
});
