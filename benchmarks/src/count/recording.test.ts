import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planRecording } from './recording.ts';
import { measured, rowOf } from './testing/made-up-counts.ts';

const old = { put: rowOf(1000), get: rowOf(1000) };

test('without a reason, lower counts and new rows are recorded, and a small rise is not', () => {
  const now = measured({ put: rowOf(500), get: rowOf(1005), page: rowOf(7) });
  const { record, message } = planRecording(old, now, null);
  assert.deepEqual(record, { put: rowOf(500), get: rowOf(1000), page: rowOf(7) });
  assert.deepEqual(message, []);
});

test('without a reason, growth is refused', () => {
  const { record, verdicts } = planRecording(old, measured({ put: rowOf(500), get: rowOf(1100) }), null);
  assert.equal(record, null);
  assert.deepEqual(
    verdicts.map(({ outcome }) => outcome),
    ['passed', 'failed'],
  );
});

test('with a reason, growth is recorded and listed for the commit', () => {
  const now = measured({ put: rowOf(500), get: rowOf(1100) });
  const { record, message } = planRecording(old, now, 'Reads check their rights.');
  assert.deepEqual(record, now.counts);
  assert.deepEqual(message, [
    'Raises counts: Reads check their rights.',
    '- get, leader: 1000 -> 1100 steps (+10.0 %)',
  ]);
});

test('no reason records a run with a wrong answer', () => {
  const now = measured({ put: rowOf(1000) }, { errors: { get: 'a wrong value' } });
  assert.equal(planRecording(old, now, 'It is quicker.').record, null);
});
