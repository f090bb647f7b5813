import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UsageError } from '../options.ts';
import { parseQueueOptions } from './queue-options.ts';

const parse = (line: string) => parseQueueOptions(line.split(' '));

test('by default one member runs the comparison beside both peers, and three leave out Valkey', () => {
  const { members, peers, only } = parseQueueOptions([]);
  assert.deepEqual(
    [members, peers, only],
    [1, ['valkey', 'postgres'], ['1x1', '4x1', '2x25', '4x10', '2x25-20ms', '4x10-20ms', 'adds']],
  );
  assert.deepEqual(parse('--members 3').peers, ['postgres']);
  assert.deepEqual(parse('--peers none').peers, []);
  assert.equal(parse('--help'), null);
});

test('an error names the wrong option', () => {
  for (const line of [
    '--peers valkey --members 3',
    '--peers nats',
    '--members 5',
    '--only puts',
    '--jobs 0',
  ]) {
    assert.throws(
      () => parse(line),
      (error) => error instanceof UsageError && error.message.startsWith(line.split(' ')[0]),
    );
  }
});
