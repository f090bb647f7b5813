import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UsageError } from '../options.ts';
import { parseComparisonOptions } from './comparison-options.ts';
import { storesOf } from './rows.ts';

function storeOf(name: string, line: string) {
  return storesOf(parseComparisonOptions(line.split(' '))).find((store) => store.name === name);
}

test('the flags for watches and for a recovery shape their rows', () => {
  const watch =
    '--only watch,spread-watch --watchers 50 --keys 1,10,50 --streams 2 --in-flight 8 --warm-up 0';
  const small = storeOf('small', watch);
  assert.deepEqual(
    small.rows.filter(({ name }) => name.endsWith('watch')).map(({ title }) => title),
    ['50 watchers of one key', '50 watchers of 10 keys', '50 watchers of a key each'],
  );
  const large = storeOf('large', '--only large --rate 500 --snapshot-count 77');
  assert.deepEqual(large.flags, ['--snapshot-count=77']);
  assert.match(large.rows.at(-1).title, /^500 puts a second/);
});

test('--keys sizes the small store only if the large one is left out', () => {
  assert.equal(storeOf('small', '--only puts --keys 5').keys, 5);
  assert.equal(storeOf('small', '--only puts,ranges --keys 5').keys, 1000);
});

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
    [['--only', 'watch', '--keys', '5'], '--keys'],
    [['--only', 'spread-watch', '--watchers', '4', '--keys', '5'], '--keys'],
    [['--sped', '3'], '--sped'],
    [['extra'], 'extra'],
  ] as const) {
    assert.throws(
      () => parseComparisonOptions(args),
      (error) => error instanceof UsageError && error.message.includes(words),
    );
  }
});
