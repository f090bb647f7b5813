import assert from 'node:assert/strict';
import { posix, win32 } from 'node:path';
import { test } from 'node:test';
import { toMemberId } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { DataDirectory, type NewDirectory } from './data-directory.ts';
import { createDirectories, writeMark } from './directory-operations.ts';
import { StorageError } from './storage-error.ts';
import { commands, entriesWrite, hardState } from './testing/log-fixture.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import { MemoryFileSystem } from './testing/memory-file-system.ts';
import { abandonRestore, hasUnfinishedRestore, plainPath } from './unfinished-restore.ts';
import { WriteAheadLog } from './write-ahead-log.ts';

const path = '/data';
const identity = { clusterId: 0xc1n, memberId: toMemberId(0xa1n), name: 'alpha' };
const random = seededRandom(3);
const stem = 'snapshot/0000000000000001-0000000000000001';
const segment = 'log/0000000000000001.wal';

async function restore(disk: MemoryDisk): Promise<void> {
  const fileSystem = new MemoryFileSystem(disk);
  await DataDirectory.create({ fileSystem, path, identity }, async ({ logDirectory }: NewDirectory) => {
    await writeMark(fileSystem, `${path}/${stem}.snapshot`);
    const log = await WriteAheadLog.open({
      fileSystem,
      directory: logDirectory,
      random,
      segmentMaxBytes: 4096,
    });
    await log.append([entriesWrite(commands(1, 1, 1), hardState(1))]);
    await log.close();
  });
}

async function diskWith(...files: readonly string[]): Promise<MemoryDisk> {
  const disk = new MemoryDisk({ random: seededRandom(1) });
  const fileSystem = new MemoryFileSystem(disk);
  for (const part of ['log', 'snapshot', 'state']) await createDirectories(fileSystem, `${path}/${part}`);
  for (const file of files) await writeMark(fileSystem, `${path}/${file}`);
  return disk;
}

async function isUnfinished(disk: MemoryDisk): Promise<boolean> {
  return hasUnfinishedRestore(new MemoryFileSystem(disk), path);
}

async function assertRestored(disk: MemoryDisk): Promise<void> {
  const fileSystem = new MemoryFileSystem(disk);
  const directory = await DataDirectory.open({ fileSystem, path, identity, random });
  const log = await WriteAheadLog.open({ fileSystem, directory: directory.logDirectory, random });
  assert.deepEqual([directory.isNew, log.lastIndex], [false, 1]);
  assert.notEqual(disk.find(`${path}/${stem}.snapshot`), null);
  assert.equal(disk.find(`${path}/restoring`), null);
}

for (const kind of ['process-death', 'power-loss'] as const) {
  test(`after a ${kind} at any step of a restore, the directory is missing, unfinished or complete, and the restore can be repeated`, async () => {
    const states = new Set<string>();
    const whole = new MemoryDisk({ random: seededRandom(0) });
    await restore(whole);
    for (let step = 1; step <= whole.operations; step += 1) {
      const disk = new MemoryDisk({ random: seededRandom(step) });
      const stateAfterCrashAt = async (failing: number) => {
        disk.fault = ({ number }) => (number === failing ? { kind } : null);
        await restore(disk).catch((error: unknown) => assert(error instanceof StorageError, String(error)));
        disk.fault = null;
        if (disk.find(path) === null) return 'missing';
        return (await isUnfinished(disk)) ? 'unfinished' : 'complete';
      };
      let state = await stateAfterCrashAt(step);
      states.add(state);
      if (state !== 'complete')
        state = await stateAfterCrashAt(disk.operations + 1 + disk.random.integer(80));
      if (state !== 'complete') await restore(disk);
      await assertRestored(disk);
      assert.deepEqual(await new MemoryFileSystem(disk).list('/'), ['data']);
    }
    assert.deepEqual([...states].sort(), ['complete', 'missing', 'unfinished']);
  });
}

test('a restore creates a missing directory whose path ends with a dot', async () => {
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random }));
  await DataDirectory.create({ fileSystem, path: `${path}/./`, identity }, async () => undefined);
  assert.deepEqual(await fileSystem.list('/'), ['data']);
  assert((await fileSystem.list(path)).includes('identity.json'));
});

for (const end of ['/././', '//.//./', '/x/..', '/x/y/../.././', '/../data/', '/x/../../data/.']) {
  test(`a restore creates a missing directory whose path ends with ${end}`, async () => {
    const fileSystem = new MemoryFileSystem(new MemoryDisk({ random }));
    await DataDirectory.create({ fileSystem, path: `${path}${end}`, identity }, async () => undefined);
    assert.deepEqual(await fileSystem.list('/'), ['data']);
    assert((await fileSystem.list(path)).includes('identity.json'));
  });
}

test('a plain path ends with a name or is a root, and keeps what a link could change', async () => {
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random }));
  await createDirectories(fileSystem, '/link');
  const posixPaths = {
    '/./': '/',
    './': '.',
    './a/.': './a',
    '/./a./': '/a.',
    'a\\': 'a\\',
    '/link/../a/': '/link/../a',
  };
  for (const [given, plain] of Object.entries(posixPaths))
    assert.equal(await plainPath(fileSystem, given, posix), plain);
  for (const end of ['\\', '\\\\', '\\.', '\\.\\', '/.\\./', '\\x\\..\\']) {
    for (const plain of ['C:\\data', 'C:data', 'data', '\\\\server\\share\\data'])
      assert.equal(await plainPath(fileSystem, `${plain}${end}`, win32), plain);
  }
  for (const root of ['C:\\', 'C:/', 'C:', '\\\\server\\share\\'])
    assert.equal(await plainPath(fileSystem, root, win32), root);
});

test('a restore that fails leaves an empty directory empty, and an unfinished restore unfinished', async () => {
  for (const files of [[], ['restoring'], [`${stem}.tmp`]]) {
    const disk = await diskWith(...files);
    const options = { fileSystem: new MemoryFileSystem(disk), path, identity };
    const fill = async () => Promise.reject(new Error('the source is damaged'));
    await assert.rejects(DataDirectory.create(options, fill), /the source is damaged/);
    assert.equal(await isUnfinished(disk), files.length > 0);
  }
});

test('an unfinished restore of a release without the mark is recognized, and can be repeated or abandoned', async () => {
  for (const file of [`${stem}.tmp`, `${stem}.snapshot`]) {
    const [repeated, abandoned] = [await diskWith(file), await diskWith(file)];
    assert.equal(await isUnfinished(repeated), true);
    await restore(repeated);
    await assertRestored(repeated);
    await abandonRestore(new MemoryFileSystem(abandoned), path);
    assert.equal(await isUnfinished(abandoned), false);
  }
});

test('what a member has left is no unfinished restore, and a restore does not delete it', async () => {
  assert.equal(await isUnfinished(await diskWith()), false);
  for (const files of [
    ['log/spare.tmp'],
    [segment, 'identity.json.tmp'],
    ['identity.json', segment, `${stem}.tmp`],
    ['identity.json', segment, 'restoring'],
    [segment, `${stem}.snapshot`],
    ['state/store.sqlite', `${stem}.snapshot`],
    ['snapshot/0000000000000009-0000000000000002.tmp'],
    ['discarded'],
  ]) {
    const disk = await diskWith(...files);
    assert.equal(await isUnfinished(disk), false, files.join());
    await assert.rejects(restore(disk), { code: 'not-empty' });
    for (const file of files) assert.notEqual(disk.find(`${path}/${file}`), null, file);
  }
});
