import assert from 'node:assert/strict';
import { test } from 'node:test';
import { branchPoint, differAt, repeatTerm, termIdAt } from './lineage.ts';

/** Each start is given as term, index and id. */
const lineage = (starts, isPartial = false) => ({
  starts: starts.map(([term, index, id]) => ({ term, index, id })),
  isPartial,
});

const real = lineage([
  [3, 10, 1n],
  [4, 20, 2n],
]);

test('an entry belongs to the last start at or before it', () => {
  assert.deepEqual(
    [9, 10, 19, 20, 99].map((index) => termIdAt(real, index)),
    [0n, 1n, 1n, 2n, 2n],
  );
  assert.equal(termIdAt({ ...real, isPartial: true }, 9), null);
});

test('two logs differ from the first start that only one has', () => {
  const copy = lineage([
    [3, 10, 1n],
    [5, 15, 3n],
  ]);
  assert.deepEqual(
    [14, 15, 20].map((index) => differAt(real, copy, index)),
    [false, true, true],
  );
  assert.equal(branchPoint(real, copy)?.id, 3n);
  assert.equal(repeatTerm(real, copy), false);
  assert.equal(differAt(real, lineage([]), 10), true);
});

test('what a lineage has forgotten proves nothing', () => {
  const later = lineage([[9, 50, 7n]], true);
  assert.equal(differAt(real, later, 49), false);
  assert.equal(differAt(real, later, 50), true);
});

test('two leaders of one term are found wherever they began', () => {
  assert.equal(
    repeatTerm(
      real,
      lineage([
        [3, 10, 1n],
        [4, 15, 3n],
        [6, 30, 4n],
      ]),
    ),
    true,
  );
  assert.equal(repeatTerm(real, lineage([[3, 10, 1n]])), false);
});
