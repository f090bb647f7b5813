import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAtOnce } from '../sliced-read.ts';
import { Compactor } from './compactor.ts';
import { removalsAfter } from './pace.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { KeyIndex } from '../index/key-index.ts';
import { LeaseTable } from '../leases/lease-table.ts';
import { initialState } from '../store-state.ts';
import { Store } from '../store.ts';
import { bytes, StoreDriver } from '../testing/store-driver.ts';
import { VersionedMap } from '../mvcc/versioned-map.ts';

/** A map with the given number of keys, each with two versions. */
function twoVersions(keys: number): VersionedMap {
  const map = new VersionedMap(new MemoryEngine(), new KeyIndex(), new LeaseTable(), initialState, 0);
  for (let round = 0; round < 2; round++) {
    for (let index = 0; index < keys; index++) {
      const key = `${index}`.padStart(6, '0');
      map.put(bytes(key), bytes(''), 0n);
      map.endStep();
    }
  }
  return map;
}

test('a step stops at its limits of records and keys, and the next one continues there', () => {
  const map = twoVersions(10);
  const compactor = new Compactor(map, 0);
  map.compact(map.revision);
  assert.deepEqual(compactor.step(3, 100), [1, 2, 3]);
  assert.deepEqual(compactor.step(100, 2), [4, 5]);
  assert.equal(compactor.isDone, false);
  assert.deepEqual(compactor.step(100, 100), [6, 7, 8, 9, 10]);
  assert.equal(compactor.isDone, true);
  assert.equal(compactor.removedRevision, map.revision);
  assert.deepEqual(compactor.step(100, 100), []);
});

test('keys without versions are removed from the index', () => {
  const map = twoVersions(10);
  readAtOnce(map.delete({ start: '000003', end: '000007' }, () => undefined));
  map.endStep();
  map.put(bytes('z'), bytes(''), 0n);
  map.endStep();
  const compactor = new Compactor(map, 0);
  map.compact(map.revision);
  while (!compactor.isDone) {
    assert.ok(compactor.step(1, 1).length <= 1);
  }
  assert.equal(map.index.size, 7);
});

test('a compaction during a walk is done by the next one', () => {
  const map = twoVersions(3);
  const compactor = new Compactor(map, 0);
  map.compact(5);
  assert.deepEqual(compactor.step(1, 100), [1]);
  map.compact(6);
  assert.deepEqual(compactor.step(100, 100), []);
  assert.equal(compactor.removedRevision, 5);
  assert.deepEqual(compactor.step(100, 100), [2]);
  assert.equal(compactor.isDone, true);
});

test('nothing is done without a compaction, nor for one that was completed earlier', () => {
  const map = twoVersions(3);
  assert.deepEqual(new Compactor(map, 0).step(100, 100), []);
  map.compact(7);
  assert.equal(new Compactor(map, 7).isDone, true);
});

test('a large batch removes more records than it has written', () => {
  assert.equal(removalsAfter(40, 5000), 10_000);
});

test('a store that is killed after each step does not repeat the same steps for ever', async () => {
  const engine = new MemoryEngine();
  const driver = new StoreDriver(Store.open(engine));
  for (let key = 0; key < 4500; key++) driver.put(`${key}`);
  for (let version = 0; version < 1000; version++) driver.put('last');
  driver.compact(driver.store.revision);
  await driver.store.sync();
  for (let run = 0; run < 2; run++) Store.open(engine).tidy();
  assert.equal(engine.readFrom(1, Infinity).length, 4501);
});

test('a start reaches deleted keys at the end of the index, although there are replaced versions', () => {
  const map = twoVersions(3000);
  readAtOnce(map.delete({ start: '002990', end: null }, () => undefined));
  map.endStep();
  map.put(bytes('000000'), bytes(''), 0n);
  map.endStep();
  map.compact(map.revision);
  assert.equal(new Compactor(map, 0).skipRemoved().length, 3000 + 2 * 10 + 1);
  assert.equal(map.index.size, 2990);
});
