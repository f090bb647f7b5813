import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fineDurationBounds, Histogram } from '@quorate/api';
import { IntervalDurations } from './interval-durations.ts';

test('only what came since the last call counts', () => {
  const histogram = new Histogram(fineDurationBounds);
  histogram.observe(5, 1000);
  const durations = new IntervalDurations(histogram);
  assert.deepEqual(durations.next(), { count: 0, medianUs: 0, p99Us: 0 });
  histogram.observe(0.003, 98);
  histogram.observe(0.2, 2);
  const { count, medianUs, p99Us } = durations.next();
  assert.equal(count, 100);
  assert.ok(medianUs > 2_800 && medianUs <= 4_000, `${medianUs}`);
  assert.ok(p99Us > 181_000 && p99Us <= 256_000, `${p99Us}`);
  assert.equal(durations.next().count, 0);
});

test('a value above all bounds is reported as the highest bound', () => {
  const histogram = new Histogram([1, 2]);
  const durations = new IntervalDurations(histogram);
  histogram.observe(100);
  assert.deepEqual(durations.next(), { count: 1, medianUs: 2_000_000, p99Us: 2_000_000 });
});
