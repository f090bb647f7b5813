import assert from 'node:assert/strict';
import { mkdir, mkdtemp, realpath, rename, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { configure } from '../member-configuration.ts';
import { digests } from './essential-options.ts';
import { OwnBackups } from './own-backups.ts';

const backupsOf = (options) => new OwnBackups(configure({ dataDir: 'data', ...options }));
const url = (backupUrl) => ({ backupUrl });
const folder = (path) => ({ settings: { 'backup-dir': path } });

function watch(options) {
  const own = backupsOf(options);
  const see = (seconds, host) =>
    own.see({ pid: 7, backups: host && backupsOf(host).targets }, false, seconds * 1000).join('\n');
  return { own, see };
}

test('a host with only the other kind of backup gives one warning, at once', () => {
  const [continuous, periodic] = [url('s3://bucket/a'), folder('/snapshots')];
  const { see } = watch({ ...continuous, ...periodic });
  assert.equal(see(0, { ...continuous, ...periodic }), '');
  assert.match(see(0, periodic), /^backupUrl has no effect, .* process 7, has only settings\['backup-dir'\]/);
  assert.match(see(0, continuous), /^settings\['backup-dir'\] has no effect, .* has only backupUrl/);
  assert.equal(see(1, periodic) + see(100, periodic), '');
});

test('another URL or folder counts after a minute without a break, and the state does not reveal it', () => {
  for (const [option, mine, theirs] of [
    ['backupUrl', url('s3://bucket/secret'), url('s3://bucket/other')],
    ["settings['backup-dir']", folder('/secret'), folder('/other')],
  ]) {
    const { own, see } = watch(mine);
    assert.equal(see(0, theirs) + see(59, theirs) + see(60, mine) + see(61, theirs) + see(120, theirs), '');
    assert.deepEqual(own.displaced, []);
    assert.match(see(121, theirs), /has no effect, .* process 7, has another value/);
    assert.deepEqual([see(122, theirs), own.displaced], ['', [option]]);
    assert.deepEqual([see(123, mine), own.displaced], ['', []]);
    assert.doesNotMatch(JSON.stringify(own.targets), /secret/);
  }
});

test('a host without a backup gives no warning here', () => {
  const { see } = watch(url('s3://bucket/a'));
  assert.equal(see(0, {}) + see(100, {}), '');
});

test('two spellings of a URL or folder are the same target', () => {
  const path = join(tmpdir(), 'a b');
  for (const [mine, theirs] of [
    [url('s3://bucket/a/b'), url('S3://bucket//a/b/')],
    [url(pathToFileURL(path)), url(`${pathToFileURL(tmpdir()).href}//c/../a b/`)],
    [folder(path), folder(`${relative('.', path)}/`)],
  ]) {
    const { see } = watch(mine);
    assert.equal(see(0, theirs) + see(100, theirs), '');
  }
});

const kinds = { backupUrl: (path) => url(pathToFileURL(path)), "settings['backup-dir']": folder };

async function temporary(context) {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-backups-'));
  context.after(async () => rm(directory, { recursive: true }));
  return (...names) => join(directory, ...names);
}

/** Lets `own` see the state of `host`, and resolves when it has refreshed the digests of its folder. */
async function refresh(context, own, host, seconds) {
  const [before] = Object.values(own.targets);
  own.see({ pid: 7, backups: host.targets }, own === host, seconds * 1000);
  while (Object.values(own.targets)[0] === before) await nextTurn(null, { signal: context.signal });
}

function displacedAt(seconds, guest, host) {
  guest.see({ pid: 7, backups: host.targets }, false, seconds * 1000);
  return guest.displaced;
}

for (const [option, optionsFor] of Object.entries(kinds)) {
  const backupsAt = (...paths) => paths.map((path) => backupsOf(optionsFor(path)));

  test(`${option}: a symbolic link leads to the same target before the folder exists`, async (context) => {
    const at = await temporary(context);
    await mkdir(at('volume'));
    for (const link of ['first', 'second']) await symlink(at('volume'), at(link), 'junction');
    const [host, guest] = backupsAt(at('first/backup'), at('second/backup'));
    await refresh(context, host, host, 0);
    await refresh(context, guest, host, 0);
    assert.deepEqual(displacedAt(100, guest, host), []);
    // That release has the digests of its path and of its real path.
    const paths = [at('second/backup'), join(await realpath(at('volume')), 'backup')];
    const older = { targets: { [option]: digests(...paths) } };
    assert.ok(host.targets[option].some((digest) => older.targets[option].includes(digest)));
    assert.deepEqual([displacedAt(200, host, older), displacedAt(300, host, older)], [[], []]);
  });

  // A renamed volume stands for a second mount: no link connects its paths.
  for (const name of ['.', 'missing/backup']) {
    test(`${option}: the folder ${name} of a volume is the same at another path, unlike other folders`, async (context) => {
      const at = await temporary(context);
      await mkdir(at('first/sibling'), { recursive: true });
      await mkdir(at('other'));
      const [host, guest] = backupsAt(at('first', name), at('second', name));
      const others = backupsAt(at('other', name), at('second/sibling'), at('second/missing/sibling'));
      await refresh(context, host, host, 0);
      await rename(at('first'), at('second'));
      for (const each of [guest, ...others]) await refresh(context, each, host, 0);
      assert.deepEqual(displacedAt(100, guest, host), []);
      for (const other of others) assert.deepEqual(displacedAt(100, other, host), [option]);
    });
  }

  test(`${option}: a folder is recognized after it was created, and no longer after it was replaced`, async (context) => {
    const at = await temporary(context);
    await mkdir(at('first'));
    const [host, guest] = backupsAt(at('first/backup'), at('second/backup'));
    await refresh(context, host, host, 0);
    await mkdir(at('first/backup'));
    await refresh(context, host, host, 20);
    await rename(at('first'), at('second'));
    await refresh(context, guest, host, 20);
    assert.deepEqual(displacedAt(21, guest, host), []);
    await rename(at('second/backup'), at('moved'));
    await mkdir(at('second/backup'));
    await refresh(context, guest, host, 100);
    assert.deepEqual([displacedAt(101, guest, host), displacedAt(161, guest, host)], [[], [option]]);
  });
}
