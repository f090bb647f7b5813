import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, beforeEach, test } from 'node:test';
import { openMember } from 'quorate';
import { type CommandResult, runCommand } from '../testing/run-command.ts';

const directory = await mkdtemp(join(tmpdir(), 'quorate-unset-'));
const member = await openMember({
  dataDir: join(directory, 'data'),
  listenClientUrls: ['http://127.0.0.1:0'],
});
const { client } = member;
after(async () => {
  await member.close();
  await rm(directory, { recursive: true });
});
await member.ready;
const environment = { QUORATE_ENDPOINTS: member.clientUrls.join() };

beforeEach(async () => {
  for (const key of ['a', 'z']) await client.put(key, 'precious');
});

async function quorate(args: readonly string[], stdin = ''): Promise<CommandResult> {
  return runCommand(['--timeout', '2m', ...args], { environment, directory, stdin });
}

async function values(): Promise<readonly (string | undefined)[]> {
  return (await client.getMany(['a', 'z'])).map((entry) => entry?.text());
}

async function assertRefused(args: readonly string[], message: RegExp, stdin = ''): Promise<void> {
  const { code, stderr } = await quorate(args, stdin);
  assert.equal(code, 2, `${JSON.stringify(args)} ${stdin}: ${stderr}`);
  assert.match(stderr, message);
  assert.deepEqual(await values(), ['precious', 'precious']);
}

test('put refuses empty standard input', async () => {
  for (const source of [[], ['-'], ['--file', '-']])
    await assertRefused(
      ['put', 'a', ...source],
      /standard input is empty\. To store an empty value, give ""/,
    );
});

test('put refuses an empty pipe as its file', { skip: process.platform === 'win32' }, async () => {
  const pipe = join(directory, 'pipe');
  execFileSync('mkfifo', [pipe]);
  await Promise.all([assertRefused(['put', 'a', '--file', 'pipe'], /pipe is empty/), writeFile(pipe, '')]);
});

test('put stores an empty argument and an empty file', async () => {
  await writeFile(join(directory, 'empty'), '');
  assert.equal((await quorate(['put', 'a', ''])).code, 0);
  assert.equal((await quorate(['put', 'z', '--file', 'empty'])).code, 0);
  assert.deepEqual(await values(), ['', '']);
});

test('a put without a value in a script for the shell does not store the rest of the script', async () => {
  await assertRefused(['shell'], /line 1: no value given\. Give it as an argument/, 'put a\nput z other\n');
});

const emptyBounds = [[''], ['', 'm'], ['a', ''], ['', ''], ['', '--prefix'], ['', '--from-key']];

test('del refuses an empty bound, and takes the first possible key instead', async () => {
  for (const keys of emptyBounds) await assertRefused(['del', ...keys], /is empty/);
  await assertRefused(['del', '', 'm'], /first possible key is '\\x00', with --escaped/);
  assert.equal((await quorate(['del', '--escaped', '\\x00', 'm'])).stdout, '1 key deleted\n');
  assert.equal((await quorate(['del', '--all'])).stdout, '1 key deleted\n');
});

test('a read may begin at an empty key', async () => {
  assert.equal((await quorate(['get', '', 'm'])).stdout, 'a\tprecious\n');
  assert.equal((await quorate(['txn'], 'get --prefix ""')).code, 0);
});

test('a deletion in a transaction refuses an empty bound, and takes the first possible key instead', async () => {
  for (const keys of ['""', '"" m', 'a ""', '--prefix ""', '--from-key ""'])
    await assertRefused(['txn'], /line 2: the .* is empty/, `put z other\ndel ${keys}`);
  const deletion = (range: object): string => `{ "then": [{ "delete": ${JSON.stringify(range)} }] }`;
  for (const range of [{ prefix: '' }, { from: '' }, { from: '', to: 'm' }, { prefix: { base64: '' } }]) {
    for (const plan of [deletion(range), `{ "then": [{ "txn": ${deletion(range)} }] }`])
      await assertRefused(['txn'], /is empty.*first possible key is "\\u0000"/, plan);
  }
  assert.equal((await quorate(['txn'], 'del \\x00 m')).stdout, 'del: 1 key deleted\n');
  assert.equal((await quorate(['txn'], deletion({ from: '\0' }))).stdout, 'del: 1 key deleted\n');
});

test('a permission with an empty bound is not granted, but an existing one can be revoked', async () => {
  await client.roles.add('app');
  for (const keys of emptyBounds)
    await assertRefused(['role', 'grant-permission', 'app', 'readwrite', ...keys], /is empty/);
  assert.deepEqual(await client.roles.permissions('app'), []);
  await client.roles.grantPermission('app', 'read', { from: '\0', to: 'm' });
  assert.equal((await quorate(['role', 'revoke-permission', 'app', '', 'm'])).code, 0);
});

test('undo refuses an empty prefix, and an empty path of a snapshot', async () => {
  await assertRefused(['undo', '--to', '1', '--yes', '--prefix', ''], /the prefix is empty/);
  await assertRefused(['undo', '--to', '1', '--yes', '--all', '--snapshot', ''], /--snapshot is empty/);
});

test('an empty --dir does not put the key of a CA into the current directory', async () => {
  const current = join(directory, 'current');
  await mkdir(current);
  const { code } = await runCommand(['certs', 'create', '--client', 'app', '--dir', ''], {
    directory: current,
  });
  assert.deepEqual([code, await readdir(current)], [2, []]);
});
