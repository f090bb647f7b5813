import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SegmentSizes } from './segment-sizes.ts';

const mib = 1024 * 1024;

test('segments grow under load, and are small again in quiet times and after a restart', () => {
  let nowMs = 0;
  const sizes = new SegmentSizes(16 * mib, { monotonicMs: () => nowMs });
  const chosen = [0, 10, 10, 10, 10, 10, 8000, 60_000].map((passedMs, index) => {
    nowMs += passedMs;
    return sizes.of(index + 1) / mib;
  });
  assert.deepEqual(chosen, [1, 2, 4, 8, 16, 16, 8, 2]);
  assert.equal(sizes.of(8), 2 * mib);
  assert.equal(new SegmentSizes(16 * mib).of(1000), 2 * mib);
});
