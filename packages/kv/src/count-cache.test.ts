import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CountCache, type KeyCounter } from './count-cache.ts';
import type { KeyRange } from './key-range.ts';
import { readAtOnce, type SlicedRead } from './sliced-read.ts';
import { operation, rangeRequest, StoreDriver } from './testing/store-driver.ts';

function keyOf(number: number): string {
  return String(number).padStart(5, '0');
}

function storeWith(keys: number): StoreDriver {
  const driver = new StoreDriver();
  for (let number = 0; number < keys; number += 1) driver.put(keyOf(number));
  return driver;
}

test('pages in any order have the count of their revision and their end, while keys come and go', () => {
  const driver = storeWith(2000);
  const { revision } = driver.store;
  for (const first of [0, 10, 10, 700, 300, 1499, 1990, 5]) {
    driver.delete(keyOf(first + 20), keyOf(first + 30));
    driver.put(`${keyOf(first + 40)}+`);
    const start = keyOf(first);
    assert.equal(driver.range(start, '\0', { revision, limit: 5 }).count, 2000 - first);
    assert.equal(driver.range(start, keyOf(1500), { revision, limit: 5 }).count, Math.max(0, 1500 - first));
    assert.equal(driver.range(start, '\0', { countOnly: true }).count, driver.keys(start, '\0').length);
  }
  driver.compact(revision + 1);
  assert.throws(() => driver.range(keyOf(5), '\0', { revision, limit: 5 }), { code: 'compacted' });
});

test('only the first page of a list needs several slices', () => {
  const driver = storeWith(20_000);
  const { revision } = driver.store;
  driver.delete('\0', '\0'); // Keys that have changed take longer to count.
  const pausesFrom = (first: number): number =>
    [...driver.store.reads.range(rangeRequest(keyOf(first), '\0', { revision, limit: 10 }))].length;
  assert.deepEqual([0, 10, 40].map(pausesFrom), [2, 0, 0]);
});

test('a count in the middle of a transaction is not taken for that of its revision', () => {
  const driver = storeWith(3);
  const count = operation.range('\0', '\0', { countOnly: true });
  driver.txn({ success: [operation.put('a'), count, operation.put('b')] });
  assert.equal(driver.range('\0', '\0', { countOnly: true }).count, 5);
});

test('forgets the counts that were not used for longest, and keeps none with long keys', () => {
  let counted: KeyRange | null = null;
  const counter: KeyCounter = {
    *count(range): SlicedRead<number> {
      counted = range;
      yield;
      return 0;
    },
  };
  const cache = new CountCache();
  const isKnown = (revision: number, start = 'a'): boolean => {
    readAtOnce(cache.count(counter, { start, end: null }, revision));
    return counted?.end !== null;
  };
  for (let revision = 1; revision <= 256; revision += 1) isKnown(revision);
  assert.deepEqual(
    [1, 257, 1, 2].map((revision) => isKnown(revision)),
    [true, false, true, false],
  );
  const long = 'x'.repeat(5000);
  assert.deepEqual([isKnown(300, long), isKnown(300, long)], [false, false]);
});
