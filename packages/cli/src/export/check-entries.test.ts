import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NumberedEntry } from '../format/exported-lines.ts';
import { checkEntries } from './check-entries.ts';

async function* entriesOf(keys: Iterable<string>): AsyncGenerator<NumberedEntry> {
  let line = 0;
  for (const key of keys)
    yield { key: Buffer.from(key), value: Buffer.from(key), expiry: null, line: ++line };
}

test('different keys are read once, in any order', async (context) => {
  const read = context.mock.fn(() => entriesOf(['b', 'ccc', 'a']));
  assert.deepEqual(await checkEntries(read), { keys: 3, valueMaxBytes: 3, hasExpiry: false });
  assert.equal(read.mock.callCount(), 1);
});

test('the first duplicate is named, also in an input without an end', async () => {
  function* endless(): Generator<string> {
    for (;;) yield* 'abc';
  }
  for (const keys of [() => 'abcab', endless])
    await assert.rejects(
      checkEntries(() => entriesOf(keys()), 3),
      /line 4: the key a is there twice/,
    );
});

test('a key that the filter suspects wrongly is no duplicate', async () => {
  // The first reading shows the filter a duplicate, and the second has none.
  const readings = ['aab', 'acb'];
  assert.equal((await checkEntries(() => entriesOf(readings.shift()!), 1)).keys, 3);
});
