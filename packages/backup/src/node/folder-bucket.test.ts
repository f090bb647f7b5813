import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { listNames, testBucket } from '../testing/bucket-contract.ts';
import { folderError } from './folder-bucket.ts';
import { openBucket } from './open-bucket.ts';

async function open(context: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-bucket-'));
  context.after(async () => rm(directory, { recursive: true }));
  const root = join(directory, 'my backups');
  return { root, bucket: await openBucket(pathToFileURL(root).href) };
}

describe('a bucket in a folder', () => {
  testBucket(async (context) => (await open(context)).bucket);

  test('hides what a killed writer has left, and removes it when it is old', async (context) => {
    const { root, bucket } = await open(context);
    const drafts = join(root, '.drafts');
    await mkdir(drafts, { recursive: true });
    await mkdir(join(root, 'empty'));
    for (const name of ['old', 'new']) await writeFile(join(drafts, name), 'half');
    await utimes(join(drafts, 'old'), 1, 1);
    assert.deepEqual(await listNames(bucket, '', { folders: true }), []);
    await bucket.create('a/b/c', Buffer.of(1));
    assert.deepEqual(await readdir(drafts), ['new']);
    await bucket.remove('a/b/c');
    assert.deepEqual((await readdir(root)).toSorted(), ['.drafts', 'empty']);
  });

  test('makes Git ignore a folder that it creates, and does not list that file', async (context) => {
    const { root, bucket } = await open(context);
    await bucket.create('a/b', Buffer.of(1));
    assert.equal(await readFile(join(root, '.gitignore'), 'utf8'), '*\n');
    assert.deepEqual(await listNames(bucket, ''), ['a/b']);
  });

  test('says why it cannot write', async (context) => {
    const { root, bucket } = await open(context);
    await writeFile(root, '');
    await assert.rejects(bucket.create('a', Buffer.of(1)), {
      code: 'denied',
      message: /a file is where a folder must be/,
    });
    const explained = (code: string, syscall: string) => () => {
      throw folderError('cannot write', Object.assign(new Error(code), { code, syscall }));
    };
    assert.throws(explained('ENOSPC', 'write'), { code: 'full' });
    assert.throws(explained('EPERM', 'link'), { code: 'denied', message: /no hard links/ });
    assert.throws(explained('EIO', 'fsync'), { code: 'unavailable' });
  });
});
