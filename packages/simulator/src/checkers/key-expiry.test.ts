import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  checkKeyExpiry,
  type DeletionProgress,
  isDeletionStalled,
  type TimeKnowledge,
} from './key-expiry.ts';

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

const backMs = 8 * hourMs;

/** Whether a call that is answered at once, so long after an outage, has an excuse. The leader has logged the deletion at its end. */
function isExcused(afterMs: number, changes: Partial<DeletionProgress> = {}, isFound = true): boolean {
  const time = { tickMs: 100, electionTimeoutTicks: 10, clockRates: [1] };
  const sighting = { by: 'get', isFound, askedMs: backMs + afterMs, answeredMs: backMs + afterMs };
  const uncommitted = { sinceMs: backMs, untilMs: Infinity };
  return isDeletionStalled(key, sighting, time, { backMs, appliedMs: [], uncommitted, ...changes });
}

test('a key whose deletion does not commit may be found after five election timeouts without a deletion', () => {
  assert.deepEqual([isExcused(4999), isExcused(5000)], [false, true]);
  const progress = { appliedMs: [1000, backMs + 3000] };
  assert.deepEqual([isExcused(7999, progress), isExcused(8000, progress)], [false, true]);
  assert(isExcused(6000, { appliedMs: [backMs + 5500] }), 'a member that has given up does not wait again');
});

test('a deletion that was not logged, was logged late or is committed is no excuse', () => {
  const logged = (sinceMs: number, untilMs: number) => ({
    uncommitted: { sinceMs: backMs + sinceMs, untilMs: backMs + untilMs },
  });
  assert(!isExcused(6000, { uncommitted: null }));
  assert.deepEqual([isExcused(6000, logged(3999, 7000)), isExcused(6000, logged(4000, 7000))], [true, false]);
  assert.deepEqual([isExcused(6000, logged(0, 6000)), isExcused(6000, logged(0, 5999))], [true, false]);
});

test('a stalled deletion excuses neither a missing key nor one that expires after the outage', () => {
  assert(!isExcused(6000, {}, false));
  assert.deepEqual(
    [isExcused(6000, { backMs: hourMs }), isExcused(6000, { backMs: hourMs - 1 })],
    [true, false],
  );
});
