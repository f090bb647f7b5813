/** Runs the examples in the READMEs of the packages that Quorate is made of. */
import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { openMember } from 'quorate';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { runSnippet } from './harness/snippet.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const directory = await TemporaryDirectory.create();
const at = (name: string): string => join(directory.path, name);
after(() => directory[Symbol.asyncDispose]());

/** Runs a snippet, and resolves to the arguments of its last `console.log`. */
async function printedBy(code: string, given: object = {}): Promise<unknown[]> {
  let printed: unknown[] = [];
  await runSnippet(code, { ...given, console: { log: (...values: unknown[]) => (printed = values) } });
  return printed;
}

test('bench', async () => {
  const [port = 0] = await freePorts(1);
  await using member = await openMember({
    dataDir: at('bench'),
    listenClientUrls: [`http://127.0.0.1:${port}`],
  });
  await member.ready;
  const code = new Guide('packages/bench/README.md', directory.path, { 2379: port }).block('Load.start');
  const [latency] = await printedBy(code.replaceAll('10_000', '100').replace('5_000', '120_000'));
  assert.ok(Number(latency) > 0);
});

test('certificates', async () => {
  await runSnippet(
    new Guide('packages/certificates/README.md').block('issueMember').replace('./certs', at('certs')),
  );
  assert.deepEqual(await readdir(at('certs')), ['.gitignore', 'alice.crt', 'alice.key', 'ca.crt', 'ca.key']);
});

test('kv', async () => {
  const code = new Guide('packages/kv/README.md')
    .block('Store.open')
    .replace('/var/lib/quorate/store', at('store'));
  const [kvs] = await printedBy(code.replace(/^(store\.range.*);/m, 'console.log($1.length);'));
  assert.equal(kvs, 1);
});

test('protocol', async () => {
  const [binary, json] = new Guide('packages/protocol/README.md').blocks('kvService', 'fromJson');
  assert.equal(await runSnippet(binary.replace(/^kvService/m, 'return $&')), '/etcdserverpb.KV/Put');
  assert.deepEqual(await runSnippet(json.replace(/^toJson/m, 'return $&')), { key: 'Zm9v', lease: '123' });
});

test('raft', async () => {
  const [kinds] = await printedBy(new Guide('packages/raft/README.md').block('RaftCore.create'));
  assert.deepEqual(kinds, ['configuration', 'no-op', 'command']);
});

test('server', async () => {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const interruptedProcess = {
    env: { QUORATE_LISTEN_CLIENT_URLS: client, QUORATE_LISTEN_PEER_URLS: peer, QUORATE_LOG_LEVEL: 'error' },
    stderr: process.stderr,
    once: (_signal: string, listener: () => void) => listener(),
  };
  const code = new Guide('packages/server/README.md').block('startServer').replace('/tmp/n1', at('n1'));
  assert.deepEqual(await printedBy(code, { process: interruptedProcess }), [
    `clients may connect to ${client}`,
  ]);
});

test('simulator', async () => {
  await runSnippet(new Guide('packages/simulator/README.md').block('runPlan'));
});

test('storage', async () => {
  const code = new Guide('packages/storage/README.md').block('WriteAheadLog');
  const [entries] = await printedBy(code.replace('/tmp/quorate-example', at('log')));
  assert.partialDeepStrictEqual(entries, [{ kind: 'command', index: 1 }]);
});
