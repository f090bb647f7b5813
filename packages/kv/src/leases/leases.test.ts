import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { RangeRequest, TxnRequest } from '@quorate/protocol';
import { type CommandBody, encodeCommand } from '../commands/command.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { Store } from '../store.ts';
import { assertRefused } from '../testing/assert-refused.ts';
import { compare, operation, putRequest, StoreDriver, text } from '../testing/store-driver.ts';
import { asSource, noPause } from '../testing/snapshot-source.ts';
import { LeaseTable } from './lease-table.ts';

function keysOf(driver: StoreDriver, id: bigint): string[] | undefined {
  const lease = driver.store.lease(id);
  return lease && [...lease.keys].sort();
}

describe('a lease', () => {
  test('has a unique id and a time to live', () => {
    const driver = new StoreDriver();
    driver.grant(7n, 60);
    assert.partialDeepStrictEqual(driver.store.lease(7n), { id: 7n, ttlSeconds: 60, remainingMs: 60_000 });
    assertRefused(() => driver.grant(7n, 10), 'lease-exists');
    assertRefused(() => driver.grant(8n, 9_000_000_001), 'lease-ttl-too-large');
    driver.grant(8n, 9_000_000_000);
    assert.deepEqual([driver.store.lease(7n)?.ttlSeconds, driver.store.revision], [60, 1]);
  });

  test('deletes its keys when it ends, in order and in one revision', () => {
    const driver = new StoreDriver();
    driver.grant(7n);
    for (const key of ['c', 'a', 'b']) driver.put(key, '', { lease: 7n });
    driver.put('d');
    assert.equal(driver.revoke(7n).header?.revision, 6);
    assert.deepEqual(driver.keys('\0', '\0'), ['d']);
    assert.deepEqual(driver.keys('\0', '\0', { revision: 5 }), ['a', 'b', 'c', 'd']);
    assert.equal(driver.store.lease(7n), undefined);
    assertRefused(() => driver.revoke(7n), 'lease-not-found');
  });

  test('without keys ends without a new revision', () => {
    const driver = new StoreDriver();
    driver.grant(7n);
    assert.equal(driver.revoke(7n).header?.revision, 1);
  });

  test('may be granted again after its end, and has no keys then', () => {
    const driver = new StoreDriver();
    driver.grant(7n);
    driver.put('a', '', { lease: 7n });
    driver.revoke(7n);
    driver.grant(7n, 5);
    assert.deepEqual([keysOf(driver, 7n), driver.store.lease(7n)?.ttlSeconds], [[], 5]);
  });
});

describe('a key', () => {
  test('belongs to the lease of its last put', () => {
    const driver = new StoreDriver();
    driver.grant(7n);
    driver.grant(8n);
    driver.put('a', '', { lease: 7n });
    driver.put('a', '', { lease: 8n });
    assert.deepEqual([keysOf(driver, 7n), keysOf(driver, 8n)], [[], ['a']]);
    driver.put('a', 'x', { ignoreLease: true });
    assert.deepEqual([driver.get('a').lease, keysOf(driver, 8n)], [8n, ['a']]);
    driver.put('a');
    assert.deepEqual(keysOf(driver, 8n), []);
    driver.revoke(8n);
    assert.equal(driver.value('a'), '');
  });

  test('leaves its lease when it is deleted', () => {
    const driver = new StoreDriver();
    driver.grant(7n);
    driver.put('a', '', { lease: 7n });
    driver.delete('a');
    assert.deepEqual(keysOf(driver, 7n), []);
    driver.put('a');
    driver.revoke(7n);
    assert.deepEqual(driver.keys('\0', '\0'), ['a']);
  });

  test('cannot be attached to a lease that does not exist, not even in a transaction', () => {
    const driver = new StoreDriver();
    assertRefused(() => driver.put('a', '', { lease: 7n }), 'lease-not-found');
    const success = [operation.put('a'), operation.put('b', '', { lease: 7n })];
    assertRefused(() => driver.txn({ success }), 'lease-not-found');
    assert.deepEqual([driver.keys('\0', '\0'), driver.store.revision], [[], 1]);
    driver.grant(7n);
    driver.txn({ success });
    assert.deepEqual(keysOf(driver, 7n), ['b']);
    const succeeded = driver.txn({ compare: [compare('b', 0, 4, { $case: 'lease', lease: 7n })] });
    assert.equal(succeeded.succeeded, true);
  });
});

describe('a decision that a leader makes by its clock', () => {
  test('ends a lease in its own term only', () => {
    const driver = new StoreDriver();
    driver.grant(7n);
    driver.put('a', '', { lease: 7n });
    driver.execute({ $case: 'leaseRevoke', leaseRevoke: { id: 7n, expiredInTerm: 2 } });
    assert.deepEqual(keysOf(driver, 7n), ['a']);
    driver.execute({ $case: 'leaseRevoke', leaseRevoke: { id: 7n, expiredInTerm: 1 } });
    assert.deepEqual([driver.store.lease(7n), driver.value('a')], [undefined, null]);
  });

  test('ends several leases, each in its own revision, and skips those that are gone', () => {
    const driver = new StoreDriver();
    for (const id of [7n, 8n, 9n]) driver.grant(id);
    driver.put('a', '', { lease: 7n });
    driver.put('b', '', { lease: 9n });
    driver.put('c', '', { lease: 9n });
    const ids = [9n, 404n, 8n, 7n, 9n];
    driver.execute({ $case: 'expireLeases', expireLeases: { term: 2, ids } });
    assert.equal([...driver.store.leases()].length, 3);
    const { revision } = driver.store;
    driver.execute({ $case: 'expireLeases', expireLeases: { term: 1, ids } });
    assert.deepEqual([[...driver.store.leases()], driver.store.revision], [[], revision + 2]);
    const between = RangeRequest.create({
      key: Uint8Array.of(0),
      rangeEnd: Uint8Array.of(0),
      revision: revision + 1,
    });
    assert.equal(driver.store.range(between).count, 1);
  });

  test('is ignored after a change of the leader', () => {
    const store = Store.open(new MemoryEngine());
    const bodies: [number, CommandBody][] = [
      [1, { $case: 'leaseGrant', leaseGrant: { ID: 7n, TTL: 60 } }],
      [3, { $case: 'leaseRevoke', leaseRevoke: { id: 7n, expiredInTerm: 1 } }],
      [3, { $case: 'leaseCheckpoint', leaseCheckpoint: { term: 2, leases: [{ id: 7n, remainingMs: 5 }] } }],
    ];
    for (const [offset, [term, body]] of bodies.entries()) {
      store.apply([{ index: offset + 1, term, data: encodeCommand({ requestId: undefined, body }) }]);
    }
    assert.equal(store.lease(7n)?.remainingMs, 60_000);
  });

  test('sets the remaining time in its own term only, and never above the granted time', () => {
    const driver = new StoreDriver();
    driver.grant(7n, 60);
    const checkpoint = (term: number, remainingMs: number): void => {
      const leases = [
        { id: 7n, remainingMs },
        { id: 9n, remainingMs },
      ];
      driver.execute({ $case: 'leaseCheckpoint', leaseCheckpoint: { term, leases } });
    };
    checkpoint(2, 10_000);
    assert.equal(driver.store.lease(7n)?.remainingMs, 60_000);
    checkpoint(1, 10_000);
    assert.equal(driver.store.lease(7n)?.remainingMs, 10_000);
    checkpoint(1, 70_000);
    assert.equal(driver.store.lease(7n)?.remainingMs, 60_000);
    assert.equal(driver.store.lease(9n), undefined);
  });
});

test('a put with a time to live grants a lease, or changes nothing', () => {
  const driver = new StoreDriver();
  const put = (key: string, lease: bigint, ignoreValue = false): void => {
    const request = putRequest(key, '', { lease, ignoreValue });
    driver.execute({ $case: 'putWithTtl', putWithTtl: { put: request, ttl: 60 } });
  };
  put('a', 7n);
  assert.deepEqual([keysOf(driver, 7n), driver.get('a').lease], [['a'], 7n]);
  assertRefused(() => put('b', 7n), 'lease-exists');
  assertRefused(() => put('b', 8n, true), 'key-not-found');
  assert.deepEqual(
    [driver.keys('\0', '\0'), driver.store.lease(8n), driver.store.revision],
    [['a'], undefined, 2],
  );
});

test('leases and their keys are restored when a store is opened', async () => {
  const engine = new MemoryEngine();
  const driver = new StoreDriver(Store.open(engine));
  for (const id of [7n, 8n, -9n]) driver.grant(id);
  driver.put('a', '', { lease: 7n });
  driver.put('b', '', { lease: 8n });
  driver.put('b', '', { lease: -9n });
  driver.put('c', '', { lease: 7n });
  driver.delete('c');
  const leases = [{ id: -9n, remainingMs: 5 }];
  driver.execute({ $case: 'leaseCheckpoint', leaseCheckpoint: { term: 1, leases } });
  driver.revoke(8n);
  const digest = driver.store.digest();
  await driver.store.close();
  const reopened = new StoreDriver(Store.open(engine));
  assert.deepEqual(
    [7n, 8n, -9n].map((id) => keysOf(reopened, id)),
    [['a'], undefined, ['b']],
  );
  assert.equal(reopened.store.lease(-9n)?.remainingMs, 5);
  assert.equal(reopened.store.digest(), digest);
  reopened.revoke(-9n);
  assert.deepEqual(
    reopened.range('\0', '\0').kvs.map((kv) => text(kv.key)),
    ['a'],
  );
  assert.notEqual(reopened.store.digest(), digest);
});

test('the digest depends on every property of a lease', () => {
  const digests = [
    (): void => undefined,
    (driver: StoreDriver): void => driver.grant(7n),
    (driver: StoreDriver): void => driver.grant(8n),
    (driver: StoreDriver): void => driver.grant(7n, 61),
    (driver: StoreDriver): void => {
      driver.grant(7n);
      const leases = [{ id: 7n, remainingMs: 5 }];
      driver.execute({ $case: 'leaseCheckpoint', leaseCheckpoint: { term: 1, leases } });
    },
  ].map((happen) => {
    const driver = new StoreDriver();
    happen(driver);
    return driver.store.digest();
  });
  assert.equal(new Set(digests).size, digests.length);
});

describe('a wall-clock lease', () => {
  /** Applies a command with a wall-clock time, and returns the leases that it has ended. */
  function apply(store: Store, body: CommandBody): readonly bigint[] {
    const data = encodeCommand({ requestId: undefined, body, dateMs: 1_000 });
    const [result] = store.apply([{ index: store.appliedIndex + 1, term: 1, data }]);
    assert.equal(result?.outcome.ok, true);
    return result.endedLeases ?? [];
  }

  test('ends with its last key, but not in the middle of a transaction', () => {
    const store = Store.open(new MemoryEngine());
    apply(store, { $case: 'putWithTtl', putWithTtl: { put: putRequest('a', '', { lease: 7n }), ttl: 60 } });
    assert.equal(store.lease(7n)?.endDateMs, 61_000);
    const success = [operation.delete('a'), operation.put('b', '', { lease: 7n })];
    assert.deepEqual(apply(store, { $case: 'txn', txn: TxnRequest.create({ success }) }), []);
    assert.deepEqual(apply(store, { $case: 'put', put: putRequest('b') }), [7n]);
  });

  test('is kept without its key from the revision on at which the cluster leaves version 4', async () => {
    const store = Store.open(new MemoryEngine());
    for (const [version, lease] of [
      [4, 7n],
      [5, 8n],
    ] as const) {
      apply(store, { $case: 'raiseVersion', raiseVersion: { version, isNilext: false } });
      apply(store, { $case: 'putWithTtl', putWithTtl: { put: putRequest('a', '', { lease }), ttl: 60 } });
      apply(store, { $case: 'put', put: putRequest('a') });
    }
    const copy = Store.open(new MemoryEngine());
    await copy.install(asSource(store.openSnapshot().chunks()), noPause);
    assert.deepEqual(
      [copy.versions.version4EndRevision, copy.emptiedLease(7n), copy.emptiedLease(8n)],
      [3, undefined, { ttlSeconds: 60, endDateMs: 61_000 }],
    );
  });

  test('stores the end that it had before the clock was set back', () => {
    const table = new LeaseTable();
    table.beginCommand(900_000);
    table.grant(7n, 60, 'shared');
    table.beginCommand(1_000);
    table.checkpoint(7n, 50_000);
    const restored = new LeaseTable();
    restored.restore(table.takeMetadata().facts);
    assert.partialDeepStrictEqual(restored.get(7n), { endDateMs: 51_000, formerEndDateMs: 960_000 });
  });

  test('that is shared waits a minute for keys, and then ends at a checkpoint', () => {
    const store = Store.open(new MemoryEngine());
    for (const ID of [7n, 8n])
      apply(store, { $case: 'leaseGrant', leaseGrant: { ID, TTL: 600, forKeys: true } });
    for (const lease of [7n, 8n]) apply(store, { $case: 'put', put: putRequest('a', '', { lease }) });
    const ended = [599_000, 300_000].map((remainingMs) => {
      const leases = [7n, 8n].map((id) => ({ id, remainingMs }));
      return apply(store, { $case: 'leaseCheckpoint', leaseCheckpoint: { term: 1, leases } });
    });
    assert.deepEqual(ended, [[], [7n]]);
  });
});
