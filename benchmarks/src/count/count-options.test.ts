import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UsageError } from '../options.ts';
import { parseCountOptions } from './count-options.ts';

test('a comparison by default has the seed of a recording', () => {
  assert.deepEqual(parseCountOptions([]), { action: 'compare', seed: 1, against: null });
  assert.deepEqual(parseCountOptions(['--record', '--reason', 'why']), {
    action: 'record',
    seed: 1,
    reason: 'why',
  });
});

test('flags that contradict each other, and an empty reason, are refused', () => {
  for (const args of [
    ['--reason', 'why'],
    ['--record', '--reason', ' '],
    ['--record', '--seed', '2'],
    ['--record', '--against', 'main'],
  ]) {
    assert.throws(() => parseCountOptions(args), UsageError, args.join(' '));
  }
});
