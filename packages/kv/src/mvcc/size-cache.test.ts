import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SizeCache } from './size-cache.ts';

test('a position never gets the size of another that shares its slot', () => {
  const cache = new SizeCache();
  const positions = [1, 1 + 2 ** 21, 1 + 2 ** 32, 1 + 2 ** 52];
  cache.set(2, 0);
  for (const [size, position] of positions.entries()) {
    assert.equal(cache.get(position), undefined);
    cache.set(position, size);
    assert.deepEqual(
      positions.map((each) => cache.get(each)),
      positions.map((each) => (each === position ? size : undefined)),
    );
  }
  assert.deepEqual([cache.get(2), cache.get(3), cache.get(2 + 4096)], [0, undefined, undefined]);
});
