import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { toMemberId } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { DataDirectory, replaceOwner } from './data-directory.ts';
import { NodeFileSystem } from './node-file-system.ts';
import { SnapshotDirectory } from './snapshot-directory.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import { MemoryFileSystem } from './testing/memory-file-system.ts';

test('of many damaged states, the first, the latest two and renamed ones keep their files', async (context) => {
  const path = await mkdtemp(join(tmpdir(), 'quorate-damaged-'));
  context.after(() => rm(path, { recursive: true }));
  const identity = { clusterId: 1n, memberId: toMemberId(1n), name: 'alpha' };
  const directory = await DataDirectory.open({
    fileSystem: new NodeFileSystem(),
    path,
    identity,
    random: seededRandom(1),
    segmentMaxBytes: 4096,
  });
  await mkdir(join(path, 'state.damaged-20260101'));
  await writeFile(join(path, 'state.damaged-20260101/store.sqlite'), '');
  for (let repair = 1; repair <= 12; repair += 1) {
    await mkdir(join(directory.stateDirectory, 'folder'), { recursive: true });
    await writeFile(join(directory.stateDirectory, 'store.sqlite'), '');
    await directory.setAsideState();
  }
  await directory.close();
  assert.deepEqual(
    (await readdir(path, { recursive: true })).filter((name) => name.endsWith('store.sqlite')).sort(),
    ['-11', '-12', '-20260101', ''].map((suffix) => join(`state.damaged${suffix}`, 'store.sqlite')),
  );
});

test('a start after a repair that ended with the rename finds an empty state directory', async (context) => {
  const path = await mkdtemp(join(tmpdir(), 'quorate-damaged-'));
  context.after(() => rm(path, { recursive: true }));
  const identity = { clusterId: 1n, memberId: toMemberId(1n), name: 'alpha' };
  const options = { fileSystem: new NodeFileSystem(), path, identity, random: seededRandom(1) };
  await (await DataDirectory.open(options)).close();
  await rename(join(path, 'state'), join(path, 'state.damaged'));
  const directory = await DataDirectory.open(options);
  await directory.close();
  assert.deepEqual(await readdir(directory.stateDirectory), []);
});

test('files and copies that an operator has made are never removed', async (context) => {
  const path = await mkdtemp(join(tmpdir(), 'quorate-damaged-'));
  context.after(() => rm(path, { recursive: true }));
  const number = '1'.padStart(16, '0');
  const own = {
    log: `${number}.wal`,
    snapshot: `${number}-${number}.snapshot`,
    state: 'store.sqlite',
    durability: `${number}.wal`,
  };
  for (const [part, file] of Object.entries(own)) {
    for (const suffix of ['', '.damaged', '.damaged-1', '.damaged-02', '.damaged-2', '.damaged-3']) {
      await mkdir(join(path, part + suffix));
      for (const name of [file, `${file}.gz`]) await writeFile(join(path, part + suffix, name), '');
    }
  }
  const successor = { clusterId: 1n, memberId: toMemberId(2n), name: 'successor' };
  const fileSystem = new NodeFileSystem();
  await replaceOwner({ fileSystem, path, random: seededRandom(1), successor, oldData: 'quarantine' });
  for (const [part, file] of Object.entries(own)) {
    const filesOf = async (copy: string) => (await readdir(join(path, `${part}.damaged-${copy}`))).sort();
    assert.deepEqual(await filesOf('2'), [`${file}.gz`]);
    for (const copy of ['1', '02']) assert.deepEqual(await filesOf(copy), [file, `${file}.gz`]);
  }
});

test('of many damaged snapshots, the first and the latest two stay', async () => {
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random: seededRandom(1) }));
  const directory = await SnapshotDirectory.open(fileSystem, '/snapshot');
  const paths: string[] = [];
  for (const index of [1, 2, 3, 3, 3, 3, 4]) {
    const stem = [index, 1].map((number) => String(number).padStart(16, '0')).join('-');
    await (await fileSystem.open(`/snapshot/${stem}.snapshot`, 'create')).close();
    paths.push(await directory.setAside({ index, term: 1 }));
  }
  const left = (await fileSystem.list('/snapshot')).map((name) => `/snapshot/${name}`);
  assert.deepEqual(left.sort(), [paths[0], ...paths.slice(-2)]);
});
