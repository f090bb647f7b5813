import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { freePortRange } from '@quorate/bench';
import { QuorateClient } from '@quorate/client';
import { openMember } from 'quorate';
import { commandFile } from './testing/command-file.ts';
import { QuorateProcess } from './testing/quorate-process.ts';
import { runCommand } from './testing/run-command.ts';

const skip = process.platform !== 'linux';
const directory = await mkdtemp(join(tmpdir(), 'quorate-unattended-'));
const backupUrl = pathToFileURL(join(directory, 'backup')).href;
const member = await openMember({
  dataDir: join(directory, 'data'),
  listenClientUrls: ['http://127.0.0.1:0'],
  backupUrl,
});
const { client } = member;
after(async () => {
  await member.close();
  await rm(directory, { recursive: true });
});
await member.ready;
const endpoints = (await client.members())[0].clientUrls.join();

/** Runs a line of bash without a terminal, a home or a temporary folder. Descriptor 3 is a pipe whose reader has left. */
function asCron(line: string) {
  const quorate = `"${process.execPath}" --conditions=quorate-source "${commandFile}" --timeout 2m`;
  return spawn('bash', ['-c', `exec 3> >(:); wait $!; exec ${quorate} ${line}`], {
    cwd: directory,
    env: { PATH: process.env['PATH'], TMPDIR: '/missing', QUORATE_ENDPOINTS: endpoints },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
}

test('under the conditions of cron, a command does its work, and its exit code tells the result', {
  skip,
}, async () => {
  const { revision } = await client.put('kept', 'v');
  await client.delete('kept');
  await writeFile(join(directory, 'script'), 'get kept\nincr n\nget kept\nincr n\n');
  while ((await runCommand(['backup', 'list', backupUrl])).code !== 0) await sleep(100);
  const full = /^quorate: cannot write to standard output: ENOSPC.*\n$/;
  for (const [line, code, message = /^$/] of [
    ['put a 1 <&- >&- 2>&-', 0],
    ['get missing 2>&3', 3],
    ['export >&3', 0],
    ['export >/dev/full', 1, full],
    ['watch a --rev 1 >&3', 0],
    ['undo --prefix a --to 1 <&-', 2, /confirm with --yes/],
    [`undo --prefix kept --to ${revision} --yes >&3`, 0],
    ['shell <script >&3', 0],
    ['shell <script >/dev/full', 1, full],
    [`lock l -- sh -c 'seq 300000 2>&-; exit 7' >&3`, 7],
    [`backup restore ${backupUrl} --data-dir restored >&3`, 0],
    [`backup verify ${backupUrl}`, 1, /in \/missing: .*Set TMPDIR/],
    [`snapshot convert ${backupUrl} converted`, 1, /in \/missing: .*Set TMPDIR/],
  ] as const) {
    const child = asCron(line);
    const [stderr, [exitCode]] = await Promise.all([text(child.stderr), once(child, 'exit')]);
    assert.match(stderr, message, line);
    assert.equal(exitCode, code, line);
  }
  assert.equal((await client.get('n'))?.text(), '4');
  const restored = await readdir(join(directory, 'restored'));
  assert.deepEqual(restored.toSorted(), ['.gitignore', 'identity.json', 'lock', 'log', 'snapshot', 'state']);
});

test('a cluster without a terminal outlives a hangup and the reader of its output', {
  skip,
}, async (context) => {
  const port = await freePortRange(2);
  const up = asCron(`up --members 1 --base-port ${port} >&3`);
  context.after(() => up.kill('SIGKILL'));
  const ended = once(up, 'exit');
  await using other = new QuorateClient({ endpoints: [`127.0.0.1:${port}`], timeoutMs: 120_000 });
  await other.put('a', '1');
  for (let round = 0; round < 20; round += 1) {
    up.kill('SIGHUP');
    await other.put('a', '2');
  }
  up.kill('SIGTERM');
  assert.deepEqual(await ended, [0, null]);
});

test('a watch without a terminal outlives a hangup', { skip }, async () => {
  await client.put('w', 'before');
  await using watch = new QuorateProcess(
    ['watch', 'w', '--rev', '1', '-e', endpoints, '--timeout', '2m'],
    directory,
  );
  await watch.sees(/before/);
  watch.signal('SIGHUP');
  await client.put('w', 'after');
  await watch.sees(/after/);
});

test('under nohup, the command of a lock outlives the hangup of its job', {
  skip: skip || !existsSync('/usr/bin/script'),
}, async () => {
  const quorate = `"${process.execPath}" --conditions=quorate-source "${commandFile}" --timeout 2m -e ${endpoints}`;
  // `script` gives the shell a terminal, and `set -m` gives the job its own process group.
  const job = `set -m; nohup ${quorate} lock h -- sh -c 'kill -HUP 0; exit 7' >hangup.log 2>&1 & wait $!`;
  const shell = spawn('script', ['--quiet', '--return', '--command', job, '/dev/null'], {
    cwd: directory,
    env: { PATH: process.env['PATH'], SHELL: '/bin/bash' },
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  assert.deepEqual(await once(shell, 'exit'), [7, null]);
});

test('a lock ignores SIGUSR1, shares SIGTSTP, and stops its command at SIGQUIT', { skip }, async () => {
  const script = 'trap "exit 7" TERM; trap "echo continued" CONT; echo runs; while :; do sleep 0.1; done';
  const flags = ['-e', endpoints, '--timeout', '2m', '--ttl', '1h', '--grace', '1h'];
  await using lock = new QuorateProcess(['lock', 'q', ...flags, '--', 'sh', '-c', script], directory);
  await lock.sees(/runs/);
  lock.signal('SIGUSR1');
  while (!lock.stdout.includes('continued')) {
    for (const signal of ['SIGTSTP', 'SIGCONT'] as const) {
      lock.signal(signal);
      await sleep(200);
    }
  }
  lock.signal('SIGQUIT');
  const waking = setInterval(() => lock.signal('SIGCONT'), 200);
  assert.equal(await lock.exitCode().finally(() => clearInterval(waking)), 7);
  assert.doesNotMatch(lock.stderr, /debugger|inspector/i);
  assert.equal(await client.count({ prefix: 'q/' }), 0);
});

/** Runs a piped lock whose command sends SIGHUP to the whole job. Returns what the command says when it ends. */
async function hangUpLock(jobOf: (lock: string) => string): Promise<string> {
  const quorate = `"${process.execPath}" --conditions=quorate-source "${commandFile}" --timeout 2m -e ${endpoints}`;
  const cwd = await mkdtemp(join(directory, 'job-'));
  const script = `exec >said 2>&-; trap "" HUP; trap "echo stopped; exit" TERM; kill -HUP 0; sleep 2; echo finished`;
  const runner = spawn('bash', ['-c', `${jobOf(`${quorate} lock r --ttl 1h -- sh -c '${script}'`)}; true`], {
    cwd,
    env: { PATH: process.env['PATH'] },
    detached: true,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  await once(runner, 'exit');
  runner.stdout.destroy();
  while ((await client.count({ prefix: 'r/' })) > 0) await sleep(100);
  return readFile(join(cwd, 'said'), 'utf8');
}

test('a lock without a terminal outlives a hangup, its runner and the reader of its output', {
  skip,
}, async () => {
  for (const job of [(lock: string) => lock, (lock: string) => `nohup ${lock} | cat`]) {
    assert.equal(await hangUpLock(job), 'finished\n');
  }
});

test('a lock stops its command when its terminal is closed', {
  skip: skip || !existsSync('/usr/bin/script'),
}, async () => {
  const quorate = `"${process.execPath}" --conditions=quorate-source "${commandFile}" --timeout 2m -e ${endpoints}`;
  const script = 'trap "" HUP; trap "touch stopped; exit" TERM; touch begun; while :; do sleep 0.1; done';
  const job = `${quorate} lock t --ttl 1h -- sh -c '${script}' & until [ -e begun ]; do sleep 0.1; done`;
  const shell = spawn('script', ['--quiet', '--command', job, '/dev/null'], {
    cwd: directory,
    env: { PATH: process.env['PATH'], SHELL: '/bin/bash' },
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  await once(shell, 'exit');
  while ((await client.count({ prefix: 't/' })) > 0) await sleep(100);
  assert.ok(existsSync(join(directory, 'stopped')));
});
