import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownershipLeaseId, QuotaChange } from '@quorate/protocol';
import { clusterVersionMax } from '../commands/cluster-version.ts';
import { encodeCommand } from '../commands/command.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { Store } from '../store.ts';
import { assertRefused } from '../testing/assert-refused.ts';
import { asSource, chunksOf, noPause } from '../testing/snapshot-source.ts';
import { bytes, StoreDriver } from '../testing/store-driver.ts';
import { restoredContent, revocationOfSnapshot } from './snapshot-restoration.ts';

function start(version: number = clusterVersionMax, options = {}): StoreDriver {
  const driver = StoreDriver.withOptions(options);
  if (version > 1) driver.apply({ $case: 'raiseVersion', raiseVersion: { version, isNilext: false } });
  return driver;
}

async function restore({ store: source }: StoreDriver, bumpRevision = 1_000) {
  const chunks = chunksOf(source.openSnapshot());
  const open = () => asSource(chunks);
  const restoration = { appliedIndex: 1, appliedTerm: 1, bumpRevision, markCompacted: bumpRevision > 0 };
  const store = Store.open(new MemoryEngine());
  await store.install(restoredContent(open, restoration), noPause);
  return { restored: new StoreDriver(store), revoked: await revocationOfSnapshot(open, bumpRevision) };
}

function changeQuota(driver: StoreDriver, prefix: string, fields: Partial<QuotaChange>): void {
  const quotaChange = QuotaChange.create({ prefix: bytes(prefix), ...fields });
  driver.execute({ $case: 'quotaChange', quotaChange });
}

function withLeases(version?: number): StoreDriver {
  const driver = start(version);
  driver.grant(1n, 10);
  driver.grant(-2n, 300);
  driver.grant(3n, 301);
  for (const key of ['leader', 'made permanent', 'moved', 'released']) driver.put(key, 'a', { lease: 1n });
  driver.put('made permanent');
  driver.put('moved', '', { lease: 3n });
  driver.delete('released');
  driver.put('taken');
  driver.put('taken', 'b', { lease: -2n });
  return driver;
}

for (let version = 1; version <= clusterVersionMax; version += 1) {
  test(`at version ${version}, a bump removes the keys that short leases hold now, and those leases`, async () => {
    const source = withLeases(version);
    const { restored, revoked } = await restore(source);
    assert.deepEqual(revoked, { leases: 2, keys: 2, ttlSeconds: 300 });
    assert.deepEqual(restored.keys('\0', '\0'), ['made permanent', 'moved']);
    assert.equal(restored.store.revision, source.store.revision + 1_000);
    assert.deepEqual([...restored.store.lease(3n).keys], ['moved']);
    for (const lease of [1n, -2n])
      assertRefused(() => restored.put('leader', 'a', { lease }), 'lease-not-found');
    assert.equal(restored.put('leader', 'b').header.revision, restored.get('leader').createRevision);
  });
}

test('without a bump, nothing is revoked', async () => {
  const { restored, revoked } = await restore(withLeases(), 0);
  assert.deepEqual(revoked, { leases: 0, keys: 0, ttlSeconds: 0 });
  assert.deepEqual(restored.keys('\0', '\0'), ['leader', 'made permanent', 'moved', 'taken']);
  assert.equal(restored.store.lease(1n).ttlSeconds, 10);
});

test('a short lease without keys is revoked, because its owner may have taken a lock later', async () => {
  const source = start();
  source.grant(1n, 30);
  const { restored, revoked } = await restore(source);
  assert.deepEqual(revoked, { leases: 1, keys: 0, ttlSeconds: 30 });
  assert.equal(restored.store.lease(1n), undefined);
});

test('a key with a short TTL stays, and the lock of an ownership lease does not', async () => {
  const { store } = start();
  const leases = { cached: 1n, lock: ownershipLeaseId(1n) };
  for (const ID of Object.values(leases)) {
    const body = { $case: 'leaseGrant', leaseGrant: { ID, TTL: ID === 1n ? 60 : 5, forKeys: true } } as const;
    store.apply([{ index: store.appliedIndex + 1, term: 1, data: encodeCommand({ body, dateMs: 1_000 }) }]);
  }
  const source = new StoreDriver(store);
  for (const [key, lease] of Object.entries(leases)) source.put(key, '', { lease });
  const { restored, revoked } = await restore(source);
  assert.deepEqual(revoked, { leases: 1, keys: 1, ttlSeconds: 5 });
  assert.deepEqual(restored.keys('\0', '\0'), ['cached']);
});

test('quotas count as after a revocation, also nested, exceeded and partly counted ones', async () => {
  const source = start(clusterVersionMax, { countStepKeys: 4 });
  source.grant(1n);
  for (let number = 0; number < 10; number += 1) {
    for (const prefix of ['a/', 'a/b/', 'c/'])
      source.put(`${prefix}${number}`, 'x'.repeat(number), { lease: BigInt(number % 2) });
  }
  for (const prefix of ['a/', 'a/b/', 'c/']) changeQuota(source, prefix, { maxKeys: 3 });
  for (let step = 0; step < 6; step += 1)
    for (const prefix of ['a/', 'a/b/']) changeQuota(source, prefix, { onlyCounts: true });
  const { restored } = await restore(source);
  source.revoke(1n);
  const counters = ({ store }) => ['a/', 'a/b/', 'c/'].map((prefix) => store.quotas.get(prefix));
  assert.deepEqual(counters(restored), counters(source));
  assert.partialDeepStrictEqual(counters(restored), [{ keys: 10, excessKeys: 7 }, { keys: 5 }, { keys: 2 }]);
  changeQuota(restored, 'c/', { onlyCounts: true });
  assert.partialDeepStrictEqual(counters(restored)[2], { keys: 5, bytes: 35, uncountedFrom: null });
});

test('leases that fill many chunks are all revoked', async () => {
  const source = start();
  for (let id = 1n; id <= 6_000n; id += 1n) {
    source.grant(id, id % 2n === 0n ? 20 : 3_600);
    source.put(`key ${id}`, '', { lease: id });
  }
  const { restored, revoked } = await restore(source);
  assert.deepEqual(revoked, { leases: 3_000, keys: 3_000, ttlSeconds: 20 });
  assert.deepEqual(restored.keys('\0', '\0'), (await restore(restored)).restored.keys('\0', '\0'));
  assert.equal(restored.range('\0', '\0').count, 3_000);
});
