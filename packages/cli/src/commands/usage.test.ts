import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { type EmbeddedMember, openMember } from '@quorate/embedded';
import { runCommand } from '../testing/run-command.ts';

describe('usage', () => {
  let directory = '';
  let member: EmbeddedMember;

  async function run(line: string, user = 'root'): Promise<string> {
    const environment = { QUORATE_ENDPOINTS: member.clientUrls[0] ?? '' };
    const words = [...line.split(' '), `--user=${user}:secret`, '--timeout=5m'];
    const { code, stdout, stderr } = await runCommand(words, { environment });
    return code === 0 ? stdout : `${code} ${stderr}`;
  }

  /** The name, the keys and the live bytes of each row and of the total. */
  async function rows(line: string, user?: string): Promise<string[]> {
    const usage = JSON.parse(await run(`${line} --json`, user));
    return [...usage.rows, usage.total].map(
      ({ prefix = '', keys, liveBytes }) => `${prefix} ${keys} ${liveBytes}`,
    );
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'quorate-usage-'));
    member = await openMember({
      dataDir: directory,
      user: { name: 'root', password: 'secret' },
      listenClientUrls: ['http://127.0.0.1:0'],
      settings: { 'quota-backend-bytes': 4_000_000 },
    });
    const keys = [
      'app/own/1',
      'app/hidden/1',
      'hidden/1',
      'raw/\xff/a\0b',
      'raw/\x1b[2J',
      `long/${'k'.repeat(999)}`,
    ];
    for (const key of keys) await member.client.put(Buffer.from(key, 'latin1'), 'v');
    await member.client.users.add('app', { password: 'secret' });
    await run('role add app');
    await run('role grant-permission app readwrite app/own/ --prefix');
    await run('role grant-permission app write hidden/ --prefix');
    await run('user grant-role app app');
    await member.client.users.add('root', { password: 'secret' });
    assert.doesNotMatch(await run('auth enable'), /^\d /);
  });

  after(async () => {
    await member.close();
    await rm(directory, { recursive: true });
  });

  test('prefixes are escaped, and --escaped takes them back', async () => {
    assert.match(await run('usage raw/'), /^raw\/\\xff\/ +1 +10 B.*\nraw\/\\x1b\[2J +1 +9 B/m);
    assert.deepEqual(await rows('usage --escaped raw/\\xff/ --separator \\x00'), [
      'raw/\\xff/a\\x00 1 10',
      ' 1 10',
    ]);
  });

  test('a long name is cut in the table, and whole in JSON', async () => {
    assert.match(await run('usage long/'), /^long\/k{95}\.\.\. +1 /m);
    assert.equal((await rows('usage long/'))[0], `long/${'k'.repeat(999)} 1 1005`);
  });

  test('a user learns nothing of keys that it may not read', async () => {
    assert.deepEqual(await rows('usage', 'app'), ['app/ 1 10', ' 1 10']);
    assert.deepEqual(await rows('usage app/', 'app'), ['app/own/ 1 10', ' 1 10']);
    assert.match(await run('usage', 'app'), /Only the keys that you may read are counted/);
    assert.match(await run('usage hidden/', 'app'), /^\d quorate: .*permission/);
  });

  test('NOSPACE names only prefixes that the user may read, and says so', async () => {
    await assert.rejects(
      async () => {
        for (let count = 0; ; count += 1) await member.client.put(`hidden/${count}`, Buffer.alloc(500_000));
      },
      { code: 'database-full' },
    );
    // A refusal raises the alarm only if the store is nearly full.
    while ((await member.client.alarms()).length === 0)
      await Promise.allSettled([member.client.put(`hidden/${Math.random()}`, Buffer.alloc(50_000))]);
    assert.match(
      await run('alarm list'),
      /^The largest prefixes: hidden\/ \(.* MiB\), long\/ \(1005 B\), app\//m,
    );
    assert.match(
      await run('alarm list', 'app'),
      /^The largest prefixes: app\/ \(10 B\)\. Only the keys that you may/m,
    );
    assert.match(await run('put app/own/2 v', 'app'), /database space exceeded\. Delete keys/);
  });
});
