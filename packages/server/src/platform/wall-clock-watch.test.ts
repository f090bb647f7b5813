import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@quorate/replica/testing';
import { WallClockWatch } from './wall-clock-watch.ts';

test('measures a step ahead from the earliest setting of the clock, and leaves no timer', async () => {
  const clock = new ManualClock();
  let aheadMs = 0;
  {
    using watch = WallClockWatch.start({
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs() + aheadMs,
      setTimer: (delayMs, callback) => clock.setTimer(delayMs, callback),
      defer: (callback) => clock.defer(callback),
    });
    await clock.advance(5_000);
    assert.equal(watch.stepMs(), 0);
    aheadMs = 60_000;
    assert.equal(watch.stepMs(), 60_000);
    aheadMs = -30_000;
    await clock.advance(1_000);
    aheadMs = 0;
    assert.equal(watch.stepMs(), 30_000);
  }
  assert.equal(clock.pendingTimers, 0);
});
