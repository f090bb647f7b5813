/** Runs the snippets about the client against a member. What they leave to the reader, such as `storage`, is given to them. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { CertificateDirectory } from '@quorate/certificates';
import * as quorate from 'quorate';
import { withTestCluster } from 'quorate/testing';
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
  const code = new Guide('docs/guides/jobs.md').block('attemptsMax: 3');
  const { promise: made, resolve: makeReport } = Promise.withResolvers<Date>();
  await run(`${code}await client.jobs.runNow('nightly'); await made; await job.close();`, {
    makeReport,
    made,
  });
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

const readme = new Guide('packages/client/README.md', directory.path, { 2379: tlsPort });

test('TLS', async () => {
  const code = readme.block('tls:').replace('10.0.0.1', '127.0.0.1').replaceAll('certs/', inCerts('/'));
  await using secure = (await run(`${code}return client;`)) as quorate.QuorateClient;
  await secure.put('secret', 'safe');
});
