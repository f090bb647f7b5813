import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { DeletedRequest, ListRequest, VersionsRequest } from '@quorate/protocol';
import { readAtOnce } from '../sliced-read.ts';
import { bytes, StoreDriver, text } from '../testing/store-driver.ts';

/** What is in a folder: keys, and folders with their separator. `~` is the next key if there are more. */
function list(driver: StoreDriver, folder: string, options: Partial<ListRequest> = {}): string[] {
  const request = ListRequest.create({
    key: bytes(folder || '\0'),
    rangeEnd: bytes(folder === '' ? '\0' : `${folder.slice(0, -1)}0`), // 0 follows / in ASCII.
    separator: bytes('/'),
    prefixLength: folder.length,
    ...options,
  });
  const { entries, next } = readAtOnce(driver.store.reads.folders(request));
  const names = entries.map(({ key, isFolder }) => text(key) + (isFolder ? '*' : ''));
  return next.length === 0 ? names : [...names, `~${text(next)}`];
}

describe('keys as folders', () => {
  const driver = new StoreDriver();
  for (const key of ['a', 'a/b/c', 'a/b/d', 'a/c', 'a!', 'gone/x', '/r/p/1', '/r/q/1', 'z/', 'z//']) {
    driver.put(key);
  }
  driver.delete('gone/x');

  test('a search lists the keys with a suffix, at any depth', () => {
    assert.deepEqual(list(driver, '', { suffix: bytes('/c') }), ['a/b/c', 'a/c']);
    assert.deepEqual(list(driver, '', { suffix: bytes('/c'), limit: 1 }), ['a/b/c', '~a/b/d']);
    assert.deepEqual(list(driver, '', { suffix: bytes('/x') }), []);
  });

  test('what is deeper is one entry, and a deleted key leaves no folder', () => {
    assert.deepEqual(list(driver, ''), ['/r/*', 'a', 'a!', 'a/*', 'z/*']);
    assert.deepEqual(list(driver, 'a/'), ['a/b/*', 'a/c']);
    assert.deepEqual(list(driver, 'a/b/'), ['a/b/c', 'a/b/d']);
  });

  test('separators at the start of a name belong to it, so that no name is empty', () => {
    assert.deepEqual(list(driver, '/r/'), ['/r/p/*', '/r/q/*']);
    assert.deepEqual(list(driver, 'z/'), ['z/', 'z//']);
  });

  test('any bytes can separate, or none', () => {
    assert.deepEqual(list(driver, 'a/', { separator: bytes('b/') }), ['a/b/c', 'a/b/d', 'a/c']);
    assert.deepEqual(list(driver, 'a/', { separator: bytes('') }), ['a/b/c', 'a/b/d', 'a/c']);
  });

  test('the rest comes with the next request', () => {
    assert.deepEqual(list(driver, '', { limit: 3 }), ['/r/*', 'a', 'a!', '~a/b/c']);
    assert.deepEqual(list(driver, '', { limit: 9, key: bytes('a/b/c') }), ['a/*', 'z/*']);
    assert.deepEqual(list(driver, '', { limit: 5 }), ['/r/*', 'a', 'a!', 'a/*', 'z/*']);
  });

  test('the last folders of all are found, and end the list', () => {
    const binary = new StoreDriver();
    for (const key of ['\xff/1', '\xff\xff/1', '\xff\xff/2']) binary.put(key);
    assert.deepEqual(list(binary, ''), ['\xff/*', '\xff\xff/*']);
    assert.deepEqual(list(binary, '', { separator: bytes('\xff') }), ['\xff/1', '\xff\xff/1', '\xff\xff/2']);
  });

  test('a preview has the size of a value, and holds only its beginning', () => {
    const large = new StoreDriver();
    large.put('a', 'abcdefgh'.repeat(1_000));
    const previewOf = (options: Partial<ListRequest>) =>
      readAtOnce(large.store.reads.folders(ListRequest.create({ key: bytes('a'), ...options }))).entries[0]
        ?.preview;
    const preview = previewOf({ previewBytes: 3 });
    assert.deepEqual(preview, { beginning: Uint8Array.of(97, 98, 99), size: 8_000, lease: 0n });
    assert.equal(preview.beginning.buffer.byteLength, 3);
    assert.equal(previewOf({}), undefined);
  });

  test('a folder costs the same whatever is in it', () => {
    const full = new StoreDriver();
    for (let number = 0; number < 20_000; number += 1) full.put(`${number % 2}/${number}`);
    const request = ListRequest.create({ key: bytes('\0'), rangeEnd: bytes('\0'), separator: bytes('/') });
    const step = full.store.reads.folders(request).next();
    assert.equal(step.done, true, 'the read does not even pause');
  });
});

describe('the versions of a key', () => {
  const driver = new StoreDriver();
  driver.put('k', 'one'); // revision 2
  driver.put('k', 'two');
  driver.delete('k');
  driver.put('other');
  driver.put('k', 'three'); // revision 6
  const versions = (options: Partial<VersionsRequest> = {}) =>
    readAtOnce(driver.store.reads.versions(VersionsRequest.create({ key: bytes('k'), ...options })));
  const read = (options?: Partial<VersionsRequest>): unknown[] =>
    versions(options).versions.map(({ modRevision, version, readableRevision }) => [
      modRevision,
      version === 0 ? 'deleted' : driver.value('k', readableRevision),
    ]);

  test('are all there until a compaction, with the deletions between them', () => {
    assert.deepEqual(read(), [
      [6, 'three'],
      [4, 'deleted'],
      [3, 'two'],
      [2, 'one'],
    ]);
    assert.deepEqual(read({ before: 4 }), [
      [3, 'two'],
      [2, 'one'],
    ]);
    assert.deepEqual([read({ limit: 1 }).length, versions({ limit: 1 }).more], [1, true]);
    assert.deepEqual(versions({ before: 2 }).versions, []);
    assert.deepEqual(versions({ key: bytes('none') }).versions, []);
  });

  test('a compaction leaves the one that was current then', () => {
    driver.compact(3);
    assert.deepEqual(read(), [
      [6, 'three'],
      [4, 'deleted'],
      [3, 'two'],
    ]);
    driver.compact(5);
    assert.deepEqual(read(), [[6, 'three']]);
    driver.put('other');
    driver.compact(7);
    assert.deepEqual(read(), [[6, 'three']], 'it is read at the compacted revision');
  });
});

test('deleted keys are found as long as their last version can be read', () => {
  const driver = new StoreDriver();
  for (const key of ['a/1', 'a/2', 'a/3', 'b/1']) driver.put(key, `value of ${key}`);
  driver.delete('a/', 'a0');
  driver.put('a/2', 'again');
  const deleted = (options: Partial<DeletedRequest> = {}): unknown[] => {
    const request = DeletedRequest.create({ key: bytes('a'), rangeEnd: bytes('b'), ...options });
    const { keys, next } = readAtOnce(driver.store.reads.deleted(request));
    const found = keys.map(({ key, deletedRevision }) => driver.value(text(key), deletedRevision - 1));
    return [...found, text(next)];
  };
  assert.deepEqual(deleted(), ['value of a/1', 'value of a/3', '']);
  assert.deepEqual(deleted({ limit: 1 }), ['value of a/1', 'a/2']);
  driver.compact(6);
  assert.deepEqual(deleted(), [''], 'only the revision of the deletion is left');
});

test('long lists are made with pauses', () => {
  const driver = new StoreDriver();
  for (let number = 0; number < 5_000; number += 1) {
    driver.put(`${number}/`);
    driver.put('key');
  }
  const limit = 5_000;
  const folders = ListRequest.create({ key: bytes('0'), rangeEnd: bytes('a'), separator: bytes('/'), limit });
  const versions = VersionsRequest.create({ key: bytes('key'), limit });
  for (const read of [driver.store.reads.folders(folders), driver.store.reads.versions(versions)]) {
    let pauses = 0;
    while (read.next().done !== true) pauses += 1;
    assert.ok(pauses >= 5, `${pauses} pauses`);
  }
});
