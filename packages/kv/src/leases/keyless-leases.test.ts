import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownershipLeaseId } from '@quorate/protocol';
import { MemoryIndexFile } from '../engine/index-file.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { Store } from '../store.ts';
import { asSource, noPause } from '../testing/snapshot-source.ts';
import { StoreDriver } from '../testing/store-driver.ts';
import { LeaseTable } from './lease-table.ts';

const day = 86_400;

function raise(driver: StoreDriver, version: number): StoreDriver {
  driver.apply({ $case: 'raiseVersion', raiseVersion: { version, isNilext: false } });
  return driver;
}

function grant(driver: StoreDriver, ID: bigint, user?: string, TTL = day): void {
  const author = user === undefined ? undefined : { user, revision: 1 };
  driver.apply({ $case: 'leaseGrant', leaseGrant: { ID, TTL } }, undefined, author);
}

test('a lease of more than 300 seconds counts for its user while it holds no key', () => {
  const driver = raise(new StoreDriver(), 8);
  const counts = (): number[] => ['ada', 'bob', ''].map((user) => driver.store.keylessLeases(user, true));
  grant(driver, 1n, 'ada', 301);
  grant(driver, 2n, 'ada', 300);
  grant(driver, 3n, 'bob');
  grant(driver, 4n);
  assert.deepEqual(counts(), [1, 1, 1]);
  for (const key of ['a', 'b']) driver.put(key, '', { lease: 1n });
  assert.deepEqual(counts(), [0, 1, 1]);
  driver.put('a', '', { lease: 3n });
  assert.deepEqual(counts(), [0, 0, 1]);
  driver.delete('b');
  assert.deepEqual(counts(), [1, 0, 1]);
  for (const id of [1n, 2n, 3n, 4n]) driver.revoke(id);
  assert.deepEqual(counts(), [0, 0, 0]);
});

test('below cluster version 8, a lease is stored without its user, and never counts', () => {
  const stored = (user?: string): unknown => {
    const engine = new MemoryEngine();
    const driver = raise(new StoreDriver(Store.open(engine)), 7);
    grant(driver, 1n, user);
    raise(driver, 8).store.commit();
    assert.equal(driver.store.keylessLeases(user ?? '', true), 0);
    return engine
      .openView()
      .facts()
      .find(({ name }) => name === 'lease/1')?.content;
  };
  const times = new Uint8Array(Float64Array.of(day, day * 1000).buffer);
  assert.deepEqual([stored('ada'), stored()], [times, times]);
});

test('the digest includes the user of a lease', () => {
  const digests = ['ada', 'bob'].map((user) => {
    const driver = raise(new StoreDriver(), 8);
    grant(driver, 1n, user);
    return driver.store.digest();
  });
  assert.notEqual(digests[0], digests[1]);
});

for (const minRecords of [0, 1_000]) {
  test(`a restart and a snapshot keep the counts, with an index checkpoint from ${minRecords} records on`, async () => {
    const engine = new MemoryEngine(new MemoryIndexFile());
    const driver = raise(
      new StoreDriver(Store.open(engine, { checkpoint: { minRecords, partMaxKeys: 2 } })),
      8,
    );
    const users = ['', '\uFEFFada', 'é'.repeat(128)];
    for (const [index, user] of users.entries()) {
      for (const lease of [1n, 2n, 3n].map((id) => id + 10n * BigInt(index))) {
        grant(driver, lease, user);
        driver.put(`key ${index}`, '', { lease });
      }
    }
    const digest = driver.store.digest();
    const snapshot = driver.store.openSnapshot();
    const copy = raise(new StoreDriver(), 8);
    grant(copy, 99n);
    await copy.store.install(asSource(snapshot.chunks()), noPause);
    snapshot.close();
    await driver.store.close();
    for (const store of [copy.store, Store.open(engine)]) {
      const counts = users.map((user) => store.keylessLeases(user, true));
      assert.deepEqual([counts, store.digest()], [[2, 2, 2], digest]);
    }
  });
}

test('a lease for the TTL of keys has a separate count, which a checkpoint does not lower', () => {
  const table = new LeaseTable();
  table.beginCommand(900_000, true);
  for (const id of [1n, 2n, ownershipLeaseId(1n)]) table.grant(id, day, 'shared', 'ada');
  table.beginCommand(1_000, true);
  table.checkpoint(1n, 1_000);
  const restored = new LeaseTable();
  restored.restore(table.takeMetadata().facts);
  assert.deepEqual(restored.get(1n), table.get(1n));
  for (const { keyless } of [table, restored])
    assert.deepEqual([keyless.count('ada', false), keyless.count('ada', true)], [2, 1]);

  table.attach('key', 1n);
  table.attach('key', 2n);
  table.removeEmptied(2);
  table.revive(1n);
  assert.equal(table.keyless.count('ada', false), 0, 'a lease that has lost its keys counts no longer');
});
