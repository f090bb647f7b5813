import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { listedLibraries } from '../system/harness/bundled-libraries.ts';
import { type CommandResult, missingCommand, runCommand, succeed } from '../system/harness/command.ts';
import { deadLinks } from '../system/harness/dead-links.ts';
import { eventually } from '../system/harness/eventually.ts';
import { freePortRange, freePorts } from '../system/harness/free-ports.ts';
import { Guide } from '../system/harness/guide.ts';
import { withDist } from '../system/harness/installed-package.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { UpProcess } from '../system/harness/up-process.ts';
import { missingPrivateHost, PrivateHost } from './private-host.ts';

const root = join(import.meta.dirname, '../..');
const executable = join(root, 'dist/quorate');
/** There is no Node.js, nor anything else. */
const environment = { PATH: '/nowhere' };

/** Runs a script with this Node.js. Resolves to its output. */
async function build(script: string): Promise<string> {
  const { code, stdout, stderr } = await runCommand(process.execPath, [script], { timeoutMs: 1_800_000 });
  assert.equal(code, 0, stderr);
  return stdout;
}

before(async () => {
  await withDist(async () => {
    await build('release/build.ts');
    await build('deploy/executable/build.ts');
  });
});

describe('the executable', () => {
  test('runs a cluster that has a console, survives its leader, and can be measured', async () => {
    await using directory = await TemporaryDirectory.create();
    const port = await freePortRange(6);
    const endpoints = [port, port + 2, port + 4].map((each) => `127.0.0.1:${each}`).join();
    const quorate = async (...args: readonly string[]): Promise<CommandResult> => {
      const result = await runCommand(executable, args, { directory: directory.path, environment });
      assert.equal(result.code, 0, `${args.join(' ')}\n${result.stderr}`);
      return result;
    };
    const client = [`--endpoints=${endpoints}`, '--timeout=120s'];
    const alone: readonly [string, ...string[]] = ['/usr/bin/env', '-i', 'PATH=/nowhere', executable];
    await using up = new UpProcess(join(directory.path, 'data'), port, 3, alone);
    const [, leader] = await up.says(/Ready: (m\d) leads/);
    await quorate(...client, 'put', 'color', 'blue');
    const script = await fetch(`http://127.0.0.1:${port}/console/console.js`);
    assert.equal(script.status, 200);

    const [, pid] = new RegExp(`^  ${leader} .* (\\d+)$`, 'm').exec(up.output) ?? [];
    process.kill(Number(pid), 'SIGKILL');
    await quorate(...client, 'put', 'color', 'green');
    assert.equal((await quorate(...client, 'get', 'color')).stdout, 'green');

    // So many bytes that a thread copies SQLite's log. Its script is in the executable.
    const load = ['--keys=1000', '--value-size=8192', '--duration=100ms'];
    await quorate('bench', `--endpoints=${endpoints}`, ...load);
    await eventually('the members have such a thread', async () => {
      const pids = Array.from(up.output.matchAll(/^ {2}m\d .* (\d+)$/gm), ([, each]) => each);
      const names = pids.flatMap((each) => globSync(`/proc/${each}/task/*/comm`));
      assert(names.some((file) => readFileSync(file, 'utf8') === 'WorkerThread\n'));
    });
    assert.equal(await up.interrupt(), 0);
  });

  test('starts members for a benchmark, whose report needs no other file', async () => {
    await using directory = await TemporaryDirectory.create();
    const args = ['bench', '--members=1', '--keys=10', '--duration=100ms', '--html=report.html'];
    const options = { directory: directory.path, environment };
    const { code, stdout, stderr } = await runCommand(executable, args, options);
    assert.equal(code, 0, stderr);
    assert.match(stdout, /OPS\/S/);
    assert.match(await readFile(join(directory.path, 'report.html'), 'utf8'), /uPlot/);
  });

  test('says what to do about the engine that it does not have', async () => {
    await using directory = await TemporaryDirectory.create();
    const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const urls = [`--listen-client-urls=${client}`, `--listen-peer-urls=${peer}`];
    const args = ['serve', '--engine=lmdb', ...urls];
    const { code, stderr } = await runCommand(executable, args, { directory: directory.path, environment });
    assert.equal(code, 1);
    assert.match(stderr, /does not have the engine lmdb: choose engine sqlite, or install Quorate with npm/);
  });
});

async function restoreByTheGuide(host: PrivateHost): Promise<void> {
  const file = '/var/lib/quorate/saved.snapshot';
  await host.succeed('quorate', '--timeout=120s', 'snapshot', 'save', file);
  await host.succeed('chown', 'quorate', file);
  await host.succeed('quorate', '--timeout=120s', 'del', 'color');
  await host.succeed('systemctl', 'stop', 'quorate');
  const restore = new Guide('docs/operating/restore.md').blocks('mv -T', 'runuser').join('');
  await host.succeed('sh', '-ec', restore.replace('s3://backups/quorate', file));
  await host.succeed('systemctl', 'start', 'quorate');
}

let debianPackage: Promise<string> | undefined;

/** Builds the package once, and resolves to its path. */
function buildDebianPackage(): Promise<string> {
  debianPackage ??= build('deploy/debian/build.ts').then(
    (output) => /in '(.*\.deb)'/.exec(output)?.[1] ?? '',
  );
  return debianPackage;
}

const missingDpkg = missingCommand('dpkg-deb', 'dpkg');

test('the Debian package has the manual, and lists its libraries and Node.js', {
  skip: missingDpkg,
}, async () => {
  await using directory = await TemporaryDirectory.create();
  await succeed('dpkg-deb', ['--extract', await buildDebianPackage(), directory.path]);
  const manual = join(directory.path, 'usr/share/doc/quorate');
  assert.match(readFileSync(join(manual, 'README.md'), 'utf8'), /\]\(docs\/getting-started\/install\.md\)/);
  assert.deepEqual(deadLinks(manual), []);
  const listed = listedLibraries(
    readFileSync(join(directory.path, 'usr/share/quorate/quorate.cdx.json'), 'utf8'),
  );
  const node = `node ${process.versions.node} pkg:generic/node@${process.versions.node} MIT`;
  const bundled = listedLibraries(readFileSync(join(root, 'dist/quorate.cdx.json'), 'utf8'));
  assert.deepEqual(listed, [...bundled, node].sort());
});

const skip = missingDpkg || (await missingPrivateHost());

test('the Debian package is installed, upgraded, removed and purged', { skip }, async () => {
  const file = await buildDebianPackage();
  await using host = await PrivateHost.boot();
  const property = async (name: string): Promise<string> =>
    (await host.succeed('systemctl', 'show', '--value', `--property=${name}`, 'quorate')).trim();
  const get = async (): Promise<string> => host.succeed('quorate', '--timeout=120s', 'get', 'color');
  await host.receive(file, '/tmp/quorate.deb');

  // The member serves when dpkg returns, because the unit waits for its message.
  await host.succeed('dpkg', '--install', '/tmp/quorate.deb');
  await host.succeed('quorate', '--timeout=120s', 'put', 'color', 'blue');
  assert.equal(await host.succeed('stat', '--format=%U %a', '/var/lib/quorate/n1'), 'quorate 700\n');
  assert.match(await host.succeed('journalctl', '--unit=quorate'), /"caller":"lifecycle\/announce\.ts"/);
  await host.succeed('systemd-analyze', 'verify', 'quorate.service');
  await host.succeed('systemd-analyze', 'security', '--threshold=20', 'quorate.service');

  await host.succeed('systemctl', 'kill', '--signal=KILL', 'quorate');
  await eventually('systemd starts the member again', async () =>
    assert.equal(await property('NRestarts'), '1'),
  );
  await eventually('the member serves again', async () => assert.equal(await get(), 'blue'));

  // An upgrade leaves the member alone, and the configuration as it was changed.
  await host.succeed('sh', '-c', 'echo "log-level: warn" >>/etc/quorate/quorate.yaml');
  await host.succeed('dpkg-deb', '--raw-extract', '/tmp/quorate.deb', '/tmp/next');
  await host.succeed('sed', '--in-place', 's/^Version: .*/&+next/', '/tmp/next/DEBIAN/control');
  await host.succeed('dpkg-deb', '-Znone', '--build', '/tmp/next', '/tmp/next.deb');
  const pid = await property('MainPID');
  const upgraded = await host.succeed('dpkg', '--install', '/tmp/next.deb');
  assert.match(upgraded, /runs the old release until you restart it/);
  assert.equal(await property('MainPID'), pid);
  await host.succeed('systemctl', 'restart', 'quorate');
  await host.succeed('grep', 'log-level: warn', '/etc/quorate/quorate.yaml');

  await restoreByTheGuide(host);
  assert.equal(await get(), 'blue');

  // A mistake in the configuration does not go away by itself.
  await host.succeed('sh', '-c', 'echo "election-timeout: soon" >>/etc/quorate/quorate.yaml');
  assert.notEqual((await host.run('systemctl', 'restart', 'quorate')).code, 0);
  assert.equal(await property('ActiveState'), 'failed');
  await host.succeed('sed', '--in-place', '/soon/d', '/etc/quorate/quorate.yaml');
  await host.succeed('systemctl', 'restart', 'quorate');

  await host.succeed('dpkg', '--remove', 'quorate');
  assert.equal(await property('ActiveState'), 'inactive');
  await host.succeed('dpkg', '--install', '/tmp/quorate.deb');
  assert.equal(await get(), 'blue');
  await host.succeed('dpkg', '--purge', 'quorate');
  const left = await host.run('ls', '-d', '/var/lib/quorate', '/etc/quorate', '/usr/bin/quorate');
  assert.equal(left.stdout, '');
  assert(!existsSync('/var/lib/quorate'), 'the test changed this machine');
});
