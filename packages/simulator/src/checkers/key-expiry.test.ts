import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkKeyExpiry, type TimeKnowledge } from './key-expiry.ts';

const hourMs = 3_600_000;
const key = { name: 'code', ttlMs: hourMs, askedMs: 0, answeredMs: 0 };

/** Whether a call at this time after the end of the TTL may have this result. */
function isAllowed(isFound: boolean, lateMs: number, changes: Partial<TimeKnowledge> = {}): boolean {
  const timing = { tickMs: 100, heartbeatTicks: 1, electionTimeoutTicks: 10, clockRates: [1] };
  const time = { ...timing, isAnyClockWrong: false, stoppedMs: 0, wallTimeKnownMs: 0, ...changes };
  const sighting = { by: 'get', isFound, askedMs: hourMs + lateMs, answeredMs: hourMs + lateMs };
  return checkKeyExpiry(key, sighting, time) === null;
}

test('a key may be found for seconds after its TTL, and not be missed before', () => {
  assert.deepEqual([isAllowed(true, 2700), isAllowed(true, 2701)], [true, false]);
  assert.deepEqual([isAllowed(false, 0), isAllowed(false, -1)], [true, false]);
});

test('a wrong clock adds two seconds on each side, and the time until the right one can be known', () => {
  const wrong = { isAnyClockWrong: true };
  assert.deepEqual([isAllowed(true, 4700, wrong), isAllowed(true, 4701, wrong)], [true, false]);
  assert.deepEqual([isAllowed(false, -2000, wrong), isAllowed(false, -2001, wrong)], [true, false]);
  const split = { ...wrong, wallTimeKnownMs: hourMs + 60_000 };
  assert.deepEqual([isAllowed(true, 64_700, split), isAllowed(true, 64_701, split)], [true, false]);
});

test('clocks drift only while processes exist', () => {
  assert(isAllowed(true, 60_000, { clockRates: [0.95] }));
  assert(!isAllowed(true, 60_000, { clockRates: [0.95], stoppedMs: hourMs }));
});
