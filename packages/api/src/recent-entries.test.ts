import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentEntries } from './recent-entries.ts';

test('what was used lately is remembered, and there are never more entries than allowed', () => {
  const entries = new RecentEntries<number>(10);
  entries.set('used', 0);
  for (let number = 1; number <= 100; number += 1) {
    entries.set(`${number}`, number);
    assert.equal(entries.get('used'), 0);
  }
  const remembered = Array.from({ length: 100 }, (_, index) => `${index + 1}`).filter(
    (key) => entries.get(key) !== undefined,
  );
  assert(remembered.length >= 4 && remembered.length < 10, remembered.join());
  assert.equal(entries.get('100'), 100);
});

test('entries can be replaced and removed', () => {
  const entries = new RecentEntries<number>(4);
  for (const [index, key] of ['a', 'b', 'c', 'a'].entries()) entries.set(key, index);
  assert.equal(entries.get('a'), 3);
  entries.delete('a');
  assert.equal(entries.get('a'), undefined);
  entries.clear();
  assert.equal(entries.get('c'), undefined);
});
