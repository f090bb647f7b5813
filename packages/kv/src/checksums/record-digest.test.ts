import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import type { Engine } from '../engine/engine.ts';
import { LmdbEngine } from '../engine/lmdb-engine.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { SqliteEngine } from '../engine/sqlite-engine.ts';
import type { DigestRange, RecordDigest } from './record-digest.ts';
import { Store } from '../store.ts';
import { withDirectory } from '../testing/engine-contract.ts';
import { StoreDriver } from '../testing/store-driver.ts';

const all: DigestRange = {
  firstPosition: 1,
  lastPosition: Infinity,
  throughRevision: Infinity,
};

function finish(digest: RecordDigest, maxRecords = 7): { crc: number; records: number } {
  let progress = digest.step(maxRecords);
  while (progress === 'unfinished') progress = digest.step(maxRecords);
  assert.equal(progress, 'finished');
  return { crc: digest.crc, records: digest.records };
}

/** Thirty keys with many versions, some of them deleted, after a compaction that is not complete. */
function usedStore(engine: Engine): StoreDriver {
  const driver = new StoreDriver(Store.open(engine));
  for (let round = 0; round < 20; round += 1) {
    for (let key = 0; key < 30; key += 1) driver.put(`key ${key}`, `value ${round}`);
    driver.delete(`key ${round}`);
  }
  driver.compact(500);
  return driver;
}

test('is the same on every engine, for steps of any size, and for any progress of compaction', async () => {
  const memory = usedStore(new MemoryEngine());
  const expected = finish(memory.store.openDigest(all));
  assert.ok(expected.records > 40);
  assert.deepEqual(finish(memory.store.openDigest(all), 1), expected);
  await withDirectory(async (directory) => {
    for (const engine of [
      SqliteEngine.open({ directory: path.join(directory, 'sqlite') }),
      LmdbEngine.open({ directory: path.join(directory, 'lmdb') }),
    ]) {
      const { store } = usedStore(engine);
      assert.deepEqual(finish(store.openDigest(all), 1000), expected);
      while (!store.removeCompacted(3)) assert.deepEqual(finish(store.openDigest(all)), expected);
      assert.deepEqual(finish(store.openDigest(all)), expected);
      await store.close();
    }
  });
});

test('depends only on the records in its range', () => {
  const driver = usedStore(new MemoryEngine());
  const { revision, nextPosition } = driver.store;
  const range = { ...all, throughRevision: revision };
  const before = finish(driver.store.openDigest(range));
  const part = { ...all, firstPosition: 560, lastPosition: nextPosition - 1 };
  const partBefore = finish(driver.store.openDigest(part));
  assert.ok(partBefore.records < finish(driver.store.openDigest(all)).records);
  driver.put('key 5', 'later');
  driver.delete('key 6');
  assert.deepEqual(finish(driver.store.openDigest(range)), before);
  assert.deepEqual(finish(driver.store.openDigest(part)), partBefore);
  assert.notDeepEqual(finish(driver.store.openDigest(all)), before);
});

test('of a revision does not change when the store is compacted at that revision', () => {
  const driver = usedStore(new MemoryEngine());
  const { store } = driver;
  const revision = 590;
  const range = { ...all, throughRevision: revision };
  const before = finish(store.openDigest(range));
  for (const compacted of [550, revision]) {
    driver.compact(compacted);
    assert.deepEqual(finish(store.openDigest(range)), before);
    while (!store.removeCompacted(10)) assert.deepEqual(finish(store.openDigest(range)), before);
    assert.deepEqual(finish(store.openDigest(range)), before);
  }
  assert.notDeepEqual(finish(store.openDigest({ ...range, throughRevision: revision + 1 })), before);
});

test('changes with a bit of a value, a bit of a header, and a missing record', () => {
  const engine = new MemoryEngine();
  const { store } = usedStore(engine);
  const sound = finish(store.openDigest(all));
  // The memory engine returns its own bytes, without a copy.
  const record = engine.read(595);
  assert.ok(record !== null);
  for (const bytes of [record.value, record.header]) {
    for (const offset of bytes.keys()) {
      bytes[offset] = (bytes[offset] ?? 0) ^ 1;
      assert.notDeepEqual(finish(store.openDigest(all)), sound, `byte ${offset}`);
      bytes[offset] = (bytes[offset] ?? 0) ^ 1;
    }
  }
  assert.deepEqual(finish(store.openDigest(all)), sound);
  engine.commit({ records: [], removedPositions: [595], facts: [], removedFacts: [] });
  assert.notDeepEqual(finish(store.openDigest(all)), sound);
});

test('is outdated when the store is compacted, or replaced by a snapshot', async () => {
  const driver = usedStore(new MemoryEngine());
  const { store } = driver;
  const first = store.openDigest(all);
  assert.equal(first.step(10), 'unfinished');
  driver.put('another');
  assert.equal(first.step(10), 'unfinished');
  driver.compact(560);
  assert.equal(first.step(10), 'outdated');

  const second = store.openDigest(all);
  assert.equal(second.step(10), 'unfinished');
  const snapshot = usedStore(new MemoryEngine()).store.openSnapshot();
  const chunks = async function* (): AsyncIterable<Uint8Array> {
    yield* snapshot.chunks();
  };
  await store.install(chunks(), async () => undefined);
  assert.equal(second.step(10), 'outdated');
});

test('includes the records before an empty value, and has the same number on every Node.js', () =>
  withDirectory(async (directory) => {
    const driver = new StoreDriver(Store.open(SqliteEngine.open({ directory })));
    driver.put('a', '1');
    driver.delete('a');
    driver.put('b', '');
    driver.put('c', '2');
    const digest = driver.store.openDigest(all);
    assert.deepEqual(finish(digest), { crc: 3_886_299_165, records: 4 });
    await driver.store.close();
  }));
