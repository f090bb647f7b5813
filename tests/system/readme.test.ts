import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, mkdtempDisposable, rm, writeFile } from 'node:fs/promises';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { openMember } from 'quorate';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { checkTwoCounters, withLongTimeout } from './harness/shared-counter.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const parent = join(import.meta.dirname, '../../node_modules/.cache');

/** Runs an example, and returns what it prints. It finds the packages as in a project that has installed them. */
async function run(example: string): Promise<string> {
  await mkdir(parent, { recursive: true });
  const directory = await mkdtemp(join(parent, 'readme-'));
  try {
    await writeFile(join(directory, 'example.mjs'), stripTypeScriptTypes(example));
    const args = ['--conditions=quorate-source', 'example.mjs'];
    const env = { NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'], DATA_DIR: join(directory, 'data') };
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: directory, env });
    return stdout;
  } finally {
    await rm(directory, { recursive: true });
  }
}

test('two processes of the example in the README share a counter, and one survives the other', async () => {
  await mkdir(parent, { recursive: true });
  await using directory = await mkdtempDisposable(join(parent, 'readme-'));
  const example = new Guide('README.md').block('count-data');
  await writeFile(join(directory.path, 'count.mjs'), withLongTimeout(example));
  await checkTwoCounters(directory.path, [process.execPath, '--conditions=quorate-source', 'count.mjs']);
});

test("the guide's typed transaction moves the money once, and the schema refuses an overdraft", async () => {
  const example = new Guide('docs/guides/transactions.md').block('bank-data');
  await using directory = await TemporaryDirectory.create();
  const program = example.replace("'bank-data'", JSON.stringify(directory.path));
  await run(program);
  await assert.rejects(run(program), /code: 'invalid-value'/);
  await using member = await openMember({ dataDir: directory.path });
  const accounts = await member.client.values('accounts/').getMany(['ada', 'grace'], { timeoutMs: 300_000 });
  assert.deepEqual(accounts, [{ balance: 40 }, { balance: 60 }]);
});

test("the client and the server in gRPC's README talk to each other", async () => {
  const [port] = await freePorts(1);
  const [client, server] = new Guide('packages/grpc/README.md').blocks('grpc/client', 'grpc/server');
  const both = `${server.replace('8080', String(port))}${client.replaceAll('2379', String(port))}process.exit();`;
  assert.equal(await run(both), '<Buffer >\n');
});

test('the example for tests passes', async () => {
  const example = new Guide('docs/guides/testing-your-code.md').block('withTestCluster');
  assert.match(await run(example), /pass 1\n/);
});

test('the examples for the adapters work', async () => {
  const examples = new Guide('packages/adapters/README.md').blocks(
    'openMember',
    'quorate/keyv',
    'quorate/unstorage',
    'quorate/express-session',
    'quorate/express-rate-limit',
    'quorate/nestjs-throttler',
    'quorate/node-cron',
    'quorate/socket.io',
  );
  const program = [
    "const [app, secret, makeReport] = [{ use: () => undefined }, 'secret', () => undefined];",
    'const ThrottlerModule = { forRoot: () => undefined };',
    "const httpServer = (await import('node:http')).createServer();",
    ...examples,
    "console.log(await cache.get('ada'), await storage.getItem('theme:color'));",
    'await io.close();',
    'await member.close();',
    'process.exit();',
  ];
  assert.match(await run(program.join('\n')), /{ name: 'Ada' } blue\n$/);
});

test('the example for publish and subscribe gets its message, and ends by itself', async () => {
  const [start, example] = new Guide('packages/adapters/README.md').blocks('openMember', 'quorate/pubsub');
  const program = `${start}
    const heard = Promise.withResolvers();
    const console = { log: (...values) => heard.resolve(values.join(' ')) };
    ${example}
    process.stdout.write(await heard.promise);
    await pubsub.close();
    await member.close();`;
  assert.equal(await run(program), 'orders {"table":7}');
});

test('the example for BullMQ runs its job, and ends by itself', async () => {
  await mkdir(parent, { recursive: true });
  await using directory = await mkdtempDisposable(join(parent, 'readme-'));
  const guide = new Guide('docs/guides/bullmq.md', directory.path);
  const [program, command] = guide.blocks('quorate/bullmq', 'node mail.mjs');
  // If the backend were not used, BullMQ would connect to Redis' default port.
  const connection = `connection = { host: '127.0.0.1', port: ${(await freePorts(1))[0]} }`;
  await writeFile(join(directory.path, 'mail.mjs'), program.replace('connection = {}', connection));
  const node = `'${process.execPath}' --conditions=quorate-source`;
  assert.equal(await guide.succeeds(command.replace('node', node)), 'sent to ada\n');
});
