/** `shared`, with several calls of `openMember` in one process. tests/system/ has the tests with processes that are killed and paused. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, existsSync, readdirSync, rmSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readdir, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { freePorts } from '@quorate/bench';
import { QuorateClient } from '@quorate/client';
import { discardMemberData } from '@quorate/server';
import type { EmbeddedMember } from '../embedded-member.ts';
import type { OpenMemberOptions } from '../member-options.ts';
import { openMember, restoreMember, restoreMemberAt } from '../open-member.ts';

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
  // Synchronous, so that the member begins no write in the half-deleted directory. One that is under way can make a pass incomplete.
  while (existsSync(dataDir)) rmSync(dataDir, { recursive: true, maxRetries: 10 });
  for (const member of members) {
    const { failed, client } = member;
    assert.match((await failed).message, /was deleted, moved, replaced or unmounted/);
    const stopped = { code: 'unavailable', hasMemberStopped: true, message: /has stopped: .* was deleted/ };
    await assert.rejects(client.get('key', patient), stopped);
    await assert.rejects(client.put('key', 'value', patient), stopped);
    await assert.rejects(
      client.transact(async (tx) => tx.increment('count'), patient),
      stopped,
    );
    await assert.rejects(client.lock('lock'), stopped);
    await assert.rejects(member.metrics(), stopped);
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

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await sleep(20);
}

/** Gives loggers that record in which order the named processes have started and stopped the member. */
function recordHosts() {
  const events: string[] = [];
  const loggerOf = (name: string) => {
    const record = (line: string): void => {
      if (line.endsWith(': stopped')) events.push(`${name} stopped`);
      else if (events.at(-1) !== name) events.push(name);
    };
    return { logger: { info: record, warn: record, error: record } };
  };
  return { events, loggerOf };
}

function recordWarnings(context: TestContext): string[] {
  const warnings: string[] = [];
  context.mock.method(process, 'emitWarning', (warning) => void warnings.push(String(warning)));
  return warnings;
}

test('a host has closed its member before close resolves, and before the next host starts', async (context) => {
  const { open } = await setUp(context);
  const { events, loggerOf } = recordHosts();
  const [first, second] = [await open(loggerOf('first')), await open(loggerOf('second'))];
  await second.client.put('key', 'value', patient);
  await first.close();
  assert.equal(events[1], 'first stopped');
  await second.client.get('key', patient);
  assert.deepEqual(events, ['first', 'first stopped', 'second']);
});

test('a host hands over to a process with a backup, and the backup gets the writes of both', async (context) => {
  const { open, directory } = await setUp(context);
  const { events, loggerOf } = recordHosts();
  const warnings = recordWarnings(context);
  const url = pathToFileURL(join(directory, 'backup'));
  const [plain, other] = [await open(loggerOf('plain')), await open(loggerOf('other'))];
  const { held } = await other.client.lock('lock', { ttlSeconds: 3_600 });
  await plain.client.put('before', 'kept', patient);
  await open({ backupUrl: url, settings: { 'backup-upload-interval': '1s' }, ...loggerOf('service') });
  await other.client.put('after', 'kept', { held, ...patient });
  assert.deepEqual([events, warnings], [['plain', 'plain stopped', 'service'], []]);
  const { modRevision: revision } = await other.client.get('after', patient);
  for (let attempt = 0; ; attempt += 1) {
    const dataDir = join(directory, `restored-${attempt}`);
    const [result] = await Promise.allSettled([restoreMemberAt({ dataDir }, { url, revision })]);
    if (result.status === 'fulfilled') {
      const { client } = await open({ dataDir });
      for (const key of ['before', 'after']) assert.equal((await client.get(key, patient))?.text(), 'kept');
      return;
    }
    assert.ok(attempt < 600, String(result.reason));
    await sleep(200);
  }
});

test('a process that cannot start the member at a handover stays a client, and the next one gets no handover', async (context) => {
  const { open, directory } = await setUp(context);
  await using occupant = createServer().listen(0, '127.0.0.1');
  await once(occupant, 'listening');
  const { events, loggerOf } = recordHosts();
  const warnings = recordWarnings(context);
  const host = await open(loggerOf('host'));
  const other = await open(loggerOf('other'));
  await host.ready;
  const backup = { settings: { 'backup-dir': join(directory, 'backup') } };
  const listenClientUrls = [`http://127.0.0.1:${occupant.address().port}`];
  const members = [host, other, await open({ ...backup, listenClientUrls }), await open(backup)];
  for (const [at, { client }] of members.entries())
    assert.equal(await client.increment('n', 1, patient), at + 1);
  assert.deepEqual(events, ['host', 'host stopped', 'host']);
  assert.equal(warnings.length, 2);
  assert.match(
    warnings[0],
    new RegExp(`'backup-dir'.* process ${process.pid}, .*a handover has failed .*in use`),
  );
});

test('a host keeps the member if the process with the backup lacks one of its capabilities', async (context) => {
  const { open, directory } = await setUp(context);
  const { events, loggerOf } = recordHosts();
  const warnings = recordWarnings(context);
  const host = await open({ engine: 'segments', ...loggerOf('host') });
  await host.ready;
  const service = await open({ backupUrl: pathToFileURL(join(directory, 'backup')) });
  assert.match(warnings.join(), /backupUrl has no effect, .* lacks that process's options for the engine/);
  await service.client.put('key', 'value', patient);
  assert.deepEqual(events, ['host']);
});

test('a host keeps the member if the process with the backup lacks or lowers one of its other settings', async (context) => {
  const { open, directory } = await setUp(context);
  const { events, loggerOf } = recordHosts();
  const warnings = recordWarnings(context);
  const [settings, backupUrl] = [{ 'max-request-bytes': '4MiB' }, pathToFileURL(join(directory, 'backup'))];
  const host = await open({ settings: { ...settings, 'log-level': 'info' }, ...loggerOf('host') });
  await host.ready;
  await open({ backupUrl });
  await open({ backupUrl, settings: { 'max-request-bytes': '2MiB' } });
  await host.client.put('large', new Uint8Array(3_000_000), patient);
  assert.match(
    warnings.join(),
    /backupUrl has no effect, .* would lower settings\['max-request-bytes'\] from 4194304 to 1572864\./,
  );
  assert.deepEqual(events, ['host']);
  await open({ backupUrl, settings, ...loggerOf('service') });
  await host.client.put('large', new Uint8Array(3_000_000), patient);
  assert.deepEqual(events, ['host', 'host stopped', 'service']);
});

test('a process whose backup does not run beside that of the host warns, and the diagnosis fails', async (context) => {
  const { open, directory } = await setUp(context);
  const warnings = recordWarnings(context);
  const urlOf = (name: string) => ({ backupUrl: pathToFileURL(join(directory, name)) });
  const { client } = await open(urlOf('first'));
  const failures = async (): Promise<string> => {
    const { concerns } = await client.diagnose(client.endpoints[0], patient);
    return concerns
      .flatMap(({ check, isFailure, text }) => (check === 'backup' && isFailure ? text : []))
      .join();
  };
  await open(urlOf('first'));
  await open(urlOf('second'));
  assert.deepEqual([warnings, await failures()], [[], '']);
  const now = performance.now.bind(performance);
  let aheadMs = 60_000;
  context.mock.method(performance, 'now', () => now() + aheadMs);
  while (!/has backupUrl, .* has another value/.test(await failures()))
    await sleep(50, null, { signal: context.signal });
  // The failure ends when the second path leads to the host's folder.
  await symlink(join(directory, 'first'), join(directory, 'second'), 'junction');
  for (; (await failures()) !== ''; aheadMs += 10_000) await sleep(50, null, { signal: context.signal });
  await open({ settings: { 'backup-dir': join(directory, 'snapshots') } });
  assert.match(
    warnings.join(),
    /backupUrl has no effect, .* another value.*'backup-dir'.* has only backupUrl/,
  );
});

test('a backup returns after a restart despite the defaults of the host, but not despite its options', async (context) => {
  const { open, directory } = await setUp(context);
  const { events, loggerOf } = recordHosts();
  const warnings = recordWarnings(context);
  const backupUrl = pathToFileURL(join(directory, 'backup'));
  const settings = { 'auto-compaction-retention': '1h' };
  const service = { backupUrl, memoryBudgetBytes: 2 ** 27, settings, ...loggerOf('service') };
  const run = async (host: Partial<OpenMemberOptions>): Promise<string[]> => {
    events.length = 0;
    await using worker = await open({ ...host, ...loggerOf('worker') });
    await worker.ready;
    await using restarted = await open(service);
    await restarted.client.put('key', 'value', patient);
    return [...events];
  };
  assert.deepEqual(await run({}), ['worker']);
  assert.match(warnings.join(), /lower memoryBudgetBytes from 1073741824 to 134217728 and change settings/);
  const first = await open(service);
  await first.ready;
  await first.close();
  assert.deepEqual(await run({}), ['worker', 'worker stopped', 'service']);
  assert.deepEqual(await run({ memoryBudgetBytes: 2 ** 30 }), ['worker']);
  assert.deepEqual(await run({ settings: { 'auto-compaction-retention': 0 } }), ['worker']);
});

test('a process with mayHost: false creates nothing, never hosts, and waits for each host', async (context) => {
  const { open, dataDir, directory } = await setUp(context);
  await assert.rejects(open({ mayHost: false, shared: false }), {
    message: /^mayHost: .* needs shared: true/,
  });
  const [idle, unshared] = [join(directory, 'idle'), join(directory, 'unshared')];
  await (await open({ dataDir: idle })).close();
  await open({ dataDir: unshared, shared: false });
  const files = readdirSync(idle);
  const refused = async (path: string, message: RegExp) =>
    assert.rejects(open({ dataDir: path, mayHost: false }), { code: 'no-host', message });
  await Promise.all([
    refused(dataDir, /no host is running for .*, which does not exist/),
    refused(directory, /is not the data directory of a store/),
    refused(idle, /no process has the store open/),
    refused(unshared, new RegExp(`process ${process.pid} has the store open, but does not share it`)),
  ]);
  assert.deepEqual([existsSync(dataDir), readdirSync(idle)], [false, files]);

  const host = await open();
  const script = await open({ mayHost: false });
  assert.equal(await script.client.increment('n', 1, patient), 1);
  await host.close();
  await assert.rejects(script.client.get('n', { timeoutMs: 500 }), { code: /^(unavailable|timeout)$/ });
  assert.equal(existsSync(join(dataDir, 'sockets')), false);
  await open();
  assert.equal(await script.client.increment('n', 1, patient), 2);
});

test('a process refuses a directory that was deleted and copied back while no host ran', async (context) => {
  const { open, dataDir, directory } = await setUp(context);
  const host = await open();
  const script = await open({ mayHost: false });
  await host.close();
  cpSync(dataDir, join(directory, 'copy'), { recursive: true });
  rmSync(dataDir, { recursive: true });
  cpSync(join(directory, 'copy'), dataDir, { recursive: true });
  assert.match(
    (await script.failed).message,
    /was deleted, moved, replaced or unmounted since this process opened it/,
  );
});

test('a host makes deleted sockets again, each time', async (context) => {
  const { open, dataDir } = await setUp(context);
  await open();
  const sockets = ['client.sock', 'host.sock'].map((name) => join(dataDir, 'sockets', name));
  for (const [at, deleted] of [join(dataDir, 'sockets'), ...sockets].entries()) {
    rmSync(deleted, { recursive: true });
    await until(() => sockets.every(existsSync));
    assert.equal(await (await open()).client.increment('n', 1, patient), at + 1);
  }
});

test('processes that arrive during a fruitless handover become clients too', async (context) => {
  const { open, directory, dataDir } = await setUp(context);
  await using occupant = createServer().listen(0, '127.0.0.1');
  await once(occupant, 'listening');
  recordWarnings(context);
  const listenClientUrls = [`http://127.0.0.1:${occupant.address().port}`];
  const options = { settings: { 'backup-dir': join(directory, 'backup') }, listenClientUrls };
  const host = await open();
  await host.ready;
  const arrivals = Array.from({ length: 12 }, async (_, at) =>
    sleep(at * 15).then(async () => open(options)),
  );
  const members = await Promise.all(arrivals);
  for (const [at, { client }] of members.entries())
    assert.equal(await client.increment('n', 1, patient), at + 1);
  await Promise.all(members.map(async (member) => member.close()));
  await host.close();
  assert.equal(existsSync(join(dataDir, 'sockets')), false);
});

test('every process gets the metrics without a port, also through a takeover', async (context) => {
  const { open, directory } = await setUp(context);
  const [host, guest] = [await open(), await open()];
  const plain = await open({ dataDir: join(directory, 'plain'), shared: false });
  for (const member of [plain, host, guest]) {
    await member.ready;
    assert.match(await member.metrics(), /^etcd_server_has_leader 1$/m);
    await member.close();
    await assert.rejects(member.metrics(), { code: 'client-closed' });
  }
});

test('a directory whose data was discarded is empty enough for a restore', async (context) => {
  const { open, directory, dataDir } = await setUp(context);
  const file = join(directory, 'saved');
  const member = await open({ startEmpty: true, settings: { 'backup-dir': join(directory, 'backup') } });
  await member.client.put('key', 'value', patient);
  await member.saveBackup(file);
  await member.close();
  await discardMemberData(dataDir);
  recordWarnings(context);
  await restoreMember({ dataDir }, { file });
  assert.equal((await (await open()).client.get('key', patient))?.text(), 'value');
});

test('the directory remembers the backup of a host that closes before it is ready', async (context) => {
  const { open, directory, dataDir } = await setUp(context);
  await (await open({ settings: { 'backup-dir': join(directory, 'backup') } })).close();
  assert.equal(existsSync(join(dataDir, 'state/had-backup')), true);
});
