import assert from 'node:assert/strict';
import test from 'node:test';
import { Patience } from './patience.ts';

function patienceAfter(...durationsMs: number[]): number {
  const patience = new Patience();
  for (const ms of durationsMs) patience.note(ms);
  return patience.ms;
}

test('the patience follows the round trip, within limits', () => {
  const steady = (ms: number): number => patienceAfter(...Array.from({ length: 50 }, () => ms));
  assert.deepEqual([patienceAfter(), ...[1, 30, 300, 5_000].map(steady)], [200, 50, 120, 1_200, 2_000]);
});

test('a voter that hung once adds little to the patience', () => {
  assert.equal(patienceAfter(30, 30, 60_000), 225);
});
