import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkJobStarts } from './job-starts.ts';

test('finds a due time that runs twice, and a token that does not grow', () => {
  const isFine = (attemptsMax: number, ...runs: [number, number, number][]): boolean => {
    const starts = runs.map(([dueMs, attempt, fencingToken]) => ({
      worker: 'j',
      dueMs,
      attempt,
      fencingToken,
    }));
    return checkJobStarts(starts, attemptsMax) === null;
  };
  assert(isFine(1, [2000, 1, 9], [1000, 1, 5]), 'a stalled process may begin late');
  assert(isFine(2, [1000, 1, 5], [1000, 2, 9]));
  assert(!isFine(1, [1000, 1, 5], [1000, 2, 9]));
  assert(!isFine(2, [1000, 1, 5], [1000, 1, 9]));
  assert(!isFine(1, [1000, 1, 9], [2000, 1, 5]));
});
