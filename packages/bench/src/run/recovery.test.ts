import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Recovery, recoveryOf } from './recovery.ts';

/** A request every 20 ms, which takes 5 ms before a fault that lasts from 0 to 5,000 ms. */
function judge(latencyAt: (startMs: number) => number): Recovery {
  const samples = Array.from({ length: 300 }, (_, index) => index * 20 - 1_000).map((startMs) => ({
    startMs,
    latencyMs: startMs < 0 ? 5 : latencyAt(startMs),
  }));
  return recoveryOf(samples, 0, 5_000);
}

test('the median is back with the first quick request after the slow ones', () => {
  assert.deepEqual(
    judge((ms) => (ms < 700 ? 706 - ms + 20 : 6)),
    { medianBeforeMs: 5, medianAfterMs: 6, backAfterMs: 700 },
  );
});

test('neither quick moments nor a quick beginning count as back', () => {
  assert.equal(judge((ms) => (ms % 500 < 400 ? 420 - (ms % 500) : 5)).backAfterMs, null);
  assert.equal(judge((ms) => (ms < 1_500 ? 5 : 300)).backAfterMs, null);
});

test('requests that failed have no median', () => {
  assert.deepEqual(
    judge(() => Number.POSITIVE_INFINITY),
    { medianBeforeMs: 5, medianAfterMs: null, backAfterMs: null },
  );
});
