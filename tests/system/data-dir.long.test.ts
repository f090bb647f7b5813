/** The commands that reach a shared store by `--data-dir`. tests/console/shared.long.test.ts has the console in a browser. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { request } from 'node:http';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { RunningCommand } from '../compatibility/harness/running-command.ts';
import { quorateArguments, runCommand, succeed } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { installPackage } from './harness/installed-package.ts';
import { SharingProcesses } from './harness/sharing-process.ts';

const patient = ['--timeout', '4m'];
const run = async (args: readonly string[], options = {}) =>
  runCommand(process.execPath, [...quorateArguments, ...args], options);

async function statusOf(url: string, method = 'GET', headers = {}): Promise<number> {
  const [response] = await once(
    request(url, { method, headers, agent: false }).end(method === 'POST' ? '{"key":"YQ=="}' : undefined),
    'response',
  );
  return response.resume().statusCode;
}

describe('--data-dir', { skip: process.platform === 'win32' && 'needs signals' }, () => {
  test("the guide's commands work with the installed package, and the console refuses strangers", async () => {
    await using processes = await SharingProcesses.create();
    const { command, project } = await installPackage(processes.directory);
    const guide = new Guide('docs/guides/embedded-operations.md', project);
    const [consoleLine, doctor, get] = guide
      .block('quorate console')
      .trim()
      .split('\n')
      .map((line) => [command, ...line.split(' ').slice(2)]);
    const [host, other] = [await processes.open(), await processes.open()];
    await other.call('put', 'orders/1', 'paid');
    const inProject = async (args) =>
      runCommand(process.execPath, [...args, ...patient], { directory: project });
    assert.match((await inProject(get)).stdout, /orders\/1\s+paid/);
    const { stdout } = await inProject(doctor);
    assert.match(
      stdout,
      new RegExp(`host +ok +process ${host.pid}, release [\\d.]+; 2 processes share the store`),
    );
    assert.match(stdout, /backup setup +ok +none is configured/);

    const [port] = await freePorts(1);
    await using proxy = new RunningCommand(process.execPath, [
      ...consoleLine.slice(0, -1),
      processes.dataDir,
      '--port',
      String(port),
    ]);
    await proxy.prints(/Ctrl-C/);
    const [, origin, token] = new RegExp(`(http://127.0.0.1:${port})/(\\w+)/console/`).exec(proxy.output);
    const routes = [
      ['GET', '/console/'],
      ['GET', '/console/member.json'],
      ['GET', '/metrics'],
      ['GET', '/version'],
      ['POST', '/v3/kv/range'],
    ];
    for (const [method, path] of routes) {
      const url = `${origin}/${token}${path}`;
      assert.equal(await statusOf(url, method, { origin }), 200, path);
      assert.equal(
        await statusOf(url, method, { host: 'localhost:9', origin: 'http://localhost:9' }),
        200,
        'a tunnel',
      );
      const refused = await Promise.all([
        statusOf(`${origin}${path}`, method),
        statusOf(`${origin}${path}?token=${token}`, method),
        statusOf(`${origin}/${'0'.repeat(token.length)}${path}`, method),
        statusOf(url, method, { host: `evil.example:${port}` }),
        statusOf(url, method, { origin: 'http://127.0.0.1:9' }),
        statusOf(url, method, { origin: 'null' }),
      ]);
      assert.deepEqual(new Set(refused), new Set([403]), path);
    }
    assert.match(
      (await run(['console', '--data-dir', processes.dataDir, '--port', String(port)])).stderr,
      /it is in use/,
    );
    await proxy.stop();
  });

  test('errors tell a wrong path from an unused and an unshared store, and nothing is created', async () => {
    await using processes = await SharingProcesses.create();
    const { dataDir, directory } = processes;
    const refusal = async (path: string): Promise<string> => {
      const { code, stderr } = await run(['get', 'key', '--data-dir', path]);
      assert.equal(code, 4, stderr);
      return stderr;
    };
    assert.match(await refusal(dataDir), /which does not exist\. Give the dataDir/);
    assert.equal(existsSync(dataDir), false);
    assert.match(await refusal(directory), /is not the data directory of a store/);
    const unshared = await processes.open({ shared: false });
    assert.match(
      await refusal(dataDir),
      new RegExp(`process ${unshared.pid} has the store open.*shared: true`),
    );
    await unshared.end('kill');
    assert.match(await refusal(dataDir), /no process has the store open\. Start the program/);
    for (const args of [
      ['get', 'key', '--data-dir', dataDir, '--endpoints', '127.0.0.1:1'],
      ['--data-dir', dataDir, 'recover', '--force-new-cluster', '--data-dir', dataDir],
      ['get', 'key', '--data-dir', ''],
    ])
      assert.equal((await run(args)).code, 2, args.join(' '));
  });

  test('the error says so if the user may not connect', {
    skip: process.geteuid?.() !== 0 && 'it needs root',
  }, async () => {
    await using processes = await SharingProcesses.create();
    await processes.open();
    // The first command loads the code as root, because the other user may not be able to read the sources.
    const program = `
      const { runCommand } = await import(${JSON.stringify(import.meta.resolve('@quorate/cli/testing'))});
      const asRoot = await runCommand(process.argv.slice(1));
      process.setgid(4321);
      process.setuid(4321);
      const { code, stderr } = await runCommand(process.argv.slice(1));
      console.log(asRoot.code, code, stderr);`;
    const put = ['put', 'key', 'value', '--data-dir', processes.dataDir, ...patient];
    const flags = ['--conditions=quorate-source', '--input-type=module', '-e', program];
    const { stdout } = await succeed(process.execPath, [...flags, ...put]);
    assert.match(
      stdout,
      /^0 4 quorate: this user has no permission to connect .* Run this as the user that owns/,
    );
  });

  test('status and doctor ask the member at its socket, also if its client URL needs certificates', async () => {
    await using processes = await SharingProcesses.create();
    const { dataDir } = processes;
    const listenClientUrls = [`https://127.0.0.1:${(await freePorts(1))[0]}`];
    const host = await processes.open({ listenClientUrls, settings: { 'auto-tls': true } });
    await host.call('put', 'key', 'value');
    await eventually('the member has published its URL', async () => {
      const { stdout } = await run(['member', 'list', '--data-dir', dataDir, ...patient]);
      assert.ok(stdout.includes(listenClientUrls[0]), stdout);
    });
    const stdin = ['status', 'doctor', 'member transfer default', ''].join('\n');
    const { code, stdout, stderr } = await run(['shell', '--data-dir', dataDir, ...patient], { stdin });
    assert.equal(code, 0, stdout + stderr);
    assert.match(stdout, /^reachable +default +ok +answers at unix:/m);
  });

  test('a command waits through takeovers, at a path with a comma, whatever the variables say', async () => {
    await using processes = await SharingProcesses.create();
    const dataDir = join(processes.directory, 'a, b');
    const [first, second, last] = [
      await processes.open({ dataDir }),
      await processes.open({ dataDir }),
      await processes.open({ dataDir }),
    ];
    const { revision } = JSON.parse(
      (await run(['--data-dir', dataDir, 'put', 'key', 'one', '--json', ...patient])).stdout,
    );
    const environment = { QUORATE_ENDPOINTS: '127.0.0.1:1', QUORATE_DATA_DIR: processes.directory };
    const watch = ['watch', 'key', '--data-dir', dataDir, '--rev', String(revision), ...patient];
    await using watcher = new RunningCommand(process.execPath, [...quorateArguments, ...watch], environment);
    await watcher.prints(/one/);
    for (const each of [first, last]) await each.kill();
    await succeed(process.execPath, [...quorateArguments, 'shell', '--endpoints', '127.0.0.1:1'], {
      stdin: `put key two --data-dir '${dataDir}' ${patient.join(' ')}\n`,
    });
    await watcher.prints(/two/);
    const { host, members } = JSON.parse(
      (await run(['status', '--json', '--data-dir', dataDir, ...patient])).stdout,
    );
    assert.deepEqual([host.pid, host.processes, members[0].role], [second.pid, 1, 'leader']);
    const shell = await run(['shell', '--data-dir', dataDir, ...patient], { stdin: 'status\n' });
    assert.match(shell.stdout, new RegExp(`^host: process ${second.pid},`, 'm'));
    second.signal('SIGSTOP');
    const { stderr } = await run(['get', 'key', '--data-dir', dataDir, '--timeout', '500ms']);
    assert.match(stderr, new RegExp(`process ${second.pid}, is paused, blocked or still starting`));
  });

  test('doctor fails while a backup is asked for but not running, and remembers that a host had one', async () => {
    await using processes = await SharingProcesses.create();
    const { dataDir, directory } = processes;
    const backup = async () => {
      const { findings } = JSON.parse(
        (await run(['doctor', '--json', '--data-dir', dataDir, ...patient])).stdout,
      );
      return findings
        .filter(({ check }) => check.startsWith('backup'))
        .map(({ check, severity, text }) => `${check} ${severity}: ${text}`)
        .join('\n');
    };
    const folder = join(directory, 'snapshots');
    await mkdir(folder);
    const first = await processes.open({ settings: { 'backup-dir': folder } });
    assert.equal(await backup(), `backup setup ok: snapshots in ${folder}, and no continuous backup`);
    const service = await processes.open({ backupUrl: pathToFileURL(join(directory, 'backup')).href });
    assert.match(
      await backup(),
      new RegExp(`^backup failure: process ${service.pid} has backupUrl, .* process ${first.pid}, lacks`),
    );
    await processes.killAll();
    const plain = await processes.open();
    assert.equal(
      await backup(),
      `backup warning: an earlier host had a backup, but the host, process ${plain.pid}, has none`,
    );
    await rm(join(dataDir, 'state/had-backup'));
    await eventually('the warning has ended', async () =>
      assert.equal(await backup(), 'backup setup ok: none is configured'),
    );
  });
});
