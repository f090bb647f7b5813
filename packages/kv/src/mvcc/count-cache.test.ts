import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RangeRequest_SortOrder as SortOrder } from '@quorate/protocol';
import { CountCache, type KeyCounter } from './count-cache.ts';
import { readAtOnce, type SlicedRead } from '../sliced-read.ts';
import { operation, rangeRequest, StoreDriver } from '../testing/store-driver.ts';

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
    const descending = { revision, limit: 5, sortOrder: SortOrder.DESCEND };
    assert.equal(driver.range(start, '\0', descending).count, 2000 - first);
    assert.equal(driver.range(keyOf(0), keyOf(2000 - first), descending).count, 2000 - first);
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
  const far = driver.range(keyOf(10_000), '\0', { revision, limit: 10 });
  assert.equal(far.count, 10_000, 'a page far from all others is counted anew');
  assert.deepEqual([50, 10_010, 60, 10_020].map(pausesFrom), [0, 0, 0, 0], 'two lists take turns');
  const descending = { revision, limit: 10, sortOrder: SortOrder.DESCEND };
  const pausesBelow = (end: number): number =>
    [...driver.store.reads.range(rangeRequest(keyOf(0), keyOf(end), descending))].length;
  assert.deepEqual([20_000, 19_990, 19_960].map(pausesBelow), [2, 0, 0], 'a descending list');
});

test('a count in the middle of a transaction is not taken for that of its revision', () => {
  const driver = storeWith(300);
  const count = operation.range('\0', '\0', { countOnly: true });
  driver.txn({ success: [operation.put('a'), count, operation.put('b')] });
  assert.equal(driver.range('\0', '\0', { countOnly: true }).count, 302);
});

test('forgets the oldest counts, and keeps none that are small or have long keys', () => {
  const cache = new CountCache();
  const isKnown = (revision: number, start = 'a', keys = 1000): boolean => {
    let isCounted = false;
    const counter: KeyCounter = {
      *count(): SlicedRead<number> {
        isCounted = true;
        yield;
        return keys;
      },
      countFew: () => 0,
    };
    readAtOnce(cache.count(counter, { start, end: null }, revision));
    return !isCounted;
  };
  for (let revision = 1; revision <= 257; revision += 1) isKnown(revision);
  assert.deepEqual([isKnown(2), isKnown(1)], [true, false]);
  const long = 'x'.repeat(5000);
  assert.deepEqual([isKnown(300, long), isKnown(300, long)], [false, false]);
  assert.deepEqual([isKnown(301, 'a', 10), isKnown(301, 'a', 10)], [false, false]);
});
