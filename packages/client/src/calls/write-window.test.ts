import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../testing/manual-clock.ts';
import { WriteWindow } from './write-window.ts';

/** A window with so many writes in flight, whose timeout is 5 s. */
function fill(count: number) {
  const clock = new ManualClock();
  const window = new WriteWindow({ callsMax: 1024, clock });
  const deadline = { deadlineMs: clock.nowMs() + 5_000, timeoutMs: 5_000 };
  const writes = Array.from({ length: count }, () => ({ admittedMs: 0 }));
  for (const write of writes) assert.equal(window.acquire(write, deadline, undefined), null);
  return { clock, window, deadline, writes };
}

test('a lost write is too late for a retry only in an overload, with less time left than an answer took', () => {
  const { clock, window, deadline, writes } = fill(10);
  clock.advance(3_000);
  window.release(writes[0]!, 'answered');
  assert.equal(window.isTooLate(deadline), false);
  window.halve(writes[1]!);
  assert.equal(window.isTooLate(deadline), true);
  assert.equal(window.isTooLate({ deadlineMs: clock.nowMs() + 2_500, timeoutMs: 5_000 }), false);
});

test('a burst makes the window busy before any answer, and a few writes do not', () => {
  assert.equal(fill(10).window.isBusy, false);
  assert.equal(fill(100).window.isBusy, true);
});

test('timeouts in a stall set no limit, unless the next writes time out too', () => {
  const { clock, window, writes } = fill(10);
  for (const isLimited of [false, true]) {
    clock.advance(5_000);
    for (const write of writes) window.release(write, 'timed-out');
    assert.equal(window.isBusy, isLimited);
    const deadline = { deadlineMs: clock.nowMs() + 5_000, timeoutMs: 5_000 };
    if (!isLimited)
      for (const write of writes) assert.equal(window.acquire(write, deadline, undefined), null);
  }
});

test('a timeout sets a limit if answers have come all along, and not if they came only after a stall', () => {
  for (const [gapsMs, isLimited] of [
    [[2_000, 2_000, 900], true],
    [[4_800, 50, 50], false],
  ] as const) {
    const { clock, window, writes } = fill(10);
    for (const gapMs of gapsMs) {
      clock.advance(gapMs);
      window.release(writes.pop()!, 'answered');
    }
    clock.advance(100);
    window.release(writes.pop()!, 'timed-out');
    assert.equal(window.isBusy, isLimited);
  }
});
