import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdir, readFile, mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { freePortRange } from '@quorate/bench';
import { QuorateClient } from '@quorate/client';
import type { ClusterNote } from '../connection/cluster-note.ts';
import { commandFile } from '../testing/command-file.ts';
import { QuorateProcess } from '../testing/quorate-process.ts';
import { runCommand } from '../testing/run-command.ts';
import { resolveShape, writeClusterFiles } from './cluster-plan.ts';
import { MemberProcess } from './member-process.ts';

async function temporary(context: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-up-'));
  context.after(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

test('a cluster keeps its data when it is stopped and started again', async (context) => {
  const directory = await temporary(context);
  const port = await freePortRange(6);
  const endpoints = [0, 2, 4].map((offset) => `127.0.0.1:${port + offset}`);
  await using client = new QuorateClient({ endpoints, timeoutMs: 120_000 });
  {
    await using up = new QuorateProcess(['up', '--base-port', String(port)], directory);
    await up.sees(/Ready: m\d leads in term \d+\./);
    await client.put('color', 'blue');
    up.signal('SIGINT');
    assert.equal(await up.exitCode(), 0);
    assert.match(up.stdout, /stopping\n.*stopped\n$/);
    assert.equal(up.stderr, '');
  }
  await using again = new QuorateProcess(['up'], directory);
  await again.sees(/Ready: /);
  assert.equal((await client.get('color'))?.text(), 'blue');

  // The other members know the name of m1 only after it has published it, shortly after its start.
  for (const endpoint of endpoints.slice(1)) {
    const list = ['member', 'list', '--serializable', '--timeout', '2m', '--endpoints', endpoint];
    while (!(await runCommand(list)).stdout.includes(' m1 ')) await sleep(50);
  }
  const pid = Number((await again.sees(/^ {2}m1 .* (\d+)$/m))[1]);
  process.kill(pid, 'SIGKILL');
  await again.sees(/m1 has ended: killed by SIGKILL/);
  await again.sees(/serve --config-file quorate-data\/m1\.json/);
  assert.equal((await client.get('color'))?.text(), 'blue');
  const found = await runCommand(['get', 'color', '--timeout', '2m'], { directory });
  assert.equal(found.stdout, 'blue', 'the command finds the other members by itself');
  const { code, stdout } = await runCommand([
    ...['status', '--timeout', '2m', '--endpoints', endpoints.slice(1).join()],
  ]);
  assert.equal(code, 0);
  assert.match(stdout, /^m1 .* unreachable$/m);
  again.signal('SIGTERM');
  assert.equal(await again.exitCode(), 0);
});

test('a removed member is left out, and the restart command of another keeps the backup', async (context) => {
  const directory = await temporary(context);
  const port = await freePortRange(6);
  const connection = ['--timeout=2m', '-e', `127.0.0.1:${port + 2}`];
  {
    await using up = new QuorateProcess(['up', '-d', 'my data', '--base-port', String(port)], directory);
    await up.sees(/Ready: /);
    while (!(await runCommand(['member', 'list', ...connection])).stdout.includes(' m1 ')) await sleep(50);
    while ((await runCommand(['member', 'remove', 'm1', ...connection])).code === 4) await sleep(50);
    await up.sees(/m1 was removed from the cluster/);
    up.signal('SIGTERM');
    assert.equal(await up.exitCode(), 0);
    assert.doesNotMatch(up.stdout, /Start it again/);
  }
  {
    await using up = new QuorateProcess(['up', '-d', 'my data'], directory);
    await up.sees(/Ready: /);
    await up.sees(/m1 was removed from the cluster/);
    up.signal('SIGTERM');
    assert.equal(await up.exitCode(), 0);
  }
  await rm(join(directory, 'my data/m1'), { recursive: true });
  const backup = `--backup-url=${pathToFileURL(join(directory, 'backup')).href}`;
  await using again = new QuorateProcess(['up', '-d', 'my data', backup], directory);
  await again.sees(/Ready: /);
  assert.equal((await runCommand(['put', 'color', 'blue', ...connection])).code, 0);
  process.kill(Number((await again.sees(/^ {2}m2 .* (\d+)$/m))[1]), 'SIGKILL');
  const [, flags = ''] = await again.sees(/serve --config-file 'my data.m2\.json' (.*)\n/);
  assert.ok(flags.includes(backup), flags);
  await again.sees(/1 of 2 members is running/);
  again.signal('SIGTERM');
  assert.equal(await again.exitCode(), 0);
});

test('the endpoints follow the replacement of a member, also after a restart', async (context) => {
  const directory = await temporary(context);
  const port = await freePortRange(8);
  const connection = ['--timeout=2m', '-e', `127.0.0.1:${port + 2}`];
  const clientPorts = [port + 2, port + 4, port + 6];
  const endpoints = clientPorts.map((each) => `127.0.0.1:${each}`).join();
  await using up = new QuorateProcess(['up', '-d', 'data', '--base-port', String(port)], directory);
  await up.sees(/Ready: /);
  while (!(await runCommand(['member', 'list', ...connection])).stdout.includes(' m1 ')) await sleep(50);
  while ((await runCommand(['member', 'remove', 'm1', ...connection])).code === 4) await sleep(50);
  const urls = [`--client-url=http://127.0.0.1:${port + 6}`, `--peer-url=http://127.0.0.1:${port + 7}`];
  const add = ['member', 'add', 'n4', ...urls, '--json', ...connection];
  let added = await runCommand(add);
  while (added.code === 4) added = await runCommand(add);
  const { args } = JSON.parse(added.stdout) as { args: string[] };
  await using _n4 = new QuorateProcess(['serve', ...args], directory);
  await up.sees(new RegExp(`the endpoints are now ${endpoints}\n`));
  const note = JSON.parse(await readFile(join(directory, 'data/running.json'), 'utf8')) as ClusterNote;
  assert.deepEqual(note.clientPorts, clientPorts);
  up.signal('SIGTERM');
  assert.equal(await up.exitCode(), 0);

  await using again = new QuorateProcess(['up', '-d', 'data'], directory);
  await again.sees(/Ctrl-C stops/);
  assert.match(again.stdout, new RegExp(`QUORATE_ENDPOINTS\\W+${endpoints}'?\n`));
  assert.match(again.stdout, new RegExp(`^ {2}n4 .*:${port + 6} `, 'm'));
  assert.doesNotMatch(again.stdout, new RegExp(`:${port}\\b`));
  again.signal('SIGTERM');
  assert.equal(await again.exitCode(), 0);
});

test('members do not outlive a supervisor that is killed', async (context) => {
  const directory = await temporary(context);
  const port = await freePortRange(2);
  await using up = new QuorateProcess(['up', '--members', '1', '--base-port', String(port)], directory);
  await up.sees(/Ready: m1 leads/);
  up.signal('SIGKILL');
  await up.exitCode();
  // The member shares no pipe with this process, so only its log shows that it has ended.
  const logFile = join(directory, 'quorate-data/m1.log');
  while (!(await readFile(logFile, 'utf8')).includes('m1: stopped')) await sleep(50);
});

test('a port in use is reported, and no process keeps running', async (context) => {
  const directory = await temporary(context);
  const port = await freePortRange(6);
  const holder = createServer().listen(port + 3, '127.0.0.1');
  await once(holder, 'listening');
  await using up = new QuorateProcess(['up', '--base-port', String(port)], directory);
  assert.equal(await up.exitCode(), 1);
  assert.match(
    up.stderr,
    new RegExp(`^quorate: port ${port + 3} is in use by another process\\. [^\\n]+\\n$`),
  );
  holder.close();
});

test('"inspect wal" prints the log of a member, as text and as JSON', async (context) => {
  const directory = await temporary(context);
  const port = await freePortRange(2);
  {
    await using up = new QuorateProcess(['up', '--members', '1', '--base-port', String(port)], directory);
    await up.sees(/Ready: /);
    await runCommand(['put', 'color', 'blue', '--endpoints', `127.0.0.1:${port}`]);
    up.signal('SIGTERM');
    assert.equal(await up.exitCode(), 0);
  }
  const text = await runCommand(['inspect', 'wal', 'quorate-data/m1'], { directory });
  assert.equal(text.code, 0);
  assert.match(text.stdout, /^\d+\.wal:\d+ +command +\d+ +\d+ {2}put color \(4 bytes\)$/m);
  const json = await runCommand(['inspect', 'wal', 'quorate-data/m1/log', '--json'], { directory });
  const lines = json.stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { summary: string });
  assert.ok(lines.some(({ summary }) => summary === 'put color (4 bytes)'));
});

test('with --tls, the members and their clients use certificates that the cluster has made', async (context) => {
  const directory = await temporary(context);
  const port = await freePortRange(6);
  await using up = new QuorateProcess(['up', '--tls', '--base-port', String(port)], directory);
  await up.sees(/Ready: /);
  const [, variables = ''] = await up.sees(/^ {2}export (QUORATE_CACERT=.*)$/m);
  const environment = Object.fromEntries(variables.split(' ').map((each) => each.split('=')));
  const endpoint = `127.0.0.1:${port + 2}`;
  const run = async (...args: string[]): Promise<string> => {
    const result = await runCommand([...args, '--timeout=2m', '-e', endpoint], { environment });
    return result.stdout + result.stderr;
  };
  assert.equal(await run('put', 'color', 'blue'), 'OK, revision 2\n');
  assert.equal(await run('get', 'color'), 'blue');
  await up.sees(new RegExp(`^ {2}https://127\\.0\\.0\\.1:${port}/console/$`, 'm'));
  const outsider = await runCommand(['get', 'color', '-e', `https://${endpoint}`]);
  assert.match(outsider.stderr, /its certificate is from an authority that is not trusted/);
  up.signal('SIGTERM');
  assert.equal(await up.exitCode(), 0);
});

test("a backup inside the cluster's directory is refused before anything is written", async (context) => {
  const directory = await temporary(context);
  const url = pathToFileURL(join(directory, 'quorate-data', 'backup')).href;
  for (const [flags, environment] of [
    [[`--backup-url=${url}`], {}],
    [[], { QUORATE_BACKUP_URL: url }],
    [[], { QUORATE_BACKUP_DIR: 'quorate-data/snapshots' }],
  ] as const) {
    const { code, stderr } = await runCommand(['up', ...flags], { directory, environment });
    assert.equal(code, 2, stderr);
    assert.match(stderr, /is inside --data-dir, and would be lost with it/);
  }
  assert.deepEqual(await readdir(directory), []);
});

test('a backup whose key is named, but not given, is refused before a member starts', async (context) => {
  const directory = await temporary(context);
  const flags = ['up', `--backup-url=${pathToFileURL(join(directory, 'backup')).href}`];
  for (const [environment, message] of [
    [{ QUORATE_BACKUP_KEY_FILE: '' }, /the backup would not be encrypted; give the path of the key file/],
    [{ QUORATE_BACKUP_KEYFILE: 'key' }, /is no option; did you mean QUORATE_BACKUP_KEY_FILE/],
  ] as const) {
    const { code, stderr } = await runCommand(flags, { directory, environment });
    assert.equal(code, 2, stderr);
    assert.match(stderr, message);
  }
  assert.deepEqual(await readdir(directory), []);
});

test('a member that is told to stop before it has loaded its code stops, and needs no signal for that', async (context) => {
  const directory = await temporary(context);
  const shape = await resolveShape(directory, {
    members: 1,
    basePort: await freePortRange(2),
    engine: undefined,
    replication: undefined,
    tls: undefined,
  });
  const [plan] = await writeClusterFiles(directory, shape, []);
  assert.ok(plan !== undefined);
  const ended = Promise.withResolvers<string>();
  const member = MemberProcess.start({
    plan,
    program: { file: process.execPath, args: ['--conditions=quorate-source', commandFile], name: 'quorate' },
    environment: {},
    onReport: () => undefined,
    onExit: ended.resolve,
  });
  context.after(() => member.kill());
  member.stop();
  assert.equal(await ended.promise, 'exit code 0');
});
