import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AnswerCounts } from './answer-counts.ts';

function timelineOf(...answersMs: readonly number[]): AnswerCounts {
  const timeline = new AnswerCounts(1000);
  for (const answerMs of answersMs) timeline.record(answerMs);
  return timeline;
}

test('counts answers by interval', () => {
  const timeline = timelineOf(1000, 1000.9, 1009, 1010, 1025);
  assert.deepEqual(timeline.counts(1000, 1030, 10), [3, 1, 1]);
  assert.equal(timeline.total(1005, 1020), 2);
});

test('ignores answers before its start', () => {
  assert.equal(timelineOf(900).total(1000, 2000), 0);
});

test('finds the longest gap, also at the beginning and at the end', () => {
  const timeline = timelineOf(1010, 1020, 1100, 1110);
  assert.deepEqual(timeline.longestGap(1000, 1120), { startMs: 1020, lengthMs: 80 });
  assert.deepEqual(timeline.longestGap(1030, 1105), { startMs: 1030, lengthMs: 70 });
  assert.deepEqual(timeline.longestGap(1100, 1300), { startMs: 1110, lengthMs: 190 });
});

test('another thread with the same memory adds to the same counts', () => {
  const timeline = timelineOf(1001);
  new AnswerCounts(timeline.startMs, timeline.buffer).record(1001);
  assert.equal(timeline.total(1000, 1010), 2);
});
