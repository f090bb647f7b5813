import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test, type TestContext } from 'node:test';
import { DataDirectory } from './data-directory.ts';
import { NodeFileSystem } from './node-file-system.ts';
import { StoreOwner } from './store-owner.ts';

const service = 4321;

function folderOf(context: TestContext, uid: number): string {
  const path = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'quorate-')));
  context.after(() => fs.rmSync(path, { recursive: true }));
  fs.chownSync(path, uid, uid + 1);
  return path;
}

function uidOf(...parts: string[]): number {
  return fs.lstatSync(join(...parts)).uid;
}

async function create(dataDir: string, name: string): Promise<number> {
  const file = await new NodeFileSystem(StoreOwner.of(dataDir)).open(join(dataDir, name), 'create');
  await file.close();
  return uidOf(dataDir, name);
}

describe('a process of root', { skip: process.geteuid?.() !== 0 && 'it needs root' }, () => {
  test('gives a file to the owner of identity.json, or else of the directory', async (context) => {
    const path = folderOf(context, service);
    assert.equal(await create(path, 'identity.json'), service);
    const { gid, mode, nlink } = fs.statSync(join(path, 'identity.json'));
    assert.deepEqual([gid, mode & 0o777, nlink], [service + 1, 0o600, 1]);
    fs.chownSync(path, 0, 0);
    assert.equal(await create(path, 'second'), service);
    fs.chownSync(path, service, service);
    fs.chownSync(join(path, 'identity.json'), 0, 0);
    assert.equal(await create(path, 'third'), 0);
    assert.deepEqual(fs.readdirSync(path).sort(), ['identity.json', 'second', 'third']);
  });

  test('gives a missing directory to the owner of the folder above it', async (context) => {
    const path = folderOf(context, service);
    const dataDir = join(path, 'stores', 'one');
    const fileSystem = new NodeFileSystem(StoreOwner.of(dataDir));
    const identity = { clusterId: 1n, memberId: 2n, name: 'one' };
    await DataDirectory.create({ fileSystem, path: dataDir, identity }, async () => undefined);
    const names = fs.readdirSync(path, { recursive: true, encoding: 'utf8' });
    assert.deepEqual(new Set(names.map((name) => uidOf(path, name))), new Set([service]));
  });

  test('keeps what existed, and what a link points to', async (context) => {
    const [path, other] = [folderOf(context, service), folderOf(context, 0)];
    const secret = join(other, 'secret');
    fs.writeFileSync(secret, '');
    fs.linkSync(secret, join(path, 'hard'));
    fs.symlinkSync(secret, join(path, 'soft'));
    fs.symlinkSync(join(other, 'missing'), join(path, 'dangling'));
    fs.symlinkSync(other, join(path, 'linked'));
    fs.mkdirSync(join(path, 'folder'));
    const owner = StoreOwner.of(path);
    for (const name of fs.readdirSync(path)) {
      assert.equal(owner?.createFileSync(join(path, name), 0o600), false);
      assert.equal(owner.createDirectorySync(join(path, name), 0o700), false);
      owner.giveSocket(join(path, name));
      assert.equal(uidOf(path, name), 0);
    }
    await assert.rejects(create(path, 'soft'), { code: 'EEXIST' });
    assert.deepEqual([fs.readdirSync(other), uidOf(other), uidOf(secret)], [['secret'], 0, 0]);
  });

  test('gives away a file behind a linked folder only if the owner may write there', async (context) => {
    const path = folderOf(context, service);
    fs.symlinkSync(folderOf(context, 0), join(path, 'foreign'));
    fs.symlinkSync(folderOf(context, service), join(path, 'own'));
    assert.deepEqual([await create(path, 'foreign/file'), await create(path, 'own/file')], [0, service]);
  });

  test('gives away the files of the lock, and keeps the lock of the kernel', async (context) => {
    const path = folderOf(context, service);
    const fileSystem = new NodeFileSystem(StoreOwner.of(path));
    const result = await fileSystem.lock(join(path, 'lock'));
    assert.equal(result.kind, 'acquired');
    assert.equal((await fileSystem.lock(join(path, 'lock'))).kind, 'held');
    assert.deepEqual([uidOf(path, 'lock'), uidOf(path, 'lock.pid')], [service, service]);
    const program = `new (require('node:sqlite').DatabaseSync)(process.argv[1]).exec('BEGIN EXCLUSIVE')`;
    const { stderr } = spawnSync(process.execPath, ['-e', program, join(path, 'lock')], { encoding: 'utf8' });
    await result.lock.release();
    assert.match(stderr, /database is locked/);
  });

  test('goes on if the system forbids the change', (context) => {
    const path = folderOf(context, service);
    const owner = StoreOwner.of(path);
    fs.chmodSync(path, 0o777);
    process.seteuid?.(service + 5);
    try {
      assert.equal(StoreOwner.of(path), null);
      assert.equal(owner?.createFileSync(join(path, 'file'), 0o600), true);
      assert.equal(owner.createDirectorySync(join(path, 'folder'), 0o700), true);
    } finally {
      process.seteuid?.(0);
    }
    assert.deepEqual([uidOf(path, 'file'), uidOf(path, 'folder')], [service + 5, service + 5]);
  });

  test('keeps what it could not open as a file of another user', (context) => {
    // As in a container that has dropped all capabilities but that to change owners.
    const limited = ['--inh-caps=-all', '--bounding-set=-all,+chown', process.execPath];
    if (spawnSync('setpriv', [...limited, '--version']).status !== 0) return context.skip('it needs setpriv');
    const path = folderOf(context, service);
    fs.chmodSync(path, 0o777);
    const program = `
      const owner = (await import(process.argv[1])).StoreOwner.of('.');
      owner.createDirectorySync('folder', 0o700);
      owner.createFileSync('folder/file', 0o600);
      fs.writeFileSync('folder/file', 'written');
      net.createServer().listen('folder/socket');
      owner.giveSocket('folder/socket');
      net.connect('folder/socket', () => process.exit(0));`;
    const args = ['--input-type=module', '-e', program, import.meta.resolve('./store-owner.ts')];
    const { status, stderr } = spawnSync('setpriv', [...limited, ...args], { cwd: path, encoding: 'utf8' });
    assert.equal(status, 0, stderr);
  });
});

test('a restore takes a directory with the draft of a killed process for empty', async (context) => {
  const path = fs.mkdtempSync(join(tmpdir(), 'quorate-'));
  context.after(() => fs.rmSync(path, { recursive: true }));
  fs.writeFileSync(join(path, '.quorate-draft-1'), '');
  const identity = { clusterId: 1n, memberId: 2n, name: 'one' };
  await DataDirectory.create({ fileSystem: new NodeFileSystem(), path, identity }, async () => undefined);
});
