import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { HistoryMeter } from './history-meter.ts';
import { operation, StoreDriver } from '../testing/store-driver.ts';

const everything = { maxChanges: Infinity, enoughBytes: Infinity, precisionBytes: 1 };

function measure({ store }: StoreDriver, limits: object = {}): HistoryMeter {
  store.history.measure({ ...everything, ...limits });
  return store.history;
}

/** The bytes of all records that are not compacted. */
function weigh({ store }: StoreDriver): number {
  while (!store.removeCompacted(1000));
  return store.sizeInUseBytes;
}

test('keys that were written once are no history', () => {
  const driver = new StoreDriver();
  for (let number = 0; number < 10; number++) driver.put(`key ${number}`, 'value');
  const history = measure(driver);
  assert.deepEqual([history.bytes, history.isComplete, history.revisionThatFrees(1)], [0, true, 0]);
});

test('a call stops at its limits, and the next one continues there', () => {
  const driver = new StoreDriver();
  for (let round = 0; round < 10; round++) driver.put('key', 'x'.repeat(1000));
  const kilobytes = (limits: object): number => Math.floor(measure(driver, limits).bytes / 1000);
  assert.equal(kilobytes({ maxChanges: 3 }), 2);
  assert.equal(kilobytes({ enoughBytes: 5000 }), 5);
  assert.equal(kilobytes({}), 9);
  assert.equal(measure(driver).revisionThatFrees(3000), 5);
});

const key = fc.constantFrom('b', 'c', 'd', 'e');
const value = fc.nat(2000).map((length) => 'x'.repeat(length));
/** `part` is how much of the history is compacted after the round. */
const round = fc.record({
  keys: fc.tuple(key, key, key),
  values: fc.tuple(value, value, value),
  maxChanges: fc.nat(6),
  part: fc.constantFrom(0, 0, 0.3, 0.7, 1),
});

test('it predicts what a compaction frees, after overwrites, deletions and ends of leases', () => {
  const property = fc.property(fc.array(round, { maxLength: 8 }), (rounds) => {
    const driver = new StoreDriver();
    const { store } = driver;
    for (const { keys, values, maxChanges, part } of rounds) {
      driver.grant(1n);
      driver.put(keys[0], values[0], { lease: 1n });
      driver.txn({ success: [operation.put('a', values[1]), operation.delete(keys[1])] });
      measure(driver, { maxChanges });
      driver.put(keys[2], values[2]);
      driver.revoke(1n);
      if (part === 0) continue;
      const before = { predicted: measure(driver).bytes, actual: weigh(driver) };
      driver.compact(store.compactedRevision + Math.ceil((store.revision - store.compactedRevision) * part));
      const left = measure(driver).bytes;
      const excess = before.predicted - left - (before.actual - weigh(driver));
      // The meter adds 8 bytes to each record, and a round writes up to 5.
      assert.ok(
        excess >= 0 && excess <= 8 * 5 * rounds.length && excess % 8 === 0,
        `${excess} bytes too many`,
      );
      if (part === 1) assert.equal(left, 0);
    }
  });
  fc.assert(property, { numRuns: 30 });
});

test('it skips what was compacted before it has read it', () => {
  const driver = new StoreDriver();
  for (let round = 0; round < 10; round++) driver.put('key', 'x'.repeat(1000));
  measure(driver, { maxChanges: 2 });
  driver.compact(driver.store.revision - 2);
  weigh(driver);
  assert.equal(Math.floor(measure(driver).bytes / 1000), 2);
});
