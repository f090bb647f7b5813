import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { readAtOnce } from '../sliced-read.ts';
import { sortInSlices } from './sliced-sort.ts';

test('sorts like toSorted, for any number of slices', () => {
  const items = fc.array(fc.nat({ max: 50 }), { minLength: 0, maxLength: 9_000, size: 'max' });
  fc.assert(
    fc.property(items, (ranks) => {
      const entries = ranks.map((rank, place) => ({ rank, place }));
      const compare = (a: { rank: number }, b: { rank: number }): number => a.rank - b.rank;
      assert.deepEqual(readAtOnce(sortInSlices(entries, compare)), entries.toSorted(compare));
    }),
    { numRuns: 20 },
  );
});
