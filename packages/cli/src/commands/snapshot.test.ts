import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { createLogger, type RunningServer, startServer } from '@quorate/server';
import { parseConfiguration } from '@quorate/server/configuration';
import { NodeFileSystem } from '@quorate/storage/node';
import { type CommandResult, runCommand } from '../testing/run-command.ts';

/** Runs commands against a member in this process. */
describe('backups', () => {
  let directory = '';
  let server: RunningServer;

  function run(...args: readonly string[]): Promise<CommandResult> {
    const environment = { QUORATE_ENDPOINTS: server.clientUrls[0] ?? '' };
    return runCommand(args, { directory, environment });
  }

  async function succeeds(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await run(...args);
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async function fails(code: number, message: RegExp, ...args: readonly string[]): Promise<void> {
    const result = await run(...args);
    assert.equal(result.code, code, result.stderr);
    assert.match(result.stderr, message);
    assert.equal(result.stderr.trimEnd().split('\n').length, 1, result.stderr);
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'quorate-snapshot-command-'));
    const flags = ['--data-dir', join(directory, 'member'), '--listen-client-urls', 'http://127.0.0.1:0'];
    const { configuration } = parseConfiguration({
      flags: [
        ...flags,
        // Every test shows that Quorate's own commands still get their format.
        '--client-snapshot-format=etcd',
        '--listen-peer-urls',
        'http://127.0.0.1:0',
        '--initial-advertise-peer-urls',
        'http://127.0.0.1:1',
      ],
      environment: {},
      readFile: () => Buffer.alloc(0),
    });
    const stream = { isTTY: false, write: () => true };
    const logger = createLogger({ ...configuration, logLevel: 'error' }, stream);
    server = await startServer(configuration, { logger, version: 'test' });
    for (const key of ['a', 'b', 'c']) await succeeds('put', key, `value of ${key}`);
    await succeeds('del', 'b');
  });

  after(async () => {
    await server.close();
    await rm(directory, { recursive: true });
  });

  /** A restore as one member takes its revision from the clock, which asks for 8,640,000,000 at the default time. */
  function setClock(t: TestContext, time = '2027-01-02'): void {
    t.mock.method(Date, 'now', () => Date.parse(time));
  }

  test('a snapshot is saved, checked and restored', async (t) => {
    setClock(t);
    assert.match(
      await succeeds('snapshot', 'save', 'a.snapshot'),
      /^saved \d+ B of 127\.0\.0\.1:\d+ to a\.snapshot\n$/,
    );
    const status: Record<string, unknown> = JSON.parse(
      await succeeds('snapshot', 'status', 'a.snapshot', '--json'),
    );
    assert.deepEqual([status['keys'], status['records'], status['revision']], [2, 4, 5]);
    assert.match(
      await succeeds('snapshot', 'status', 'a.snapshot'),
      /^HASH +REVISION .*\n[0-9a-f]{16} +5 +0 +2 +4 /,
    );
    const restored = await succeeds(
      'snapshot',
      'restore',
      'a.snapshot',
      '--data-dir',
      'restored',
      '--name',
      'n1',
    );
    assert.match(
      restored,
      /^restored 2 keys at revision 8640000000 to .*restored, for member n1 of cluster [0-9a-f]+\.\nThe revision rose by 8639999995, so that no fencing .* compacted the history\.\n$/,
    );
    await fails(1, /restored is not empty/, 'snapshot', 'restore', 'a.snapshot', '--data-dir', 'restored');
    const bumped = await succeeds(
      ...[
        'snapshot',
        'restore',
        'a.snapshot',
        '--data-dir',
        'bumped',
        '--bump-revision',
        '9000000000',
        '--json',
      ],
    );
    assert.equal(Reflect.get(JSON.parse(bumped) as object, 'compactedRevision'), 9_000_000_005);
    const moved = await succeeds(
      'snapshot',
      'restore',
      'a.snapshot',
      '--data-dir=moved',
      '--bump-revision=0',
      '--json',
    );
    assert.partialDeepStrictEqual(JSON.parse(moved), { revision: 5, compactedRevision: 0, bumpRevision: 0 });
    assert.ok((await readdir(join(directory, 'bumped'))).includes('identity.json'));
  });

  test('hosts that restore one file agree at any time, and are told the bump that the clock asks for', async (t) => {
    await succeeds('snapshot', 'save', 'h.snapshot');
    const members = '--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2';
    const restoreAt = async (time: string, name: string, ...flags: readonly string[]) => {
      setClock(t, time);
      const own = [`--name=${name}`, `--data-dir=host-${time}`, '--json'];
      return JSON.parse(await succeeds('snapshot', 'restore', 'h.snapshot', members, ...own, ...flags));
    };
    const [a, b] = [await restoreAt('2027-01-02', 'a'), await restoreAt('2060-01-01', 'b')];
    assert.deepEqual([a.revision, b.revision, b.clusterId], [1_000_000_005, 1_000_000_005, a.clusterId]);
    assert.match(
      a.warnings.join(),
      /beyond revision 1000000005, .* --bump-revision 8639999995, which the clock/,
    );
    assert.match(b.warnings.join(), /a larger value for --bump-revision/);
    assert.equal((await restoreAt('2027-01-03', 'a', '--bump-revision=8639999995')).revision, 8_640_000_000);
  });

  test('one member warns with a clock before 2027, and needs a bump with a clock past 2057', async (t) => {
    await succeeds('snapshot', 'save', 't.snapshot');
    const restore = ['snapshot', 'restore', 't.snapshot', '--json'];
    setClock(t, '2026-12-31');
    const { warnings } = JSON.parse(await succeeds(...restore, '--data-dir=early'));
    assert.match(warnings.join(), /beyond revision 1000000005, .* a larger value for --bump-revision/);
    setClock(t, '2058-01-01');
    await fails(2, /past the year 2057.* --bump-revision/, ...restore, '--data-dir=late');
    assert.ok(!(await readdir(directory)).includes('late'));
    assert.equal(JSON.parse(await succeeds(...restore, '--data-dir=late', '--bump-revision=9')).revision, 14);
  });

  test("a snapshot is saved in etcd's format, and converted both ways", async () => {
    assert.match(
      await succeeds('snapshot', 'save', 'c.db', '--format', 'etcd'),
      /to c\.db, in etcd's format\netcd's HashKV at revision 5 is \d+\./,
    );
    assert.match(
      await succeeds('snapshot', 'convert', 'c.db', 'c.snapshot'),
      /Quorate's format\n.*\n.* is \d+\./,
    );
    const converted = JSON.parse(await succeeds('snapshot', 'convert', 'c.snapshot', 'd.db', '--json'));
    // etcd 3.7 has this HashKV after the same writes.
    assert.deepEqual([converted.format, converted.hashKv, converted.keys], ['etcd', 407_427_591, 2]);
    const saved = await readFile(join(directory, 'c.db'));
    assert.deepEqual(await readFile(join(directory, 'd.db')), saved);

    const response = await fetch(`${server.clientUrls[0]}/v3/maintenance/snapshot`, {
      method: 'POST',
      body: '{}',
    });
    const lines = (await response.text()).trim().split('\n');
    assert.deepEqual(
      Buffer.concat(lines.map((line) => Buffer.from(JSON.parse(line).result.blob, 'base64'))),
      saved,
    );

    await fails(2, /c\.db is the file to convert/, 'snapshot', 'convert', 'c.db', './c.db');
    await fails(2, /c\.db has the format etcd already/, 'snapshot', 'convert', 'c.db', 'x', '--format=etcd');
    await fails(2, /only for files in etcd's format/, 'snapshot', 'save', 'x', '--disable-auth');
  });

  test('an interrupted command leaves no data, and can run again', async () => {
    await succeeds('snapshot', 'save', 'i.snapshot');
    await succeeds('snapshot', 'convert', 'i.snapshot', 'i.db');
    for (const args of [
      ['convert', 'i.db', 'stopped-1'],
      ['convert', 'i.snapshot', 'stopped-2'],
      ['restore', 'i.snapshot', '--data-dir=again'],
    ]) {
      const { stderr } = await runCommand(['snapshot', ...args], { directory, signal: AbortSignal.abort() });
      assert.match(stderr, /interrupted; nothing was written/);
    }
    assert.doesNotMatch((await readdir(directory)).join(), /stopped/);
    await succeeds('snapshot', 'restore', 'i.db', '--data-dir=again', '--bump-revision=0');
  });

  test("a restore of etcd's data demands a bump, explains both values, and writes nothing", async () => {
    await succeeds('snapshot', 'save', 'b.db', '--format=etcd');
    const explained = /--bump-revision 0, which keeps .* --bump-revision 1000000000, which compacts/;
    await fails(2, explained, 'snapshot', 'restore', 'b.db', '--data-dir=unchosen');
    assert.ok(!(await readdir(directory)).includes('unchosen'));
  });

  test("etcd's data with a bump rises to the clock's revision too", async (t) => {
    await succeeds('snapshot', 'save', 'e.db', '--format=etcd');
    setClock(t);
    const restore = ['snapshot', 'restore', 'e.db', '--data-dir=chosen', '--bump-revision=1000000000'];
    assert.equal(JSON.parse(await succeeds(...restore, '--json')).revision, 8_640_000_000);
  });

  test('a restore compares https:// URLs only with listen URLs that were given', async (t) => {
    setClock(t);
    await succeeds('snapshot', 'save', 's.snapshot');
    const restore = ['snapshot', 'restore', 's.snapshot', '--json', '--name=n1'];
    const urls = [
      '--initial-cluster=n1=https://127.0.0.1:23180',
      '--advertise-client-urls=https://127.0.0.1:23179',
    ];
    const omitted = await succeeds(...restore, ...urls, '--data-dir=omitted');
    assert.deepEqual(JSON.parse(omitted).warnings, []);
    const given = await succeeds(
      ...restore,
      ...urls,
      '--data-dir=given',
      '--listen-peer-urls=http://127.0.0.1:23180',
    );
    assert.match(given, /but the member listens at http:\/\/127\.0\.0\.1:23180/);
  });

  test('a restore that the disk refuses does not advise a member', async (t) => {
    await succeeds('snapshot', 'save', 'f.snapshot');
    for (const [code, message] of [
      ['ENOSPC', /no space left on the disk for full\. Nothing was written/],
      ['EIO', /the disk failed at .*full \(EIO\)\. Check the disk/],
      [
        'ERR_ACCESS_DENIED',
        /: the permission model of Node\.js forbids a call at .*full .*\. Allow the call/,
      ],
      ['EMFILE', /: too many files and connections are open at .*full \(EMFILE\)\. Raise the limit/],
    ] as const) {
      t.mock.method(NodeFileSystem.prototype, 'makeDirectory', async () => {
        throw Object.assign(new Error(code), { code });
      });
      await fails(1, message, 'snapshot', 'restore', 'f.snapshot', '--data-dir=full');
      t.mock.restoreAll();
    }
  });

  test('a damaged, incomplete or missing snapshot file is reported', async () => {
    await succeeds('snapshot', 'save', 'b.snapshot');
    const bytes = await readFile(join(directory, 'b.snapshot'));
    await writeFile(join(directory, 'cut.snapshot'), bytes.subarray(0, 300));
    await writeFile(join(directory, 'letter'), 'a letter');
    await fails(1, /damaged snapshot: .*cut\.snapshot at offset \d+/, 'snapshot', 'status', 'cut.snapshot');
    await fails(1, /cut\.snapshot/, 'snapshot', 'restore', 'cut.snapshot', '--data-dir', 'never');
    await fails(1, /letter is not a whole snapshot of Quorate/, 'snapshot', 'restore', 'letter');
    await fails(1, /there is no file absent$/m, 'snapshot', 'status', 'absent');
    await fails(1, /there is no file absent$/m, 'snapshot', 'restore', 'absent', '--data-dir', 'never');
    await fails(1, /: there is no directory absent\. Create it first/, 'snapshot', 'save', 'absent/x');
    await fails(1, /: letter is not a directory/, 'snapshot', 'save', 'letter/x');
    await fails(2, /: member\/x is inside the data directory .* Give a path/, 'snapshot', 'save', 'member/x');
    for (const command of ['save', 'status', 'restore']) {
      await fails(2, /: member is a directory\. Name a file in it/, 'snapshot', command, 'member');
    }
    await fails(
      2,
      /--bump-revision must be a whole number/,
      'snapshot',
      'restore',
      'x',
      '--bump-revision',
      '-1',
    );
    await fails(4, /connection refused/, 'snapshot', 'save', 'x', '--endpoints', '127.0.0.1:1');
    assert.equal((await readdir(directory)).includes('never'), false);
  });

  test('the doctor warns of nothing but the missing redundancy of a single member', async () => {
    const { code, stdout } = await run('doctor', '--json');
    const { findings } = JSON.parse(stdout) as { findings: { check: string; severity: string }[] };
    const wrong = findings.filter(({ severity }) => severity !== 'ok').map(({ check }) => check);
    // The speed and the free space of this machine's disk must not decide the test.
    assert.deepEqual(
      wrong.filter((check) => !['flush', 'disk', 'slow requests'].includes(check)),
      ['quorum'],
    );
    assert.ok(code === 0 || wrong.length > 1);
    assert.match((await run('doctor')).stdout, /quorum +warning +1 of 1 voter answers, 1 is needed/);
  });

  test('alarms are listed and cleared', async () => {
    assert.equal(await succeeds('alarm', 'list'), 'no alarms\n');
    assert.equal(await succeeds('alarm', 'list', '--json'), '{"alarms":[]}\n');
    assert.equal(await succeeds('alarm', 'disarm'), '0 alarms cleared\n');
  });
});
