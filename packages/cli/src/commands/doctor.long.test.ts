import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { openMember } from '@quorate/embedded';
import { runCommand } from '../testing/run-command.ts';

const directory = await mkdtemp(join(tmpdir(), 'quorate-doctor-'));
after(() => rm(directory, { recursive: true, force: true }));

function open(name: string, settings = {}) {
  return openMember({
    name,
    dataDir: join(directory, name),
    listenClientUrls: ['http://127.0.0.1:0'],
    settings,
  });
}

function run(endpoints: readonly string[], ...args: string[]) {
  return runCommand([...args, '--timeout=2m', '-e', endpoints.join()]);
}

test('status and doctor fail if the endpoints are two clusters', async () => {
  await using one = await open('one');
  await using other = await open('other');
  for (const command of ['status', 'doctor']) {
    const { code, stdout } = await run([...one.clientUrls, ...other.clientUrls], command);
    assert.match(stdout, /members belong to different clusters/);
    assert.equal(code, 1);
  }
});

test('doctor reports an audit log for as long as it cannot be written, and member add passes it on', async () => {
  const folder = join(directory, 'audit logs');
  await mkdir(folder);
  await using member = await open('audited', { 'audit-log': join(folder, 'log') });
  const isReported = async (): Promise<boolean> =>
    /^log +audited +warning +the audit log cannot be written/m.test(
      (await run(member.clientUrls, 'doctor')).stdout,
    );
  await rm(folder, { recursive: true, maxRetries: 10 });
  while (!(await isReported())) await pause(200);
  await mkdir(folder);
  while (await isReported()) await pause(200);
  const { stdout, stderr } = await run(
    member.clientUrls,
    'member',
    'add',
    'b',
    '--peer-url=http://127.0.0.1:2',
  );
  assert.ok(stdout.includes(` '--audit-log=${join(folder, 'log')}'`), stdout + stderr);
});

test('only administrators see the settings and the concerns in a report', async () => {
  await using member = await open('guarded', { 'backup-keep': 3 });
  for (const name of ['root', 'app']) {
    await runCommand(['user', 'add', name, '--timeout=2m', '-e', member.clientUrls.join()], {
      stdin: 'example\n',
    });
  }
  assert.equal((await run(member.clientUrls, 'auth', 'enable')).code, 0);
  const post = async (path: string, body: object, headers = {}): Promise<string> =>
    (
      await fetch(`${member.clientUrls[0]}/v3/${path}`, {
        method: 'POST',
        body: JSON.stringify(body),
        headers,
      })
    ).text();
  for (const name of ['root', 'app']) {
    const { token } = JSON.parse(await post('auth/authenticate', { name, password: 'example' }));
    const report = await post('quorate/reports/cluster', {}, { authorization: token });
    assert.match(report, /commit_index/);
    assert.equal(report.includes('client-crl-file'), name === 'root');
    assert.equal(report.includes('changes nothing without'), name === 'root');
  }
});

test('doctor reports a risky configuration, which the member mentions only at its start', async () => {
  await using member = await open('risky', { 'backup-keep': 3 });
  const { stdout } = await run(member.clientUrls, 'doctor');
  assert.match(stdout, /^log +risky +warning .*backup-keep.* changes nothing without/m);
});

test('doctor does not advise "member add" for a member that nobody can join', async () => {
  await using member = await open('lone');
  const { stdout } = await run(member.clientUrls, 'doctor');
  assert.match(stdout, /Grow from one member to three/);
  assert.doesNotMatch(stdout, /member add/);
});
