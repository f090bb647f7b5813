import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toSpace } from './disk-space.ts';

test('space is counted in fragments, however large a transfer should be', () => {
  const virtiofs = { bavail: 10, blocks: 100, bsize: 1024 * 1024, frsize: 4096 };
  assert.deepEqual(toSpace(virtiofs), { freeBytes: 40_960, sizeBytes: 409_600 });
});

test('without the size of a fragment, space is counted in blocks', () => {
  const counts = { bavail: 10, blocks: 100, bsize: 512 };
  assert.deepEqual(toSpace(counts), { freeBytes: 5120, sizeBytes: 51_200 });
  assert.deepEqual(toSpace({ ...counts, frsize: 0 }), { freeBytes: 5120, sizeBytes: 51_200 });
});

test('a file system without a size has no known space, and a full one has none left', () => {
  assert.equal(toSpace({ bavail: 0, blocks: 0, bsize: 4096 }), null);
  assert.deepEqual(toSpace({ bavail: 0, blocks: 1, bsize: 4096 }), { freeBytes: 0, sizeBytes: 4096 });
});
