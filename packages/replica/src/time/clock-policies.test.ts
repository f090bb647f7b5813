import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClockUncertainty } from './clock-policies.ts';

const halfHourMs = 1_800_000;

test('history believes a jump ahead when it has lasted, and a jump back at once', () => {
  const uncertainty = new ClockUncertainty();
  const doubts = [5, 900, 900, 900, 900, 2].map((ownMs, at) =>
    uncertainty.uncertaintyMs({ lowMs: ownMs, highMs: ownMs, ownMs, atMs: at * halfHourMs, suspendedMs: 0 }),
  );
  assert.deepEqual(doubts, [0, 895, 895, 895, 0, 0]);
});

test('history goes by the earliest time while the voters disagree', () => {
  assert.equal(
    new ClockUncertainty().uncertaintyMs({ lowMs: 5, highMs: 905, ownMs: 905, atMs: 0, suspendedMs: 0 }),
    900,
  );
});
