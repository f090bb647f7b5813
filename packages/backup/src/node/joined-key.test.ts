import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import type { Bucket } from '../format/bucket.ts';
import { newChainName, objectName } from '../format/object-name.ts';
import { MemoryBucket } from '../testing/memory-bucket.ts';
import { parseBackupKey } from './backup-key.ts';
import { checkJoinedKey, guardJoinedKey } from './joined-key.ts';
import { readBackupKey } from './key-file.ts';
import { openBucket } from './open-bucket.ts';
import { openBackupReader } from './open-reader.ts';
import { createSealer } from './sealer.ts';

const [first, second] = ['one', 'two'].map((seed) => createHash('sha384').update(seed).digest());
const text = `${first.toString('base64')}\n${second.toString('base64')}\n`;
const key = parseBackupKey(Buffer.from(text), 'k');
const refusal = { code: 'key', message: /holds several keys, and \S+ has no backup that they open/ };
const never = new AbortController().signal;

async function addSnapshot(
  bucket: Bucket,
  bytes: Uint8Array | null,
  chain: number,
  index = 1,
): Promise<string> {
  const id = { clusterId: 1n, chain: newChainName(chain, 0) };
  const name = objectName({ kind: 'snapshot', ...id, index, revision: 1, wallMs: 0, link: 0 });
  await bucket.create(name, createSealer(bytes).seal(name, Uint8Array.of(1)));
  return name;
}

test('a joined key passes only where it opens a chain, even one behind other keys and damage', async () => {
  const bucket = new MemoryBucket();
  await assert.rejects(guardJoinedKey(key, bucket, never), refusal);
  await bucket.create('photos/2026/a', Uint8Array.of(1));
  for (const [chain, bytes] of [null, first, second].entries()) await addSnapshot(bucket, bytes, chain);
  await assert.rejects(guardJoinedKey(key, bucket, never), refusal);
  assert.equal(bucket.calls.read, 3);
  bucket.objects.set(await addSnapshot(bucket, key.bytes, 3), Uint8Array.of(1));
  await addSnapshot(bucket, key.bytes, 3, 2);
  assert.equal(await guardJoinedKey(key, bucket, never), bucket);
});

test('a bucket that is down or silent does not stop a writer, but gets nothing before the check', async () => {
  for (const isDown of [true, false]) {
    const bucket = new MemoryBucket();
    bucket.isDown = isDown;
    const guarded = await guardJoinedKey(key, bucket, isDown ? never : AbortSignal.abort());
    bucket.isDown = false;
    await assert.rejects(addSnapshot(guarded, key.bytes, 1), refusal);
    assert.equal(bucket.objects.size, 0);
    await addSnapshot(bucket, key.bytes, 0);
    await addSnapshot(guarded, key.bytes, 1);
    // A running member must be able to repair a backup whose objects were deleted.
    bucket.objects.clear();
    await addSnapshot(guarded, key.bytes, 2);
  }
});

test('a reader follows the same rule', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-joined-'));
  const options = { url: pathToFileURL(join(folder.path, 'b')).href, keyFile: join(folder.path, 'k') };
  await writeFile(options.keyFile, text);
  await assert.rejects(openBackupReader(options), refusal);
  await addSnapshot(await openBucket(options.url), Buffer.concat([first, second]), 0);
  await openBackupReader(options);
});

test('the advised command writes the joined key on one line', {
  skip: process.platform === 'win32',
}, async () => {
  const windows = `\ufeff# Größe\n  ${text}\n # old\n`.replaceAll('\n', '\r\n');
  for (const content of [
    text,
    windows,
    Buffer.from(windows, 'utf16le'),
    Buffer.from(`# \xf6\n${text}`, 'latin1'),
  ]) {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-joined-'));
    const path = join(folder.path, 'my key');
    await writeFile(path, content);
    const message = await checkJoinedKey(await readBackupKey(path), new MemoryBucket()).catch(String);
    const [, command = ''] = /the new file: ([^\\"]*)$/.exec(message ?? '') ?? [];
    execFileSync('sh', ['-c', command], { cwd: folder.path });
    const { bytes, isJoined } = await readBackupKey(join(folder.path, 'joined.key'));
    assert.deepEqual([bytes, isJoined], [Buffer.concat([first, second]), false]);
  }
});
