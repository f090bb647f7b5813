import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fineDurationBounds, Histogram } from '@quorate/api';
import { toMemberId, toTerm } from '@quorate/raft';
import { ManualClock } from '@quorate/replica/testing';
import { MetricsHistory, samplesMax } from './metrics-history.ts';

test('it has a sample for every two seconds, and forgets those older than ten minutes', async () => {
  const clock = new ManualClock();
  const [writes, reads, flushes] = [1, 2, 3].map(() => new Histogram(fineDurationBounds)) as [
    Histogram,
    Histogram,
    Histogram,
  ];
  let changes = 10;
  const status = () => ({ term: toTerm(7), leader: toMemberId(1n) });
  const history = new MetricsHistory(clock, { changes: () => changes, writes, reads, flushes, status });
  assert.deepEqual(history.latest(samplesMax), []);
  changes = 17;
  writes.observe(0.001, 5);
  await clock.advance(2_000);
  const [first] = history.latest(samplesMax);
  assert.deepEqual(
    [first?.lengthMs, first?.changes, first?.writes?.count, first?.reads?.count, first?.term, first?.leader],
    [2_000, 7, 5, 0, 7, 1n],
  );
  await clock.advance(2_000 * samplesMax);
  const samples = history.latest(samplesMax);
  assert.equal(samples.length, samplesMax);
  assert.equal(samples[0]?.changes, 0);
  assert.equal(history.latest(2).at(-1), samples.at(-1));
  assert.deepEqual(history.latest(0), []);
  history.stop();
  assert.equal(clock.pendingTimers, 0);
});
