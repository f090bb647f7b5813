import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UsageError } from '../options.ts';
import { parseComparisonOptions } from './comparison-options.ts';

test('etcd can be left out', () => {
  assert.equal(parseComparisonOptions([])?.etcd, true);
  assert.equal(parseComparisonOptions(['--no-etcd'])?.etcd, false);
});

test('--help starts no run', () => {
  assert.equal(parseComparisonOptions(['--help']), null);
});

test('an error names the wrong option', () => {
  for (const [args, words] of [
    [['--connections', '0'], '--connections'],
    [['--connections', '50', '--in-flight', '49'], '--in-flight'],
    [['--duration', 'long'], '--duration'],
    [['--members', '2'], '--members'],
    [['--replication', 'quick'], '--replication'],
    [['--engine', 'tape'], '--engine'],
    [['--only', 'idle,busy'], '--only'],
    [['--sped', '3'], '--sped'],
    [['extra'], 'extra'],
  ] as const) {
    assert.throws(
      () => parseComparisonOptions(args),
      (error) => error instanceof UsageError && error.message.includes(words),
    );
  }
});
