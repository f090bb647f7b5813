import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@quorate/bench';
import { QuorateClient } from '@quorate/client';
import { type EmbeddedMember, openMember } from '@quorate/embedded';
import { type CommandOptions, runCommand } from '../testing/run-command.ts';

describe('undo', () => {
  let directory = '';
  let member: EmbeddedMember;
  let client: QuorateClient;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'quorate-undo-test-'));
    member = await openMember({
      dataDir: join(directory, 'data'),
      engine: 'memory',
      listenClientUrls: ['http://127.0.0.1:0'],
      settings: { 'max-txn-ops': 4, 'max-request-bytes': 600_000 },
    });
    client = new QuorateClient({ endpoints: member.clientUrls, timeoutMs: 120_000 });
  });

  after(async () => {
    await client.close();
    await member.close();
    await rm(directory, { recursive: true });
  });

  function undo(prefix: string, to: number | string, flags = '', options: CommandOptions = {}) {
    const args = ['undo', '--prefix', prefix, '--to', String(to), ...flags.split(' ').filter(Boolean)];
    return runCommand(
      [...args, '--state-dir', join(directory, 'undo'), '--timeout', '2m', '-e', member.clientUrls.join()],
      options,
    );
  }

  /** Says yes after `meanwhile`. */
  const confirming = (meanwhile: () => Promise<unknown>): CommandOptions => ({
    ask: async () => meanwhile().then(() => 'yes'),
  });

  async function fill(prefix: string, keys: string, value = 'old'): Promise<number> {
    let revision = 0;
    for (const key of keys) ({ revision } = await client.put(prefix + key, value));
    return revision;
  }

  async function state(prefix: string): Promise<string> {
    const entries = await Array.fromAsync(client.range({ prefix }));
    return entries.map((entry) => `${entry.keyText().slice(prefix.length)}=${entry.text()}`).join(' ');
  }

  test('shows the difference, writes it in one revision, and can be undone', async () => {
    const to = await fill('a/', 'xyz');
    await client.delete('a/x');
    await client.put('a/y', 'new\u001b[2J');
    await client.put(Buffer.from('a/\xff\n', 'latin1'), 'é'.repeat(200));
    const { revision } = await client.put('a0', 'outside');
    const { code, stdout } = await undo('a/', to, '', { isTerminal: true, stdin: 'yes\n' });
    assert.equal(code, 0);
    assert.deepEqual(stdout.split('\n'), [
      `prefix "a/": from revision ${revision} back to revision ${to}, read from the cluster's history`,
      '+ a/x\t"old"',
      '~ a/y\t"new\\x1b[2J" -> "old"',
      `- a/\\xff\\n\t"${'é'.repeat(60)}..." (400 bytes)`,
      '1 to bring back (+), 1 to overwrite (~), 1 to delete (-)',
      `3 keys put back in one transaction, revision ${revision + 1}`,
      `to undo this undo, run it with --to ${revision}`,
      '',
    ]);
    assert.equal(await state('a'), '/x=old /y=old /z=old 0=outside');
    assert.match((await undo('a/', to)).stdout, /nothing to change/);
    const back = JSON.parse((await undo('a/', revision, '--yes --json')).stdout);
    assert.deepEqual([back.status, back.atomic, back.undoRevision], ['done', true, revision + 1]);
    assert.equal(await client.get('a/x'), null);
  });

  test('changes nothing without consent, or with a mistake in the command', async () => {
    const to = await fill('b/', 'x');
    await client.delete('b/x');
    for (const [code, message, result] of [
      [2, /not a terminal.*--yes/, await undo('b/', to, '', { stdin: 'yes\n' })],
      [1, /nothing was changed/, await undo('b/', to, '', { isTerminal: true, stdin: 'n\n' })],
      [0, /^$/, await undo('b/', to, '--dry-run --yes')],
      [2, /the prefix is empty.*--all/, await undo('', to, '--yes')],
      [2, /at least 1/, await undo('b/', 0, '--yes')],
      [1, /does not exist yet.*A bare number is a revision/, await undo('b/', 20261226, '--yes')],
      [
        1,
        /no member knows the revision of that time.*earliest time/,
        await undo('b/', '2001-01-01 10:00', '--yes'),
      ],
    ] as const) {
      assert.equal(result.code, code, result.stderr);
      assert.match(result.stderr, message);
    }
    assert.equal(await state('b/'), '');
  });

  for (const keys of ['yz', 'abcdefyz']) {
    test(`overwrites nothing that has changed since the preview, among ${keys.length + 1} keys`, async () => {
      const prefix = `c${keys.length}/`;
      const to = await fill(prefix, keys);
      await client.deleteRange({ prefix });
      await fill(prefix, 'z~', 'new');
      const interfere = async (): Promise<void> => {
        await fill(prefix, 'y~', 'theirs');
        await client.delete(`${prefix}z`);
      };
      const { code, stderr } = await undo(prefix, to, '', confirming(interfere));
      assert.equal(code, 1);
      assert.match(stderr, /y \(created\), .*z \(deleted\), .*~ \(changed\)\. Nothing was changed/);
      assert.equal(await state(prefix), 'y=theirs ~=theirs');
      const again = confirming(() => fill(prefix, 'y', 'again'));
      assert.match((await undo(prefix, to, '--skip-changed', again)).stdout, /left as they are: 1 key/);
      assert.match(await state(prefix), /^([a-f]=old )*y=again z=old$/);
    });
  }

  test('a key comes back with a live lease, and after its lease only on request', async () => {
    const [live, ended] = [
      await client.createLease({ ttlSeconds: 3_600 }),
      await client.createLease({ ttlSeconds: 3_600 }),
    ];
    await client.put('d/live', '1', { lease: live.id });
    const { revision } = await client.put('d/lock', '2', { lease: ended.id });
    await client.deleteRange({ prefix: 'd/' });
    const expire = confirming(() => client.revokeLease(ended.id));
    assert.match((await undo('d/', revision, '', expire)).stderr, /d\/lock \(its lease ended\)/);
    assert.match((await undo('d/', revision, '--yes')).stdout, /^! d\/lock.*Not restored/ms);
    assert.deepEqual([await state('d/'), (await client.get('d/live'))?.lease], ['live=1', live.id]);
    assert.match((await undo('d/', revision, '--yes --make-permanent')).stdout, /may be a lock.*1 key/);
    assert.equal((await client.get('d/lock'))?.lease, 0n);
    assert.match((await undo('d/', revision, '--make-permanent')).stdout, /nothing to change/);
  });

  for (const source of ['history', 'snapshot']) {
    test(`held and ephemeral keys are listed, and change only with --include-leased, from a ${source}`, async () => {
      const prefix = `${source}/`;
      const former = await client.createLease({ ttlSeconds: 300 });
      const holder = await client.createLease({ ttlSeconds: 300 });
      for (const key of ['leader', 'member']) await client.put(prefix + key, 'a', { lease: former.id });
      const to = await fill(prefix, 's');
      const file = join(directory, `${source}.snapshot`);
      await member.saveBackup(file);
      await client.deleteRange({ prefix });
      await client.put(`${prefix}leader`, 'b', { lease: holder.id });
      const run = (flags: string) =>
        undo(prefix, to, `--yes ${flags} ${source === 'snapshot' ? `--snapshot ${file}` : ''}`);

      const { code, stdout } = await run('');
      assert.match(
        stdout,
        /^= \w+\/leader\t"b".*^= \w+\/member.*^Left as they are.*--include-leased.*2 keys/ms,
      );
      assert.deepEqual([code, await state(prefix)], [0, 'leader=b s=old']);
      assert.match((await run('--make-permanent')).stdout, /2 keys\nnothing was changed\n$/);
      const { counts, shown } = JSON.parse((await run('--ttl 1m --json')).stdout);
      assert.deepEqual([counts.leased, shown[0].action, shown[0].keyText], [2, 'leased', `${prefix}leader`]);
      assert.equal(await state(prefix), 'leader=b s=old');
      assert.match((await run('--include-leased')).stdout, /Changed because of --include-leased.*2 keys/);
      assert.equal(await state(prefix), 'leader=a member=a s=old');
    });
  }

  test('a deleted or overwritten key with a TTL comes back with its lease', async () => {
    const leases = [];
    for (const key of 'abcde')
      leases.push((await client.put(`ttl/${key}`, key, { ttlSeconds: 3_600 })).lease);
    const { revision } = await client.put('ttl/f', 'f');
    await client.deleteRange({ prefix: 'ttl/' });
    await client.put('ttl/b', 'wrong', { ttlSeconds: 60 });
    assert.match(
      (await undo('ttl/', revision, '--yes')).stdout,
      /Restored with their original expiry: 5 keys/,
    );
    const entries = await Array.fromAsync(client.range({ prefix: 'ttl/' }));
    assert.deepEqual(
      [await state('ttl/'), entries.map(({ lease }) => lease)],
      ['a=a b=b c=c d=d e=e f=f', [...leases, 0n]],
    );
    assert.match((await undo('ttl/', revision)).stdout, /nothing to change/);
  });

  test('a key whose lease has ended comes back with a new TTL on request', async () => {
    const { id } = await client.createLease({ ttlSeconds: 3_600 });
    const { revision } = await client.put('ended/a', '1', { lease: id });
    await client.revokeLease(id);
    assert.match((await undo('ended/', revision, '--yes')).stdout, /nothing was brought back: add --ttl/);
    assert.match(
      (await undo('ended/', revision, '--yes --ttl 10m')).stdout,
      /Restored with a new TTL.*may be a lock.*1 key/,
    );
    assert.deepEqual([await state('ended/'), Number.isFinite(await client.ttl('ended/a'))], ['a=1', true]);
    assert.match((await undo('ended/', revision, '--ttl 10m')).stdout, /nothing to change/);
  });

  test('a time becomes the revision that was the latest then', async () => {
    const to = await fill('e/', 'x');
    const taken = async (time: string) => JSON.parse((await undo('e/', time, '--dry-run --json')).stdout);
    // The command subtracts the time that the member's answer takes, so at first it may take an earlier revision.
    let time = new Date().toISOString();
    for (let attempt = 0; (await taken(time)).toRevision !== to; attempt += 1) {
      assert(attempt < 1_000);
      time = new Date().toISOString();
    }
    await client.delete('e/x');
    const { toRevision, toTime } = await taken(time);
    assert(toRevision <= to && toTime <= time, `${toRevision} at ${toTime}`);
  });

  test('scheduled jobs go back only on request', async () => {
    const { revision } = await client.put('schedule/bills/requested', '{}');
    await client.delete('schedule/bills/requested');
    await client.put('schedule/bills/runs/2026-01-01T00:00:00.000Z', '{}');
    await client.put('schedule/monday/job', 'not of a job');
    assert.match((await undo('schedule/', revision, '--yes')).stdout, /--include-jobs.*2 keys/);
    assert.equal(await state('schedule/'), 'bills/runs/2026-01-01T00:00:00.000Z={}');
    assert.match((await undo('schedule/', revision, '--yes --include-jobs')).stdout, /may be repeated/);
    assert.equal(await state('schedule/'), 'bills/requested={}');
  });

  test('so do the jobs of a namespace', async () => {
    const shop = client.namespace('tenant/');
    const { revision } = await shop.put('schedule/bills/requested', '{}');
    await shop.delete('schedule/bills/requested');
    await shop.put('schedule/monday/job', '{"driver":"Ada"}');
    assert.match((await undo('tenant/', revision, '--yes')).stdout, /--include-jobs/);
    assert.equal(await state('tenant/'), '');
  });

  for (const end of ['completed', 'discarded']) {
    test(`the only copy of the old values is kept, in private, until the undo is ${end}`, async () => {
      const to = await fill(end, 'abcdef');
      await client.deleteRange({ prefix: end });
      const interfere = confirming(async () => client.compact(await fill(end, 'e', 'theirs')));
      const { planFile } = JSON.parse((await undo(end, to, '--json', interfere)).stdout);
      assert.equal((await stat(planFile)).mode & 0o777, 0o600);
      assert.match((await undo(`${end}a`, to)).stderr, /another prefix.*is unfinished/);
      assert.match((await undo(end, to, '--dry-run')).stdout, /resuming.*6 of 6 keys remain.*e \(created\)/s);
      assert.equal((await undo(end, to, end === 'completed' ? '--yes' : '--yes --discard')).code, 0);
      assert.equal(
        await state(end),
        end === 'completed' ? 'a=old b=old c=old d=old e=theirs f=old' : 'e=theirs',
      );
      assert.deepEqual(await readdir(join(directory, 'undo')), ['.gitignore']);
    });
  }

  test('a user without a home directory undoes what takes several transactions', async () => {
    const to = await fill('homeless/', 'abcdef');
    await client.deleteRange({ prefix: 'homeless/' });
    const line = `undo --prefix homeless/ --to ${to} --yes --timeout 2m -e ${member.clientUrls.join()}`;
    const environment = { HOME: import.meta.filename, TMPDIR: directory };
    const { stdout, stderr } = await runCommand(line.split(' '), { environment });
    assert.match(stdout, /6 keys put back in 2 transactions/);
    assert.match(stderr, /which a reboot may empty/);
  });

  test('a value comes back that leaves no room for a condition', async () => {
    const prefix = 'g'.repeat(500);
    const to = await fill(prefix, 'a', 'v'.repeat(599_400));
    await client.deleteRange({ prefix });
    assert.equal((await undo(prefix, to, '--yes')).stderr, '');
    assert.equal((await client.get(`${prefix}a`))?.value.length, 599_400);
  });

  test('a write between the check and the put of such a value is kept', async (context) => {
    const key = 'h'.repeat(501);
    const put = client.put.bind(client);
    for (const theirs of ['small', 't'.repeat(599_400)]) {
      const { revision } = await put(key, 'v'.repeat(599_400));
      await client.delete(key);
      const racing = async (...call: Parameters<typeof put>) => put(key, theirs).then(() => put(...call));
      context.mock.method(QuorateClient.prototype, 'put', racing, { times: 1 });
      assert.equal((await undo(key, revision, '--yes')).code, 1);
      assert((await client.get(key))?.text() === theirs);
    }
  });

  test("a snapshot does not bring back the ended lock and registration of a single member's own client", async () => {
    const lock = await member.client.lock('owned/lock', { ttlSeconds: 3_600 });
    const registration = await member.client.register('owned/service', 'here', { ttlSeconds: 3_600 });
    await registration.ready;
    const { revision } = await client.put('owned/ttl', 'kept', { ttlSeconds: 3_600 });
    const file = join(directory, 'owned.snapshot');
    await member.saveBackup(file);
    await Promise.all([lock.release(), registration.close()]);
    await client.compact((await client.put('owned/ttl', 'changed')).revision);
    await undo('owned/', revision, `--yes --snapshot ${file}`);
    assert.equal(await state('owned/'), 'ttl=kept');
  });

  test('what exceeds a transaction is written in parts, also if it is compacted after the preview', async () => {
    const value = 'v'.repeat(400_000);
    const to = await fill('f/', 'abcd', value);
    const { revision } = await client.deleteRange({ prefix: 'f/' });
    const compact = confirming(() => client.compact(revision));
    const { stdout } = await undo('f/', to, '--limit 1', compact);
    assert.match(stdout, /and 3 more.*Not atomic.*4 keys put back in 4 transactions/s);
    assert.equal(await state('f/'), ['a', 'b', 'c', 'd'].map((key) => `${key}=${value}`).join(' '));
    const tooOld = new RegExp(`is compacted.*the earliest revision is --to ${revision}\\b.*--backup-url`);
    assert.match((await undo('f/', to, '--yes')).stderr, tooOld);
  });
});

test('a member that has restarted does not know a time, so the others are asked', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-undo-test-'));
  const ports = await freePorts(6);
  const names = ['a', 'b', 'c'];
  const members = Object.fromEntries(names.map((name, at) => [name, `127.0.0.1:${ports[at]}`]));
  const urlOf = (at: number): string => `http://127.0.0.1:${ports[at + 3]}`;
  const open = (name: string, at: number) =>
    openMember({ dataDir: join(directory, name), name, members, listenClientUrls: [urlOf(at)] });
  const opened = await Promise.all(names.map(open));
  await using client = new QuorateClient({ endpoints: [urlOf(1), urlOf(2)], timeoutMs: 120_000 });
  context.after(async () => {
    await Promise.all(opened.map((member) => member.close()));
    await rm(directory, { recursive: true });
  });
  const { revision } = await client.put('key', 'old');
  const undo = (time: string, flag: string) =>
    runCommand(['undo', '--all', '--to', time, flag, '--json', '--timeout', '2m', '-e', urlOf(0)]);
  await opened[0]?.close();
  // This leaves room for the time that the answers of the members take.
  await sleep(500);
  const time = new Date().toISOString();
  await sleep(2);
  await client.put('key', 'new');
  opened[0] = await open('a', 0);
  await client.put('key', 'newer');
  let result = await undo(time, '--dry-run');
  for (let attempt = 0; !result.stdout.includes(`"toRevision":${revision},`); attempt += 1) {
    assert(attempt < 100, result.stdout + result.stderr);
    result = await undo(time, '--dry-run');
  }
  assert.equal(JSON.parse(result.stdout).counts.update, 1);
});

test('a user undoes only what the user may read and write', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-undo-test-'));
  const member = await openMember({
    dataDir: join(directory, 'data'),
    engine: 'memory',
    listenClientUrls: ['http://127.0.0.1:0'],
  });
  context.after(async () => {
    await member.close();
    await rm(directory, { recursive: true });
  });
  const run = (line: string) =>
    runCommand([...line.split(' '), '--timeout', '2m', '-e', member.clientUrls.join()]);
  const { client } = member;
  const { revision } = await client.putMany(['read/a', 'write/a', 'secret/a'].map((key) => [key, 'old']));
  await client.deleteRange({ prefix: '' });
  for (const name of ['root', 'ann']) {
    await client.roles.add(name);
    await client.users.add(name, { password: 'password' });
    await client.users.grantRole(name, name);
  }
  for (const line of ['read read/', 'readwrite write/']) {
    assert.equal((await run(`role grant-permission ann ${line} --prefix`)).stderr, '');
  }
  await client.authentication.enable();
  const undo = (prefix: string) => run(`undo --prefix ${prefix} --to ${revision} --yes --user ann:password`);
  assert.match((await undo('write/')).stdout, /1 key put back/);
  assert.match((await undo('read/')).stderr, /permission denied.*Nothing was changed/);
  const secret = await undo('secret/');
  assert.deepEqual([secret.code, secret.stdout], [1, '']);
  const file = join(directory, 'with-users.snapshot');
  await run(`snapshot save ${file} --user root:password`);
  const fromFile = (flags: string) => run(`undo --prefix secret/ --snapshot ${file} --yes ${flags}`);
  assert.match((await fromFile(`--to ${revision} --user ann:password`)).stderr, /permission denied/);
  assert.match((await fromFile('--to 99 --user root:password')).stderr, /has revisions 1 to 4, and not 99/);
  assert.match((await fromFile(`--to ${revision} --user root:password`)).stdout, /1 key put back/);

  // The user can tell that a key is held without any right to the other keys of its lease.
  await using root = new QuorateClient({
    endpoints: member.clientUrls,
    timeoutMs: 120_000,
    user: { name: 'root', password: 'password' },
  });
  const { id } = await root.createLease({ ttlSeconds: 3_600 });
  for (const key of ['secret/held', 'write/held']) await root.put(key, 'theirs', { lease: id });
  await root.delete('write/a');
  assert.match((await undo('write/')).stdout, /^= write\/held.*1 key put back/ms);
});

test('commands and the client of a member take what the cluster takes', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-undo-test-'));
  context.after(() => rm(directory, { recursive: true }));
  await using member = await openMember({
    dataDir: directory,
    engine: 'memory',
    listenClientUrls: ['http://127.0.0.1:0'],
    settings: { 'max-request-bytes': '10MiB' },
  });
  const run = (line: string, stdin = '') =>
    runCommand([...line.split(' '), '--timeout', '2m', '-e', member.clientUrls.join()], { stdin });
  const value = 'v'.repeat(3_000_000);
  assert.equal((await run('put a', value)).stderr, '');
  assert.match((await run('put a', value.repeat(4))).stderr, /too large/);
  await assert.rejects(member.client.put('a', value.repeat(4)), { code: 'request-too-large' });
  const { revision } = await member.client.put('b', value);
  await member.client.deleteRange({ prefix: '' });
  assert.match((await run(`undo --all --to ${revision} --yes`)).stdout, /2 keys put back in one transaction/);
  assert((await run('get a')).stdout.includes(value));
});
