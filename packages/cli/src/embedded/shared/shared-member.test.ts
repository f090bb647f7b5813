/** `shared`, with several calls of `openMember` in one process. tests/system/ has the tests with processes that are killed and paused. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePorts } from '@quorate/bench';
import { QuorateClient } from '@quorate/client';
import type { EmbeddedMember } from '../embedded-member.ts';
import type { OpenMemberOptions } from '../member-options.ts';
import { openMember, restoreMember } from '../open-member.ts';

const patient = { timeoutMs: 120_000 };

async function setUp(context: TestContext, name = 'data') {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-shared-'));
  const dataDir = join(directory, name);
  const opened: EmbeddedMember[] = [];
  context.after(async () => {
    await Promise.all(opened.map(async (member) => member.close()));
    await rm(directory, { recursive: true });
  });
  const open = async (options: Partial<OpenMemberOptions> = {}): Promise<EmbeddedMember> => {
    const member = await openMember({ dataDir, shared: true, ...options });
    opened.push(member);
    return member;
  };
  return { directory, dataDir, open };
}

test('calls, a watch and a lock go on while each host in turn closes', async (context) => {
  const { open, dataDir } = await setUp(context);
  const [first, second, last] = [await open(), await open(), await open()];
  await last.ready;
  assert.deepEqual([last.isLeader, last.clientUrls], [true, []]);
  const { client } = last;
  const { held } = await client.lock('lock', { ttlSeconds: 3_600 });
  const watch = client.watch('count');
  await watch.ready;
  const increments: Promise<number>[] = [];
  for (const host of [first, second]) {
    const closing = host.close();
    for (let count = 0; count < 50; count += 1)
      increments.push(client.increment('count', 1, { ...patient, held }));
    await closing;
    await client.get('count', patient);
  }
  const expected = increments.map((_, index) => index + 1);
  assert.deepEqual(await Promise.all(increments), expected);
  const seen: number[] = [];
  for await (const { entry } of watch) if (seen.push(Number(entry.text())) === expected.length) break;
  assert.deepEqual(seen, expected);
  await last.close();
  assert.equal(existsSync(join(dataDir, 'sockets')), false);
  assert.equal((await (await open({ shared: false })).client.get('count', patient))?.text(), '100');
});

test('a directory with a long and unusual path is shared, and a client reaches it by its socket', async (context) => {
  const { open, dataDir, directory } = await setUp(context, `a, b#c/${'x'.repeat(150)}`);
  const [, guest] = await Promise.all([open(), open()]);
  await guest.client.put('key', 'value', patient);
  await using client = new QuorateClient({
    endpoints: [`unix://${dataDir}/sockets/client.sock`],
    ...patient,
  });
  assert.equal((await client.get('key'))?.text(), 'value');
  assert.deepEqual(await readdir(directory), ['a, b#c'], 'no socket is at a truncated path');
});

test('only the owner may reach the sockets, and stale files in their place are harmless', async (context) => {
  const { open, dataDir } = await setUp(context);
  const sockets = join(dataDir, 'sockets');
  await mkdir(sockets, { recursive: true });
  await chmod(sockets, 0o777);
  for (const name of ['client.sock', 'host.sock', 'host.sock.new']) await writeFile(join(sockets, name), '');
  await (await open()).client.put('key', 'value', patient);
  assert.equal((await stat(sockets)).mode & 0o777, 0o700);
});

test("another name or other members are refused, and other options are the host's", async (context) => {
  const { open } = await setUp(context);
  const [peer, port] = await freePorts(2);
  const listenClientUrls = [`http://127.0.0.1:${port}`];
  const host = await open();
  await assert.rejects(open({ name: 'b' }), {
    name: 'ConfigurationError',
    message: /^name: process \d+ .* default, .* b:/,
  });
  await assert.rejects(open({ members: { default: `127.0.0.1:${peer}` } }), {
    message: /^members: .* none, .* default=127/,
  });
  const next = await open({ listenClientUrls });
  assert.deepEqual(next.clientUrls, []);
  await host.close();
  await next.client.put('key', 'value', patient);
  assert.deepEqual(next.clientUrls, listenClientUrls);
});

test('a directory that is held in the other way is refused, and the error names the holder and the option', async (context) => {
  const { open } = await setUp(context);
  const plain = await open({ shared: false });
  const message = new RegExp(
    `in use by process ${process.pid}, which does not share it.*without shared: true`,
  );
  await assert.rejects(open(), { name: 'ServerError', code: 'locked', message });
  await assert.rejects(open({ signal: AbortSignal.abort() }), { code: 'start-cancelled' });
  await plain.close();
  await open();
  await assert.rejects(open({ shared: false }), { code: 'locked', message: /shared: true/ });
});

test('if the start fails, every opener gets the cause, and the directory is free afterwards', async (context) => {
  const { open } = await setUp(context);
  await using occupant = createServer().listen(0, '127.0.0.1');
  await once(occupant, 'listening');
  const listenClientUrls = [`http://127.0.0.1:${occupant.address().port}`];
  await Promise.all(
    [1, 2, 3].map(async () => assert.rejects(open({ listenClientUrls }), { code: 'port-in-use' })),
  );
  await (await open()).ready;
});

test('if the directory is deleted, the member fails for all, and nobody starts an empty store', async (context) => {
  const { open, dataDir } = await setUp(context);
  const members = [await open(), await open()];
  await members[1].client.put('key', 'value', patient);
  // Synchronous, because the member in this process could otherwise create a file in the half-deleted directory.
  rmSync(dataDir, { recursive: true, maxRetries: 10 });
  for (const { failed, client } of members) {
    assert.match((await failed).message, /was deleted, moved, replaced or unmounted/);
    await assert.rejects(client.get('key', patient), {
      code: 'unavailable',
      message: /has stopped: .* was deleted/,
    });
  }
  await Promise.all(members.map(async (member) => member.close()));
  assert.equal(existsSync(dataDir), false);
});

test('a process that is not the host logs in, saves a backup, and shares the restored directory', async (context) => {
  const { open, directory } = await setUp(context);
  const host = await open();
  await host.client.put('key', 'value', patient);
  await host.client.users.add('root', { password: 'secret', ...patient });
  await host.client.users.grantRole('root', 'root', patient);
  await host.client.authentication.enable(patient);
  await assert.rejects((await open()).client.get('key', patient), { message: /requires a login/ });
  const user = { name: 'root', password: 'secret' };
  const guest = await open({ user });
  await guest.client.get('key', patient);
  await host.close();
  const [file, dataDir] = [join(directory, 'backup'), join(directory, 'restored')];
  await guest.client.get('key', patient);
  await guest.saveBackup(file);
  context.mock.method(process, 'emitWarning', () => undefined);
  await restoreMember({ dataDir, shared: true }, { file });
  assert.equal((await (await open({ dataDir, user })).client.get('key', patient))?.text(), 'value');
});

test('a process whose own options fail at a takeover does not stop the others', async (context) => {
  const { open, directory } = await setUp(context);
  await using occupant = createServer().listen(0, '127.0.0.1');
  await once(occupant, 'listening');
  const host = await open();
  const wrong = await open({ listenClientUrls: [`http://127.0.0.1:${occupant.address().port}`] });
  const others = [await open(), await open()];
  await host.close();
  // Whichever process takes over first, the wrong one has its turn when the right ones have closed.
  for (const member of others) {
    await member.client.increment('count', 1, patient);
    await member.saveBackup(join(directory, 'backup'));
    await member.close();
  }
  assert.equal((await wrong.failed).code, 'port-in-use');
});
