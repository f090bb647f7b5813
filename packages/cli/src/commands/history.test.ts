import assert from 'node:assert/strict';
import { mkdtemp, mkdtempDisposable, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { type EmbeddedMember, openMember, restoreMember } from '@quorate/embedded';
import { type CommandResult, runCommand } from '../testing/run-command.ts';

describe('history', () => {
  let directory = '';
  let member: EmbeddedMember;

  function run(line: string, user = 'root'): Promise<CommandResult> {
    const environment = { QUORATE_ENDPOINTS: member.clientUrls[0] ?? '' };
    return runCommand([...line.split(' '), `--user=${user}:secret`, '--timeout=5m'], { environment });
  }

  /** The lines below the headings. Rows lose their time. */
  async function lines(line: string, user?: string): Promise<string[]> {
    const { code, stdout, stderr } = await run(line, user);
    assert.deepEqual([code, stderr], [0, '']);
    const printed = stdout.trimEnd().split('\n').slice(1);
    return printed.map((each) =>
      each.replace(/^(\d+) +(?:before )?\d{4}-\S+ \S+ \S+(?: ±\S+)? +(\S+) */, '$1 $2 ').trimEnd(),
    );
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'quorate-history-'));
    member = await openMember({
      dataDir: directory,
      user: { name: 'root', password: 'secret' },
      listenClientUrls: ['http://127.0.0.1:0'],
      settings: { 'max-txn-ops': 2 },
    });
    const { client } = member;
    await client.put('k', 'one\n\x1b[2J');
    await client.put('k', Buffer.alloc(100, 0xff));
    await client.delete('k');
    await client.put('k', 'é'.repeat(1_024));
    await client.users.add('app', { password: 'secret' });
    await client.users.add('root', { password: 'secret' });
    for (const line of [
      'role add app',
      'role grant-permission app read k',
      'user grant-role app app',
      'auth enable',
    ])
      assert.equal((await run(line)).code, 0);
  });

  after(async () => {
    await member.close();
    await rm(directory, { recursive: true });
  });

  test('a user who may read only the key sees its versions, escaped and shortened', async () => {
    assert.deepEqual(await lines('history k', 'app'), [
      `5 1 ${'é'.repeat(60)}... (2.0 KiB)`,
      '4 deleted',
      `3 2 ${'\\xff'.repeat(15)}... (100 B)`,
      '2 1 one\\n\\x1b[2J',
    ]);
    assert.match((await run('history other', 'app')).stderr, /permission/);
  });

  test('JSON has whole values', async () => {
    const { versions, older } = JSON.parse((await run('history k --json --limit 2')).stdout);
    assert.deepEqual(Object.keys(versions[0]), ['revision', 'earliestMs', 'latestMs', 'entry']);
    assert.deepEqual(
      [versions[0].entry.valueText, versions[1].entry, older],
      ['é'.repeat(1_024), null, 'more'],
    );
  });

  test('a key without versions fails as in get', async () => {
    assert.deepEqual(await run('history none'), await run('get none'));
    const { code, stdout } = await run('history none --json');
    assert.deepEqual([code, JSON.parse(stdout).versions], [(await run('get none --json')).code, []]);
  });

  test('the client halves a batch whose answer is too large', async () => {
    for (const digit of '123456789') await member.client.put('large', digit.repeat(1_000));
    const user = { name: 'root', password: 'secret' };
    await using client = new QuorateClient({
      endpoints: member.clientUrls,
      user,
      responseMaxBytes: 1_500,
      timeoutMs: 300_000,
    });
    const digits = await Array.fromAsync(client.versions('large'), ({ entry }) => entry?.text()[0]);
    assert.equal(digits.join(''), '987654321');
  });

  test('the last line says what is known of older versions', async () => {
    const last = async (line: string): Promise<string> => (await lines(line)).at(-1) ?? '';
    assert.match(await last('history k --limit 3'), /^There are older versions/);
    assert.match(await last('history k --limit 4'), /^2 1 one/);
    await member.client.compact(2, { physical: true });
    assert.match(await last('history k'), /^2 1 one/);
    await member.client.compact(3, { physical: true });
    assert.equal(await last('history k'), 'Older versions were compacted: the history starts at revision 3.');
    await member.client.compact(5, { physical: true });
    assert.match(await last('history k'), /^If the key existed and was deleted before/);
  });
});

test('the columns of history stay aligned with the long revisions of a restored store', async (t) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-history-'));
  const [file, dataDir] = [join(folder.path, 'saved.snapshot'), join(folder.path, 'restored')];
  await using lost = await openMember({ dataDir: join(folder.path, 'lost') });
  await lost.client.put('k', 'old', { timeoutMs: 300_000 });
  await lost.saveBackup(file);
  t.mock.method(process, 'emitWarning', () => undefined);
  await restoreMember({ dataDir }, { file, bumpRevision: 1e14 });
  await using restored = await openMember({ dataDir, listenClientUrls: ['http://127.0.0.1:0'] });
  await restored.client.put('k', 'new', { timeoutMs: 300_000 });
  const { stdout } = await runCommand([
    'history',
    'k',
    `--endpoints=${restored.clientUrls[0]}`,
    '--timeout=5m',
  ]);
  const [heading, newer, older] = stdout.split('\n');
  assert.deepEqual([newer.indexOf('new'), older.indexOf('old')], Array(2).fill(heading.indexOf('VALUE')));
});
