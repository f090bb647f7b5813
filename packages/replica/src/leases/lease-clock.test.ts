import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaseClock } from './lease-clock.ts';

test('the time of leases stops while one entry takes long, and not for many short ones', () => {
  let nowMs = 0;
  const store = { isWithinEntry: true, appliedIndex: 0 };
  const clock = new LeaseClock({ monotonicMs: () => nowMs }, store);
  const after = (ms: number): number => {
    nowMs += ms;
    return clock.monotonicMs();
  };
  assert.deepEqual([after(0), after(400), after(400), after(3000)], [0, 400, 500, 500]);
  store.isWithinEntry = false;
  assert.deepEqual([after(100), after(1000)], [600, 1600]);
  store.isWithinEntry = true;
  for (const expectedMs of [2000, 2400, 2800]) {
    store.appliedIndex += 1;
    assert.equal(after(400), expectedMs);
  }
});
