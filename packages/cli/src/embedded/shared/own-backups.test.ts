import assert from 'node:assert/strict';
import { mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { configure } from '../member-configuration.ts';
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

test('a host without a backup, or of a release that does not tell its backups, gives no warning here', () => {
  const { see } = watch(url('s3://bucket/a'));
  assert.equal(see(0, {}) + see(100, {}) + see(200, undefined) + see(300, undefined), '');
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

test('a symbolic link leads to the same target, also before the folder exists', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-backups-'));
  context.after(async () => rm(directory, { recursive: true }));
  const through = async (link) => {
    await symlink(directory, join(directory, link), 'junction');
    return backupsOf(url(pathToFileURL(join(directory, link, 'backup'))));
  };
  const [host, guest] = [await through('first'), await through('second')];
  const state = { pid: 7, backups: host.targets };
  host.see(state, true, 0);
  guest.see(state, false, 0);
  while (host.targets.backupUrl.length + guest.targets.backupUrl.length < 4)
    await nextTurn(null, { signal: context.signal });
  assert.deepEqual(guest.see(state, false, 100_000), []);
});
