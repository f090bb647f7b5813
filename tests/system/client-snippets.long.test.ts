/** Runs the snippets about the client against a member. What they leave to the reader, such as `storage`, is given to them. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { CertificateDirectory } from '@quorate/certificates';
import * as quorate from 'quorate';
import { withTestCluster } from 'quorate/testing';
import { z } from 'zod';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { runSnippet } from './harness/snippet.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const directory = await TemporaryDirectory.create();
const [port = 0, tlsPort = 0] = await freePorts(2);
const endpoints = `127.0.0.1:${port}`;
const certs = new CertificateDirectory(join(directory.path, 'certs'));
await certs.createAuthority();
await certs.issue([
  { kind: 'member', name: 'n1', peerUrl: `https://127.0.0.1:${tlsPort}` },
  { kind: 'client', name: 'root' },
]);
const inCerts = (name: string): string => join(directory.path, 'certs', name);
const member = await quorate.openMember({
  dataDir: join(directory.path, 'data'),
  listenClientUrls: [`http://${endpoints}`, `https://127.0.0.1:${tlsPort}`],
  settings: {
    'cert-file': inCerts('n1.crt'),
    'key-file': inCerts('n1.key'),
    'trusted-ca-file': inCerts('ca.crt'),
  },
});
const { client } = member;
after(async () => {
  await member.close();
  await directory[Symbol.asyncDispose]();
});

/** Runs code in which the exports of `quorate`, the client and `given` are variables. */
async function run(code: string, given: object = {}): Promise<unknown> {
  return runSnippet(code, { ...quorate, client, ...given });
}

/** Runs a snippet that ends in an endless loop, and resolves to the arguments of its first `console.log` or `apply`. */
async function firstRound(code: string, given: object = {}): Promise<unknown[]> {
  const enough = new Error('enough');
  let seen: unknown[] = [];
  const stop = (...values: unknown[]): never => {
    seen = values;
    throw enough;
  };
  await assert.rejects(run(code, { ...given, console: { log: stop }, apply: stop }), enough);
  return seen;
}

test('a lock with its fencing token', async () => {
  const [take, check, write] = new Guide('docs/guides/locks.md').blocks(
    'fileServer.write(',
    'greatestToken',
    'lock.held',
  );
  const file = { greatestToken: 0 };
  const fileServer = {
    write: (_name: string, _contents: string, token: object) => run(check, { file, ...token }),
  };
  await run(`${take}${write}`, { fileServer, contents: '' });
  assert.equal((await client.get('reports/last'))?.text(), 'today');
  await assert.rejects(fileServer.write('', '', { fencingToken: file.greatestToken - 1 }), /another owner/);
});

test('a job', async () => {
  const code = new Guide('docs/guides/jobs.md').block('client.schedule(');
  const { promise: made, resolve: makeReport } = Promise.withResolvers<Date>();
  await run(`${code}await client.jobs.runNow('nightly'); await made;`, { makeReport, made });
  assert.ok((await made) instanceof Date);
});

test('a service starts in each process of a test cluster', async () => {
  const code = new Guide('docs/guides/testing-your-code.md').block('startService');
  await withTestCluster({ members: 3 }, async (cluster) => {
    const started = new Set<unknown>();
    await runSnippet(code, { cluster, startService: (own: unknown) => started.add(own) });
    await cluster.until(() => started.size === 3);
  });
});

const watches = new Guide('docs/guides/watches.md');

test('a watch of a prefix', async () => {
  const round = { isOver: false };
  const seen = firstRound(watches.block('event.keyText()')).finally(() => (round.isOver = true));
  // The watch begins at a moment that the snippet does not tell.
  while (!round.isOver) await client.put('users/2', 'Bob');
  assert.deepEqual((await seen).slice(0, 3), ['put', 'users/2', 'Bob']);
});

test('a request and its reply', async () => {
  await using requests = client.watch('requests/1');
  await requests.ready;
  const seen = firstRound(watches.block('replies.ready'));
  await requests.batches().next();
  await client.put('replies/1', 'pong');
  assert.deepEqual(await seen, ['pong']);
});

test('a watch from an earlier revision', async () => {
  while ((await client.put('other', '')).revision < 7);
  const { revision } = await client.put('config', 'new');
  assert.equal((await firstRound(watches.block('batches()')))[0], revision);
});

const values = new Guide('docs/guides/values.md');

test('typed values', async () => {
  assert.deepEqual(await firstRound(values.block('accounts.update('), { z }), ['7', 5]);
});

test('pagination', async () => {
  await client.deleteRange({ prefix: 'users/' });
  const pages: unknown[] = [];
  await run(values.block('readPage('), { console: { log: (keys: unknown) => pages.push(keys) } });
  assert.deepEqual(pages, [['ada', 'bob'], ['eve']]);
});

test('a live map', async () => {
  await client.put('flags/dark-mode', 'true');
  const seen = await firstRound(values.block('useDarkMode'), { z, useDarkMode: () => undefined });
  assert.deepEqual(seen, [['dark-mode'], new Map([['dark-mode', true]]), true]);
});

const readme = new Guide('packages/client/README.md', directory.path, { 2379: tlsPort });

test('keys and a transaction', async () => {
  await run(readme.block('putMany').replace(/endpoints: \[.*\]/, `endpoints: '${endpoints}'`));
  assert.equal((await client.get('lock'))?.text(), 'mine');
});

test('a lease, a lock and an election', async () => {
  const given = { storage: { write: () => undefined }, report: '', stopWorking: () => undefined };
  assert.equal((await firstRound(readme.block('grantLease'), given))[0], 'host-1');
  assert.equal(await client.get('workers/7'), null);
});

test('a job that is run at once', async () => {
  const { promise: written, resolve: write } = Promise.withResolvers<string>();
  const given = { storage: { write }, makeReport: () => 'report', written };
  assert.equal(await run(`${readme.block('runNow')}return await written;`, given), 'report');
});

test('TLS', async () => {
  const code = readme.block('tls:').replace('10.0.0.1', '127.0.0.1').replaceAll('certs/', inCerts('/'));
  await using secure = (await run(`${code}return client;`)) as quorate.QuorateClient;
  await secure.put('secret', 'safe');
});

// This comes last, because it switches authentication on.
test('users', async () => {
  for (const name of ['root', 'ada']) {
    await client.users.add(name, { password: 'secret' });
    await client.users.grantRole(name, 'root');
  }
  const given = { endpoints, password: 'other', readPassword: () => 'secret' };
  await using ada = (await run(`${readme.block('grantRole')}return client;`, given)) as quorate.QuorateClient;
  await using bob = new quorate.QuorateClient({ endpoints, user: { name: 'bob', password: 'other' } });
  await bob.put('app/color', 'blue');
  assert.equal((await ada.get('app/color'))?.text(), 'blue');
  await assert.rejects(bob.put('color', 'blue'), { code: 'permission-denied' });
});
