import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pauseAtFault } from './fault-pause.ts';

const pauseOf = (...writes: [beganMs: number, answeredMs: number][]) =>
  pauseAtFault(
    writes.map(([beganMs, answeredMs]) => ({ beganMs, answeredMs })),
    1_000,
    3_000,
  );

test('a longer gap after the writes have resumed is not the pause', () => {
  const pause = pauseOf([990, 992], [1_010, 1_031], [1_020, 1_030], [1_750, 1_752], [1_760, 1_950]);
  assert.deepEqual(pause, { pauseMs: 30, isOpen: false });
});

test('an answer that was under way at the fault does not end the pause', () => {
  assert.deepEqual(pauseOf([998, 1_003], [1_008, 2_100]), { pauseMs: 1_100, isOpen: false });
});

test('a pause is open if no write succeeds before the end', () => {
  assert.deepEqual(pauseOf([990, 992]), { pauseMs: 2_000, isOpen: true });
  assert.deepEqual(pauseOf([1_010, 3_005]), { pauseMs: 2_000, isOpen: true });
});
