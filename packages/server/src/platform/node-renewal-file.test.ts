import assert from 'node:assert/strict';
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { crc32 } from 'node:zlib';
import { silentLogger } from '@quorate/replica/testing';
import { NodeFileSystem } from '@quorate/storage/node';
import { NodeRenewalFile } from './node-renewal-file.ts';

async function setUp(context: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-renewals-'));
  context.after(async () => rm(directory, { recursive: true }));
  const options = {
    fileSystem: new NodeFileSystem(),
    logger: silentLogger,
    hasOutsideOwners: true,
    clockStepMs: () => 0,
  };
  const open = async (creates: boolean) => NodeRenewalFile.open(directory, { ...options, creates });
  return { directory, path: join(directory, 'renewals'), open };
}

test('is created only on request, and the next start finds what was written', async (context) => {
  const { directory, path, open } = await setUp(context);
  assert.equal(await open(false), null);
  assert.deepEqual(await readdir(directory), []);
  const first = await open(true);
  first?.write(Uint8Array.of(7), 2);
  first?.close();
  const second = await open(false);
  assert.deepEqual([...(second?.found ?? [])], [0, 0, 7]);
  second?.empty();
  second?.close();
  assert.equal(await readFile(path, 'utf8'), '');
});

test('a read-only file is replaced', async (context) => {
  const { path, open } = await setUp(context);
  await writeFile(path, 'old');
  await chmod(path, 0o400);
  const file = await open(true);
  file?.write(Buffer.from('new'), 0);
  file?.close();
  assert.equal(await readFile(path, 'utf8'), 'new');
});

test('a folder or a link in its place is not used', {
  skip: process.platform === 'win32',
}, async (context) => {
  const { directory, path, open } = await setUp(context);
  await mkdir(path);
  assert.equal(await open(true), null);
  await rm(path, { recursive: true });
  await writeFile(join(directory, 'target'), '');
  await symlink('target', path);
  assert.equal(await open(true), null);
});

test('tells the boot id on Linux', { skip: process.platform !== 'linux' }, async (context) => {
  const file = await (await setUp(context)).open(true);
  context.after(() => file?.close());
  const id = await readFile('/proc/sys/kernel/random/boot_id', 'utf8');
  assert.equal(file?.now().bootId, crc32(id.trim()));
});
