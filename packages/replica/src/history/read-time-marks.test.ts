import assert from 'node:assert/strict';
import { test } from 'node:test';
import { revisionOfAge, spansOf } from './read-time-marks.ts';

const marksAt = (...timestamps: number[]) =>
  timestamps.map((dateMs, index) => ({ revision: index + 1, dateMs }));

for (const [what, timestamps, believed] of [
  ['is in the future', [100, 200, 9_000, 9_500, 300], [1, 2, 5]],
  ['was ahead, and has passed since', [100, 700, 710, 120, 300, 800], [1, 4, 5, 6]],
  ['was ahead twice', [100, 700, 120, 300, 900, 320, 400, 950], [1, 3, 4, 6, 7, 8]],
  ['was behind for one mark', [100, 500, 300, 520], [1, 2, 4]],
  ['was behind', [100, 300, 500, 1, 9, 520], [1, 2, 3, 6]],
  ['was behind twice', [100, 500, 5, 9, 1, 3, 520], [1, 2, 7]],
] as const) {
  test(`a timestamp that ${what} spoils only its own stretch`, () => {
    assert.deepEqual(
      spansOf(marksAt(...timestamps), 1_000).map(({ revision }) => revision),
      believed,
    );
  });
}

test('a timestamp in the future holds back no compaction, and one in the past hastens none', () => {
  assert.equal(revisionOfAge(marksAt(100, 9_000, 200, 800), 0, 1_000, 500), 3);
  assert.equal(revisionOfAge(marksAt(100, 800, 1, 2, 900), 0, 1_000, 500), 1);
  assert.equal(revisionOfAge(marksAt(100, 900, 200, 300), 3, 1_000, 500), 4);
});
