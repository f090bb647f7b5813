import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { freePorts } from '@quorate/bench';
import { createSecretFile } from '@quorate/certificates/secret';
import { ConfigurationError, openMember, QuorateError, ServerError } from '../../index.ts';
import { forwardWarning } from './threaded-directory.ts';

const patient = { timeoutMs: 120_000 };

async function setUp(context) {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-thread-'));
  const dataDir = join(directory, 'data');
  const opened = [];
  context.after(async () => {
    await Promise.all(opened.map(async (member) => member.close()));
    await rm(directory, { recursive: true });
  });
  const open = async (options = {}) => {
    opened.push(await openMember({ dataDir, shared: true, thread: true, ...options }));
    return opened.at(-1);
  };
  return { directory, dataDir, open };
}

test('a member on a thread serves a script that the blocked program waits for, but does not renew its lock', async (context) => {
  const { open, dataDir } = await setUp(context);
  const member = await open();
  await member.ready;
  assert.equal(member.isLeader, true);
  const lock = await member.client.lock('lock', { ttlSeconds: 2 });
  const script = `const { openMember } = await import(${JSON.stringify(import.meta.resolve('../../index.ts'))});
    const member = await openMember({ dataDir: process.argv[1], shared: true, mayHost: false });
    await member.client.lock('lock', { waitMs: 120_000 });
    console.log('locked');
    await member.close();`;
  const flags = ['--conditions=quorate-source', '--input-type=module', '-e', script, dataDir];
  const { stdout, stderr } = spawnSync(process.execPath, flags, { encoding: 'utf8' });
  assert.deepEqual([stdout, stderr], ['locked\n', '']);
  if (!lock.lost.aborted) await once(lock.lost, 'abort');
});

test('URLs, bytes, a logger and saveBackup work as without a thread, and each warning comes once', async (context) => {
  const { open, directory } = await setUp(context);
  const warnings = [];
  context.mock.method(process, 'emitWarning', (warning) => void warnings.push(String(warning)));
  const secret = join(directory, 'secret');
  await createSecretFile(secret);
  const [peer, port] = await freePorts(2);
  const lines = [];
  const loggerWith = (bindings) => ({
    ...Object.fromEntries(
      ['trace', 'debug', 'info', 'warn', 'error'].map((level) => [
        level,
        (fields, message) => lines.push({ ...bindings, ...fields, level, message }),
      ]),
    ),
    child: (more) => loggerWith({ ...bindings, ...more }),
    isLevelEnabled: (level) => level !== 'trace',
  });
  const backupUrl = pathToFileURL(join(directory, 'backup'));
  const member = await open({
    members: { a: `127.0.0.1:${peer}` },
    clusterSecret: readFileSync(secret),
    listenClientUrls: [new URL(`https://127.0.0.1:${port}`)],
    backupUrl,
    settings: { 'backup-keep': 3 },
    logger: loggerWith({}),
  });
  await member.ready;
  await member.client.put('key', 'value', patient);
  assert.deepEqual(member.clientUrls, [`https://127.0.0.1:${port}`]);
  await member.saveBackup(join(directory, 'saved'));
  assert.ok(existsSync(join(directory, 'saved')));
  await member.close();
  assert.ok(lines.some(({ component, url }) => component === 'backup' && url === backupUrl.href));
  assert.deepEqual([lines.at(-1).message, lines.filter(({ level }) => level === 'trace')], ['stopped', []]);
  assert.equal(warnings.filter((warning) => warning.includes('backup-keep')).length, 1);
});

test("a warning of the thread reaches the program's process", async (context) => {
  const { open, directory } = await setUp(context);
  const warnings = [];
  context.mock.method(
    process,
    'emitWarning',
    (warning, { code }) => void warnings.push(`${code} ${warning}`),
  );
  await (await open({ thread: false, engine: 'segments' })).ready;
  await open({ settings: { 'backup-dir': join(directory, 'backup') } });
  while (warnings.length === 0) await sleep(20);
  assert.match(
    warnings.join('\n'),
    /^QUORATE_BACKUP openMember: settings\['backup-dir'\] has no effect[^\n]*$/,
  );
});

test('of the warnings that threads repeat, those about an experimental feature reach the program once', (context) => {
  const types = [];
  context.mock.method(process, 'emitWarning', (_, { type }) => void types.push(type));
  for (const name of ['ExperimentalWarning', 'Warning', 'ExperimentalWarning', 'Warning'])
    forwardWarning(Object.assign(new Error('the same text'), { name }));
  assert.deepEqual(types, ['ExperimentalWarning', 'Warning', 'Warning']);
});

test('the errors of a start keep their classes and codes, and a signal cancels it', async (context) => {
  const { open, dataDir } = await setUp(context);
  await assert.rejects(open({ shared: false }), { message: /^thread: .* needs shared: true/ });
  await using occupant = createServer().listen(0, '127.0.0.1');
  await once(occupant, 'listening');
  const listenClientUrls = [`http://127.0.0.1:${occupant.address().port}`];
  await assert.rejects(
    open({ listenClientUrls }),
    (error) => error instanceof ServerError && error.code === 'port-in-use',
  );
  await assert.rejects(open({ signal: AbortSignal.timeout(1) }), { code: 'start-cancelled' });
  const member = await open();
  await assert.rejects(
    open({ name: 'other' }),
    (error) => error instanceof ConfigurationError && error.problems[0].source === 'name',
  );
  rmSync(dataDir, { recursive: true, maxRetries: 10 });
  assert.equal((await member.failed).code, 'disk-failed');
});

test('the thread logs in with a password from a function of the program, to update its address', async (context) => {
  const { open } = await setUp(context);
  const first = await open({ thread: false });
  await first.client.users.add('root', { password: 'secret', ...patient });
  await first.client.users.grantRole('root', 'root', patient);
  await first.client.authentication.enable(patient);
  await first.close();
  const members = { default: `127.0.0.1:${(await freePorts(1))[0]}` };
  await assert.rejects(open({ members, user: { name: 'root', password: 'wrong' } }), QuorateError);
  const member = await open({ members, user: { name: 'root', password: async () => 'secret' } });
  assert.deepEqual((await member.client.members(patient))[0].peerUrls, [`http://${members.default}`]);
});

test('a thread that dies fails only its process, and writes nothing after its lock is free', async (context) => {
  const { open, dataDir } = await setUp(context);
  const started = once(process, 'worker');
  const member = await open();
  const [worker] = await started;
  const script = await open({ mayHost: false });
  assert.equal(await member.client.increment('n', 1, patient), 1);
  const before = readFileSync(join(dataDir, 'state/store.sqlite'));
  await worker.terminate();
  assert.equal((await member.failed).code, 'thread-failed');
  await assert.rejects(member.client.get('n'), { code: 'unavailable', message: /thread has ended/ });
  assert.ok(existsSync(join(dataDir, 'state/store.sqlite-wal')), 'SQLite has made no checkpoint');
  assert.ok(before.equals(readFileSync(join(dataDir, 'state/store.sqlite'))));
  await member.close();
  const next = await open();
  assert.equal(await script.client.increment('n', 1, patient), 2);
  await next.close();
  assert.equal(existsSync(join(dataDir, 'state/store.sqlite-wal')), false, 'a close makes its checkpoint');
});
