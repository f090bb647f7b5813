import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logSizes } from './log-sizes.ts';

const mib = 1024 * 1024;

function sizesInMib(quota: number, log = 256, tail = 64): number[] {
  const sizes = logSizes({
    quotaBackendBytes: quota * mib,
    snapshotLogBytes: log * mib,
    snapshotCatchupBytes: tail * mib,
  });
  return [sizes.bytes, sizes.tailBytes, sizes.segmentMaxBytes, sizes.engineLogBytes].map(
    (bytes) => bytes / mib,
  );
}

test('the default sizes of the logs follow a small quota, and chosen ones stay', () => {
  assert.deepEqual(sizesInMib(2048), [256, 64, 64, 16]);
  assert.deepEqual(sizesInMib(32), [8, 8, 2, 2]);
  assert.deepEqual(sizesInMib(0.01), [1, 1, 1, 1]);
  assert.deepEqual(sizesInMib(32, 100, 0), [100, 0, 2, 2]);
});
