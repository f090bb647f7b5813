import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { RangeRequest } from '@quorate/protocol';
import type { EngineView } from '../engine/engine.ts';
import { MemoryIndexFile } from '../engine/index-file.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { Store } from '../store.ts';
import type { StoreOptions } from '../store-options.ts';
import { encodeState, initialState } from '../store-state.ts';
import { bytes, StoreDriver } from '../testing/store-driver.ts';

const options: StoreOptions = { commitMaxEntries: 1, checkpoint: { minRecords: 1, partMaxKeys: 3 } };
/** No further checkpoints, so that a start needs the one that is there. */
const withoutCheckpoints: StoreOptions = { checkpoint: { minRecords: 1_000_000, partMaxKeys: 3 } };

/** An engine whose content remains like that of a file, and which notes from which position on headers are read. */
class RereadEngine extends MemoryEngine {
  readonly file: MemoryIndexFile;
  readonly firstPositions: number[] = [];

  constructor(file = new MemoryIndexFile()) {
    super(file);
    this.file = file;
  }

  override openView(): EngineView {
    const view = super.openView();
    return {
      facts: () => view.facts(),
      headers: (firstPosition = 1) => {
        this.firstPositions.push(firstPosition);
        return view.headers(firstPosition);
      },
      records: () => view.records(),
      close: () => view.close(),
    };
  }
}

/** Writes keys with several versions, some deletions and leases. */
function fill(driver: StoreDriver): void {
  driver.execute({ $case: 'leaseGrant', leaseGrant: { ID: 7n, TTL: 60 } });
  for (let number = 0; number < 20; number++) driver.put(`k${number % 10}`, `${number}`);
  driver.put('leased', '', { lease: 7n });
  driver.delete('k3');
}

/** Calls `tidy` until a checkpoint is complete. */
function writeCheckpoint(engine: RereadEngine, driver: StoreDriver): void {
  const before = engine.file.content;
  for (let steps = 0; steps < 100; steps++) {
    driver.store.tidy();
    if (engine.file.content !== before) return;
  }
  assert.fail('no checkpoint is due');
}

/** All that can be read from a store, at each revision. It commits nothing, which could change the checkpoint. */
function contentOf(store: Store): unknown {
  const leases = [...store.leases()].map(({ id, keys }) => [id, [...keys].toSorted()]);
  const all = { key: bytes('\0'), rangeEnd: bytes('\0') };
  const ranges: unknown[] = [];
  for (let revision = Math.max(1, store.compactedRevision); revision <= store.revision; revision++) {
    ranges.push(store.range(RangeRequest.create({ ...all, revision })));
  }
  return [store.appliedIndex, leases, ranges];
}

/** Opens a store that does not use the checkpoint. */
function openRebuilt(engine: RereadEngine): Store {
  const { content } = engine.file;
  engine.file.content = [];
  const store = Store.open(engine, withoutCheckpoints);
  engine.file.content = content;
  return store;
}

describe('the index file', () => {
  test('spares a start the headers of all records before it', () => {
    const engine = new RereadEngine();
    const driver = new StoreDriver(Store.open(engine, options));
    fill(driver);
    writeCheckpoint(engine, driver);
    assert.ok(engine.file.content.length > 2);
    const { nextPosition } = driver.store;
    driver.put('k1', 'newer');
    driver.put('new');
    driver.delete('leased');
    engine.firstPositions.length = 0;
    const store = Store.open(engine, withoutCheckpoints);
    assert.deepEqual(engine.firstPositions, [nextPosition]);
    assert.equal(store.isIndexFileDamaged, false);
    assert.deepEqual(contentOf(store), contentOf(openRebuilt(engine)));
  });

  test('is not used if any part of it is damaged, missing, repeated or old', () => {
    const engine = new RereadEngine();
    const driver = new StoreDriver(Store.open(engine, options));
    fill(driver);
    writeCheckpoint(engine, driver);
    const old = engine.file.content;
    for (let number = 0; number < 10; number++) driver.put('k1', `newer ${number}`);
    writeCheckpoint(engine, driver);
    const good = engine.file.content;
    const expected = contentOf(driver.store);
    const open = (content: readonly Uint8Array[]): Store => {
      engine.file.content = [...content];
      const store = Store.open(engine, withoutCheckpoints);
      assert.deepEqual(contentOf(store), expected);
      return store;
    };
    assert.equal(open(good).isIndexFileDamaged, false);
    assert.ok(open(old).isIndexFileDamaged);
    assert.ok(open([]).isIndexFileDamaged);
    good.forEach((part, number) => {
      assert.ok(open(good.toSpliced(number, 1)).isIndexFileDamaged);
      assert.ok(open(good.toSpliced(number, 0, part)).isIndexFileDamaged);
      assert.ok(open(good.slice(0, number)).isIndexFileDamaged);
      for (let at = 0; at < part.length; at += 13) {
        const flipped = part.slice();
        flipped[at] = (part[at] ?? 0) ^ 0x10;
        assert.ok(open(good.with(number, flipped)).isIndexFileDamaged);
        assert.ok(open(good.with(number, part.subarray(0, at))).isIndexFileDamaged);
      }
    });
  });

  test('may be interrupted by a crash at any point, with writes and a compaction in between', () => {
    for (let steps = 0; steps < 40; steps++) {
      const engine = new RereadEngine();
      const driver = new StoreDriver(Store.open(engine, options));
      fill(driver);
      for (let step = 0; step < steps; step++) {
        driver.store.tidy();
        if (step % 3 === 0) driver.put(`k${step % 13}`, 'between');
        if (step === 7) driver.delete('k5');
        if (step === 12) driver.compact(driver.store.revision);
      }
      const expected = contentOf(driver.store);
      const store = Store.open(engine, withoutCheckpoints);
      assert.deepEqual(contentOf(store), expected, `after ${steps} steps`);
      const next = new StoreDriver(store);
      next.put('k1', 'after the crash');
      next.compact(store.revision);
      while (!store.removeCompacted(5));
      const { keys } = store.sizes;
      const rebuilt = openRebuilt(engine);
      assert.deepEqual([contentOf(store), keys], [contentOf(rebuilt), rebuilt.sizes.keys]);
    }
  });

  test('does not bring a key back whose deletion was compacted after the checkpoint', () => {
    const engine = new RereadEngine();
    const driver = new StoreDriver(Store.open(engine, options));
    fill(driver);
    writeCheckpoint(engine, driver);
    driver.delete('k1');
    driver.put('k2', 'last');
    driver.compact(driver.store.revision);
    while (!driver.store.removeCompacted(100));
    const store = Store.open(engine, withoutCheckpoints);
    assert.deepEqual(new StoreDriver(store).keys('k1', 'k3'), ['k2']);
    assert.equal(store.isIndexFileDamaged, false, 'the checkpoint ended with the deletion');
  });

  test('does not bring a key back whose deletion was compacted between two parts', () => {
    const engine = new RereadEngine();
    const checkpoint = { minRecords: 1, partMaxKeys: 1 };
    const driver = new StoreDriver(Store.open(engine, { ...options, checkpoint }));
    driver.put('a', '1');
    driver.put('a', '2');
    driver.delete('a');
    driver.put('b');
    // The first part has room for two versions.
    driver.store.tidy();
    driver.compact(driver.store.revision);
    while (!driver.store.removeCompacted(100));
    writeCheckpoint(engine, driver);
    const store = Store.open(engine, withoutCheckpoints);
    assert.equal(store.isIndexFileDamaged, false);
    assert.deepEqual(new StoreDriver(store).keys('a', 'z', { keysOnly: true }), ['b']);
  });

  test('does not keep keys in the index whose records were removed after the checkpoint', () => {
    const engine = new RereadEngine();
    const driver = new StoreDriver(Store.open(engine, options));
    fill(driver);
    writeCheckpoint(engine, driver);
    driver.compact(driver.store.revision);
    driver.put('last');
    driver.compact(driver.store.revision);
    while (!driver.store.removeCompacted(100));
    const { keys } = driver.store.sizes;
    const store = Store.open(engine, withoutCheckpoints);
    assert.equal(store.sizes.keys, keys + 1, 'the deleted key is in the file');
    assert.equal(store.sizes.existingKeys, driver.store.sizes.existingKeys);
    while (!store.removeCompacted(100));
    assert.equal(store.sizes.keys, keys);
  });

  test('is not used after a release that does not know it has changed the store', () => {
    const engine = new RereadEngine();
    const driver = new StoreDriver(Store.open(engine, options));
    fill(driver);
    writeCheckpoint(engine, driver);
    const { appliedIndex, revision, nextPosition } = driver.store;
    const state = encodeState({ ...initialState, appliedIndex: appliedIndex + 1, revision, nextPosition });
    engine.commit({ records: [], removedPositions: [], facts: [state], removedFacts: [] });
    engine.firstPositions.length = 0;
    Store.open(engine, withoutCheckpoints);
    assert.deepEqual(engine.firstPositions, [1]);
  });

  test('is not used after a release that does not know it has only removed records', () => {
    const engine = new RereadEngine();
    const driver = new StoreDriver(Store.open(engine, options));
    driver.put('a');
    driver.put('b');
    writeCheckpoint(engine, driver);
    const { nextPosition } = driver.store;
    driver.delete('a');
    const removedPositions = [nextPosition - 2, nextPosition];
    engine.commit({ records: [], removedPositions, facts: [], removedFacts: [] });
    const store = Store.open(engine, withoutCheckpoints);
    assert.deepEqual(new StoreDriver(store).keys('a', 'z', { keysOnly: true }), ['b']);
  });

  test('is written in short steps even if there are many newer keys', () => {
    const engine = new RereadEngine();
    const checkpoint = { minRecords: 1, partMaxKeys: 1 };
    const driver = new StoreDriver(Store.open(engine, { ...options, checkpoint }));
    driver.put('a');
    driver.put('b');
    driver.store.tidy();
    for (let number = 100; number < 200; number++) driver.put(`c${number}`);
    for (let steps = 0; steps < 20; steps++) driver.store.tidy();
    assert.deepEqual(engine.file.content, []);
    writeCheckpoint(engine, driver);
    assert.equal(engine.file.content.length, 2);
  });

  test('has more parts if the keys are long', async () => {
    const engine = new RereadEngine();
    const driver = new StoreDriver(Store.open(engine, { checkpoint: { minRecords: 1, partMaxKeys: 100 } }));
    for (let number = 10; number < 50; number++) driver.put(`${number}`.padEnd(100_000, 'x'));
    const expected = contentOf(driver.store);
    await driver.store.close();
    for (const part of engine.file.content) assert.ok(part.length < 1_200_000);
    const store = Store.open(engine, withoutCheckpoints);
    assert.equal(store.isIndexFileDamaged, false);
    assert.deepEqual(contentOf(store), expected);
  });

  test('is also written if a few keys have many versions', () => {
    const engine = new RereadEngine();
    const checkpoint = { minRecords: 10, partMaxKeys: 3 };
    const driver = new StoreDriver(Store.open(engine, { checkpoint }));
    for (let number = 0; number < 9; number++) driver.put('k', `${number}`);
    driver.store.tidy();
    assert.deepEqual(engine.file.content, []);
    driver.put('k', 'last');
    writeCheckpoint(engine, driver);
  });

  for (const [when, putsPerTick, due] of [
    ['a quarter of a busy', 20, 400],
    ['a sixteenth of a quiet', 1, 100],
  ] as const) {
    test(`is written again only when ${when} store's versions is new`, () => {
      const engine = new RereadEngine();
      const driver = new StoreDriver(
        Store.open(engine, { checkpoint: { minRecords: 1, partMaxKeys: 2048 } }),
      );
      for (let number = 0; number < 1600; number++) driver.put('k', `${number}`);
      writeCheckpoint(engine, driver);
      const { content } = engine.file;
      for (let number = 1; number <= due; number++) {
        driver.put('k', `${number}`);
        if (number % putsPerTick === 0) driver.store.tidy();
        assert.equal(engine.file.content !== content, number === due);
      }
    });
  }

  test('shrinks without further writes when most of it is compacted, also after a restart', () => {
    const engine = new RereadEngine();
    const before = new StoreDriver(Store.open(engine, options));
    for (let number = 0; number < 100; number++) before.put('k', `${number}`);
    writeCheckpoint(engine, before);
    const driver = new StoreDriver(Store.open(engine, options));
    driver.compact(driver.store.revision);
    writeCheckpoint(engine, driver);
    const { content } = engine.file;
    assert.equal(content.length, 1);
    driver.store.tidy();
    assert.equal(engine.file.content, content);
  });

  test('is not written again when a small part of its versions is compacted', () => {
    const engine = new RereadEngine();
    const driver = new StoreDriver(Store.open(engine, options));
    for (let number = 0; number < 200; number++) driver.put('k');
    writeCheckpoint(engine, driver);
    const { content } = engine.file;
    driver.compact(50);
    while (driver.store.tidy());
    assert.equal(engine.file.content, content);
  });

  test('stays valid while regular compaction keeps a window of history', () => {
    const engine = new RereadEngine();
    const driver = new StoreDriver(Store.open(engine, options));
    for (let round = 0; round < 72; round++) {
      driver.put('counter');
      driver.put(`visit/${round}`);
      driver.delete(`visit/${round}`);
      if (round >= 24) {
        driver.compact(driver.store.revision - 72);
        while (!driver.store.removeCompacted(100));
        Store.open(engine, withoutCheckpoints);
        assert.ok((engine.firstPositions.at(-1) ?? 0) > driver.store.nextPosition - 24);
      }
      while (driver.store.tidy());
    }
  });

  test('has short and long keys, which answers return as they were put', async () => {
    const engine = new RereadEngine();
    const driver = new StoreDriver(Store.open(engine, options));
    fill(driver);
    const keys = [32, 33, 64, 65, 1025, 20_000].map((length) => `${length}`.padStart(length, 'z'));
    for (const key of keys) driver.put(key, 'value', { lease: 7n });
    await driver.store.close();
    const store = Store.open(engine, withoutCheckpoints);
    assert.equal(engine.firstPositions.at(-1), store.nextPosition);
    const { kvs } = store.range(RangeRequest.create({ key: bytes('z'), rangeEnd: bytes('\0') }));
    assert.deepEqual(
      kvs.map(({ key }) => Buffer.from(key).toString()),
      keys,
    );
  });

  test('is completed when the store is closed', async () => {
    const engine = new RereadEngine();
    const driver = new StoreDriver(Store.open(engine, options));
    fill(driver);
    const expected = contentOf(driver.store);
    await driver.store.close();
    engine.firstPositions.length = 0;
    const store = Store.open(engine, withoutCheckpoints);
    assert.deepEqual(engine.firstPositions, [store.nextPosition]);
    assert.deepEqual(contentOf(store), expected);
  });
});
