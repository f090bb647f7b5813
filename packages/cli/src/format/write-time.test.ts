import assert from 'node:assert/strict';
import test from 'node:test';
import { formatWriteTime, writeTimeOf } from './write-time.ts';

test('the time of a write is only as exact as the spans around it', () => {
  const spans = [
    { revision: 5, fromMs: 1_500, untilMs: 10_200 },
    { revision: 6, fromMs: 10_200, untilMs: 20_000 },
    { revision: 9, fromMs: 25_000, untilMs: 30_000 },
    { revision: 20, fromMs: 630_000, untilMs: 640_900 },
  ];
  assert.deepEqual(
    [5, 6, 7, 9, 10, 21].map((revision) => formatWriteTime(writeTimeOf(spans, revision), 'UTC')),
    [
      'before 1970-01-01 00:00:02 UTC',
      '1970-01-01 00:00:10 UTC',
      '1970-01-01 00:00:23 UTC ±3s',
      '1970-01-01 00:00:23 UTC ±3s',
      '1970-01-01 00:05:30 UTC ±5m',
      'after 1970-01-01 00:10:40 UTC',
    ],
  );
  assert.equal(formatWriteTime(writeTimeOf([], 5)), 'unknown');
});
