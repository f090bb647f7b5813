import assert from 'node:assert/strict';
import { test } from 'node:test';
import { coverageOf } from './coverage.ts';

test('only a writer whose backup ends at its revision says that the backup has all changes', () => {
  const backup = { isWriter: true, ageMs: 0, newest: { revision: 9, timeMs: 0 }, problem: null };
  assert.equal(coverageOf(backup, 9), 'It has all changes.');
  assert.equal(coverageOf(backup, 10), 'It lacks the changes after revision 9.');
  assert.match(coverageOf({ ...backup, ageMs: 7_000 }, 10), /after revision 9, for at least 7 s/);
  assert.match(coverageOf({ ...backup, isWriter: false }, 9), /^Unknown/);
  assert.match(coverageOf({ ...backup, problem: 'denied' }, 9), /^Unknown/);
  assert.match(coverageOf({ ...backup, newest: null }, 9), /not known to be restorable/);
});
