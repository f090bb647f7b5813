import assert from 'node:assert/strict';
import test from 'node:test';
import { AdaptiveTimeout } from './adaptive-timeout.ts';

function timeoutAfter(...durationsMs: number[]): number {
  const adaptiveTimeout = new AdaptiveTimeout();
  for (const ms of durationsMs) adaptiveTimeout.note(ms);
  return adaptiveTimeout.ms;
}

test('the timeout follows the round trip, within limits', () => {
  const steady = (ms: number): number => timeoutAfter(...Array.from({ length: 50 }, () => ms));
  assert.deepEqual([timeoutAfter(), ...[1, 30, 300, 5_000].map(steady)], [200, 50, 120, 1_200, 2_000]);
});

test('a voter that hung once adds little to the timeout', () => {
  assert.equal(timeoutAfter(30, 30, 60_000), 225);
});
