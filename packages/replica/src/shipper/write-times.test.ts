import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WriteTimes } from './write-times.ts';

test('marks are bounded, never earlier than their writes, and in order with the end of the chain', () => {
  let nowMs = 0;
  const times = new WriteTimes({ monotonicMs: () => nowMs }, 1);
  for (nowMs = 1; nowMs <= 20_000; nowMs += 1) times.add(nowMs, nowMs, 0);
  const marks = times.marksAfter({ index: 0, wallMs: 1500 }, 1000);
  assert(marks.length <= 16_384 && marks.at(-1)?.index === 20_000);
  assert(marks.every(({ index, wallMs }) => wallMs === Math.max(1500, index + 1000)));
  assert(marks.every(({ earliestMs }) => earliestMs === 0));
  assert.equal(times.firstWriteAfter({ index: 0, revision: 0 }), 1);
  assert.equal(times.firstWriteAfter({ index: 20_000, revision: 20_000 }), null);
});
