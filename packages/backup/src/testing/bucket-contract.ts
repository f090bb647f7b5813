import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Bucket, ListOptions } from '../format/bucket.ts';

export async function readObject(bucket: Bucket, name: string): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(bucket.read(name)));
}

export async function listNames(bucket: Bucket, prefix = '', options: ListOptions = {}): Promise<string[]> {
  return (await Array.fromAsync(bucket.list(prefix, options))).map(({ name }) => name);
}

/** Bytes in which a misplaced piece shows. */
export function patternOf(sizeBytes: number): Buffer {
  return Buffer.alloc(sizeBytes, Buffer.from(Array.from({ length: 251 }, (_, index) => index)));
}

export async function* inPieces(bytes: Uint8Array, atEnd?: () => unknown): AsyncIterable<Uint8Array> {
  for (let offset = 0; offset < bytes.length; offset += 100_003)
    yield bytes.subarray(offset, offset + 100_003);
  await atEnd?.();
}

/** What every bucket must do. `open` gives an empty one. An object of `largeBytes` is written in several pieces. */
export function testBucket(open: (context: TestContext) => Promise<Bucket>, largeBytes = 300_000): void {
  const [one, two] = [Buffer.from('one'), Buffer.from('two')];
  const large = patternOf(largeBytes);

  test('gives back what was written, whole or in pieces', async (context) => {
    const bucket = await open(context);
    const contents = { empty: Buffer.alloc(0), 'a/b/small': one, large };
    for (const [name, bytes] of Object.entries(contents)) {
      assert.equal(await bucket.create(name, name === 'a/b/small' ? bytes : inPieces(bytes)), 'created');
      assert.ok(bytes.equals(await readObject(bucket, name)), name);
      assert.equal(await bucket.create(name, two), 'exists');
      assert.deepEqual(await Array.fromAsync(bucket.list(name)), [{ name, sizeBytes: bytes.length }]);
    }
  });

  test('lets one of several writers create an object', async (context) => {
    const bucket = await open(context);
    const outcomes = await Promise.all(
      [0, 1, 2, 3].map(async (index) => bucket.create('a/b', Buffer.of(index))),
    );
    assert.deepEqual(outcomes.toSorted(), ['created', 'exists', 'exists', 'exists']);
    assert.deepEqual(await readObject(bucket, 'a/b'), Buffer.of(outcomes.indexOf('created')));
  });

  test('hides an unfinished object, and keeps one that was created meanwhile', async (context) => {
    const bucket = await open(context);
    const overtake = async (): Promise<void> => {
      assert.deepEqual(await listNames(bucket), []);
      assert.equal(await bucket.create('a', one), 'created');
    };
    assert.equal(await bucket.create('a', inPieces(large, overtake)), 'exists');
    assert.deepEqual(await readObject(bucket, 'a'), one);
  });

  test('writes nothing if the content fails or the call is aborted', async (context) => {
    const bucket = await open(context);
    const reason = Object.assign(new Error('stop'), { code: 'ENOSPC' });
    const isReason = (error: unknown): boolean => error === reason;
    await assert.rejects(
      bucket.create(
        'a',
        inPieces(large, async () => Promise.reject(reason)),
      ),
      isReason,
    );
    const controller = new AbortController();
    const { signal } = controller;
    await assert.rejects(
      bucket.create(
        'a',
        inPieces(large, () => controller.abort(reason)),
        signal,
      ),
      isReason,
    );
    await assert.rejects(Array.fromAsync(bucket.read('a', signal)), isReason);
    await assert.rejects(Array.fromAsync(bucket.list('', {}, signal)), isReason);
    await assert.rejects(bucket.remove('a', signal), isReason);
    assert.deepEqual(await listNames(bucket), []);
  });

  test('lists in order, by prefix, after a name, and by folder', async (context) => {
    const bucket = await open(context);
    const names = ['a/1', 'a/2', 'a/b/1', 'a/b/2', 'a/c', 'ab', 'b/1'];
    for (const name of names.toReversed()) await bucket.create(name, one);
    assert.deepEqual(await listNames(bucket), names);
    assert.deepEqual(await listNames(bucket, 'a'), names.slice(0, 6));
    assert.deepEqual(await listNames(bucket, 'a/b/'), ['a/b/1', 'a/b/2']);
    assert.deepEqual(await listNames(bucket, 'none/'), []);
    assert.deepEqual(await listNames(bucket, 'a/', { after: 'a/b/1' }), ['a/b/2', 'a/c']);
    assert.deepEqual(await listNames(bucket, 'a/', { after: 'a/11' }), names.slice(1, 5));
    assert.deepEqual(await listNames(bucket, '', { folders: true }), ['a/', 'ab', 'b/']);
    assert.deepEqual(await listNames(bucket, 'a/', { folders: true }), ['a/1', 'a/2', 'a/b/', 'a/c']);
    assert.deepEqual(await listNames(bucket, '', { folders: true, after: 'a/' }), ['ab', 'b/']);
  });

  test('keeps names that URLs and XML escape, and refuses those that lead elsewhere', async (context) => {
    const bucket = await open(context);
    const names = ['a b', 'a#b', 'a%20b', 'a&amp;b', "a'(b)!", 'a+b', 'a=b', 'aß', 'aﬁ', 'a😀'];
    for (const name of names) await bucket.create(name, Buffer.from(name));
    assert.deepEqual(await listNames(bucket), names);
    assert.deepEqual(await listNames(bucket, 'a+'), ['a+b']);
    for (const name of names) assert.equal(String(await readObject(bucket, name)), name);
    for (const name of ['', '/a', 'a/', '../a', 'a\\b'])
      await assert.rejects(bucket.create(name, one), RangeError);
  });

  test('removes an object, also twice', async (context) => {
    const bucket = await open(context);
    await bucket.create('a/b', one);
    await bucket.remove('a/b');
    await bucket.remove('a/b');
    await assert.rejects(readObject(bucket, 'a/b'), { name: 'BucketError', code: 'missing' });
    assert.deepEqual(await listNames(bucket), []);
    assert.equal(await bucket.create('a/b', two), 'created');
  });
}
