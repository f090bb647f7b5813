import assert from 'node:assert/strict';
import { test } from 'node:test';
import { firstOf, readAtOnce } from './sliced-read.ts';

test('the first items of many are found with pauses', () => {
  const items = Array.from({ length: 10_000 }, (_, index) => (index * 7_919) % 10_000);
  const search = firstOf(items, 3, (one, other) => one - other);
  for (let slice = 0; slice < 5; slice += 1) assert.equal(search.next().done, false);
  assert.deepEqual(search.next().value, [0, 1, 2]);
  assert.deepEqual(readAtOnce(firstOf([2, 1], 3, (one, other) => one - other)), [1, 2]);
});
