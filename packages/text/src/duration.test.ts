import assert from 'node:assert/strict';
import test from 'node:test';
import { formatDuration, parseDuration } from './duration.ts';

test('times have units, and a plain number has the default unit of its option', () => {
  const texts = ['500ms', '10s', '1.5s', '1h30m', '1m0.5s', '0s'];
  assert.deepEqual(
    texts.map((text) => parseDuration(text, 's')),
    [500, 10_000, 1_500, 5_400_000, 60_500, 0],
  );
  for (const text of ['+.5s', '500.ms', '500000us', '500000\u00b5s', '500000\u03bcs', '0h0m500000000ns']) {
    assert.equal(parseDuration(text, 's'), 500, text);
  }
  assert.equal(parseDuration('1d12h', 's'), 36 * 3_600_000);
  assert.equal(parseDuration('10', 's'), 10_000);
  assert.equal(parseDuration('10', 'ms'), 10);
  for (const text of ['', 's', '5x', '-1s', '1e3', '1s5', '.s', ' 1s', '1 s']) {
    assert.equal(parseDuration(text, 's'), Number.NaN, text);
  }
});

test('a time is formatted in its largest unit, and can be parsed again', () => {
  assert.deepEqual([0, 100, 1_500, 3_000, 90_000, 7_200_000].map(formatDuration), [
    '0ms',
    '100ms',
    '1500ms',
    '3s',
    '90s',
    '2h',
  ]);
});
