import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PutManyRequest, QuotaChange } from '@quorate/protocol';
import { encodeCommand } from '../commands/command.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { restoredContent } from '../snapshot/snapshot-restoration.ts';
import { Store } from '../store.ts';
import { asSource, chunksOf, noPause } from '../testing/snapshot-source.ts';
import { bytes, deleteRequest, operation, putRequest, StoreDriver, text } from '../testing/store-driver.ts';
import { countStepKeys } from '../mvcc/quota-table.ts';

function change(prefix: string, fields: Partial<QuotaChange>) {
  return { $case: 'quotaChange', quotaChange: QuotaChange.create({ prefix: bytes(prefix), ...fields }) };
}

function start(quotas = {}, engine = new MemoryEngine(), options = {}): StoreDriver {
  const driver = new StoreDriver(Store.open(engine, options));
  driver.apply({ $case: 'raiseVersion', raiseVersion: { version: 7, isNilext: false } });
  driver.apply({ $case: 'openSession', openSession: { id: 1n, idleMs: 1000 } });
  for (const [prefix, limits] of Object.entries(quotas)) driver.execute(change(prefix, limits));
  return driver;
}

/** The keys and bytes of each quota. */
function usage({ store }: { store: Store }) {
  return Object.fromEntries(store.quotas.list().map((each) => [text(each.prefix), [each.keys, each.bytes]]));
}

function assertExceeds(driver: StoreDriver, prefix: string, write: () => unknown): void {
  const before = driver.store.digest();
  assert.throws(write, { code: 'quota-exceeded', prefix });
  assert.equal(driver.store.digest(), before, 'the write has no effect');
}

const increment = (key, by) => ({
  request: { $case: 'requestIncrement', requestIncrement: { key: bytes(key), by, ttl: 0, lease: 0n } },
});
const stamp = (sequence) => ({ session: 1n, sequence, firstIncomplete: 1, nonce: 1 });
const numbered = (number) => `a/${String(number).padStart(5, '0')}`;

test('a quota needs a prefix of 1 to 256 bytes and a limit, and there are at most 1,024', () => {
  const driver = start();
  const invalid = [change('', { maxKeys: 1 }), change('x'.repeat(257), { maxKeys: 1 }), change('a', {})];
  invalid.push(change('', { removes: true }), change('a', { maxKeys: 1, maxBytes: 2 ** 53 }));
  for (const body of invalid) assert.throws(() => driver.execute(body), { code: 'invalid-quota' });
  for (let number = 0; number < 1024; number++)
    driver.execute(change(String(number).padStart(256), { maxKeys: 1 }));
  assert.throws(() => driver.execute(change('a', { maxKeys: 1 })), { code: 'too-many-quotas' });
  const existing = '0'.padStart(256);
  assert.equal(driver.execute(change(existing, { maxBytes: 5 })).existed, true);
  assert.partialDeepStrictEqual(driver.store.quotas.list()[0], { maxBytes: 5, maxKeys: undefined });
  assert.equal(driver.execute(change(existing, { removes: true })).existed, true);
  assert.equal(driver.execute(change(existing, { removes: true })).existed, false);
  driver.execute(change(existing, { onlyCounts: true }));
  assert.equal(driver.store.quotas.size, 1023, 'a late step of the count does not bring a quota back');
});

test('0 is a limit, and an absent limit is none, also after a restart', async () => {
  const engine = new MemoryEngine();
  await start({ a: { maxKeys: 0 }, b: { maxBytes: 0 }, c: { maxKeys: 1 } }, engine).store.close();
  const driver = new StoreDriver(Store.open(engine));
  for (const key of ['a', 'b']) assertExceeds(driver, key, () => driver.put(key));
  driver.put('c', 'x'.repeat(10_000));
  assert.equal(driver.store.quotas.refusalsOf(bytes('a')), 1);
});

test('every kind of write fills a prefix exactly, and is refused beyond the limit', () => {
  const driver = start({ 'a/': { maxBytes: 8 } });
  driver.put('a/1', '9');
  driver.put('a/2', 'x');
  const putWithTtl = { put: putRequest('a/2', 'xx', { lease: 5n }), ttl: 9 };
  assertExceeds(driver, 'a/', () => driver.put('a/2', 'xx'));
  assertExceeds(driver, 'a/', () => driver.execute({ $case: 'putWithTtl', putWithTtl }));
  assertExceeds(driver, 'a/', () => driver.txn({ success: [operation.put('b'), increment('a/1', 1)] }));
  const nested = operation.txn({ success: [operation.put('a/3')] });
  assertExceeds(driver, 'a/', () => driver.txn({ success: [nested] }));
  driver.txn({ success: [increment('a/1', -1)], failure: [nested] });
  driver.put('a/2', '', { ignoreValue: true });
  driver.put('a', 'outside');
  driver.put('a0', 'outside');
  assert.deepEqual(usage(driver), { 'a/': [2, 8] });
});

test('a deleted key makes room for its transaction once, and a deleted range does not', () => {
  const driver = start({ 'a/': { maxKeys: 1 } });
  driver.put('a/1');
  const [deletion, second, third] = [operation.delete('a/1'), operation.put('a/2'), operation.put('a/3')];
  assertExceeds(driver, 'a/', () => driver.txn({ success: [deletion, deletion, second, third] }));
  assertExceeds(driver, 'a/', () => driver.txn({ success: [operation.delete('a/', 'a/2'), second] }));
  driver.txn({ success: [second, deletion] });
  assert.deepEqual(usage(driver), { 'a/': [1, 3] });
});

test('a prefix above its limit can shrink, and nested quotas all apply', () => {
  const driver = start({ '\xff': { maxKeys: 2 }, '\xff\xff': { maxBytes: 100 } });
  driver.put('\xff\xff1', 'long');
  driver.put('\xff2');
  assertExceeds(driver, '\xff', () => driver.put('\xff\xff3'));
  driver.execute(change('\xff\xff', { maxBytes: 1 }));
  assertExceeds(driver, '\xff\xff', () => driver.put('\xff\xff1', 'longer'));
  driver.put('\xff\xff1', 'sm');
  assert.deepEqual(usage(driver), { '\xff': [2, 7], '\xff\xff': [1, 5] });
});

test("marked transactions and etcd's locks may exceed a limit by their part of a sixteenth", () => {
  const driver = start({ 'a/': { maxKeys: 64 } });
  driver.grant(255n);
  let count = 0;
  const fill = (reserveLevel) => {
    const insert = () => driver.txn({ success: [operation.put(numbered(count))], reserveLevel });
    assert.throws(
      () => {
        for (; ; count++) insert();
      },
      { code: 'quota-exceeded' },
    );
    return count;
  };
  assert.deepEqual([fill(undefined), fill(1)], [64, 66]);
  const lock = operation.put('a/lock/ff', '', { lease: 255n });
  assertExceeds(driver, 'a/', () => driver.txn({ success: [lock, operation.put('a/data')] }));
  driver.txn({ success: [lock] });
  assert.deepEqual([fill(2), fill(1000)], [67, 67]);
});

test('the reserve of a quota that is set below the usage lies above the lowest usage since, also after a restart', async () => {
  const engine = new MemoryEngine();
  let driver = start({}, engine);
  let count = 0;
  const insert = (reserveLevel) => driver.txn({ success: [operation.put(numbered(count))], reserveLevel });
  for (; count < 640; count++) insert(undefined);
  driver.execute(change('a/', { maxKeys: 100, maxBytes: 1000 }));
  driver.execute(change('a/', { onlyCounts: true }));
  await driver.store.close();
  driver = new StoreDriver(Store.open(engine));
  assertExceeds(driver, 'a/', () => insert(undefined));
  for (; count < 660; count++) insert(1);
  assertExceeds(driver, 'a/', () => insert(1));
  driver.execute(change('a/', { maxKeys: 100, maxBytes: 1000 }));
  assertExceeds(driver, 'a/', () => insert(1));
  driver.execute(change('a/', { maxKeys: 0 }));
  for (; count < 680; count++) insert(1);
  assertExceeds(driver, 'a/', () => insert(1));

  const deleteFrom = (number) =>
    driver.execute({
      $case: 'deleteRange',
      deleteRange: deleteRequest(numbered(number), 'a0'),
    });
  deleteFrom(320);
  for (count = 320; count < 330; count++) insert(1);
  assertExceeds(driver, 'a/', () => insert(1));
  deleteFrom(0);
  assertExceeds(driver, 'a/', () => insert(2));
});

test('a batch of puts is refused put by put, and the end of a lease makes room', () => {
  const driver = start({ 'a/': { maxKeys: 2 } });
  driver.grant(5n);
  driver.put('a/0', '', { lease: 5n });
  const keys = ['a/1', 'a/2', 'a/1', 'b'].map(bytes);
  const numbers = { session: 1n, firstIncomplete: 1, sequences: [1, 2, 3, 4], nonces: [1, 1, 1, 1] };
  const putMany = PutManyRequest.create({ ...numbers, keys, values: keys });
  const { outcomes } = driver.execute({ $case: 'putMany', putMany });
  assert.deepEqual(
    outcomes.map((outcome) => outcome.prefix ?? outcome),
    [3, 'a/', 4, 5],
  );
  driver.revoke(5n);
  assert.deepEqual(usage(driver), { 'a/': [1, 6] });
});

test('a retry gets the first answer with its prefix, after a restart and after the quota has gone', async () => {
  const engine = new MemoryEngine();
  const first = start({ 'a/': { maxKeys: 0 } }, engine);
  const check = (driver) => {
    const put = { $case: 'put', put: putRequest('a/1') };
    assert.throws(() => driver.apply(put, stamp(1)), { code: 'quota-exceeded', prefix: 'a/' });
    assert.equal(driver.apply(change('a/', { removes: true }), stamp(2)).existed, true);
  };
  check(first);
  await first.store.close();
  check(new StoreDriver(Store.open(engine)));
});

test('the first count takes steps, follows concurrent writes, and survives a restore', async () => {
  const source = start();
  const total = 2 * countStepKeys + 10;
  for (let number = 0; number < total; number++) source.put(numbered(number), 'v');
  source.delete(numbered(1));
  source.execute(change('a/', { maxKeys: total }));
  assert.deepEqual([usage(source), [...source.store.quotas.uncounted]], [{ 'a/': [512, 512 * 8] }, ['a/']]);
  for (const number of [0, countStepKeys, countStepKeys + 1, total - 1]) source.delete(numbered(number));
  for (const number of [1, total]) source.put(numbered(number), 'longer');
  const chunks = chunksOf(source.store.openSnapshot());
  const restoration = { appliedIndex: 1, appliedTerm: 1, bumpRevision: 5, markCompacted: true };
  const store = Store.open(new MemoryEngine());
  await store.install(
    restoredContent(() => asSource(chunks), restoration),
    noPause,
  );
  for (const driver of [source, new StoreDriver(store)]) {
    for (const isCounting of [true, false]) {
      driver.execute(change('a/', { onlyCounts: true }));
      assert.partialDeepStrictEqual(driver.store.quotas.list(), [{ isCounting, maxKeys: total }]);
    }
    assert.deepEqual(usage(driver), { 'a/': [total - 3, (total - 3) * 8 + 10] });
    assert.equal(driver.store.quotas.uncounted.size, 0);
  }
});

test('a slice has one step of a count, and readers do not see the usage of a partial deletion', () => {
  const driver = start({ 'a/': { maxKeys: 100 } }, new MemoryEngine(), { deletionSliceKeys: 4 });
  for (let number = 0; number < 20; number++) driver.put(numbered(number));
  const { store } = driver;
  const step = change('a/', { onlyCounts: true });
  const entries = [step, step, { $case: 'deleteRange', deleteRange: deleteRequest('a/', 'a0') }].map(
    (body, at) => ({ index: store.appliedIndex + 1 + at, term: 1, data: encodeCommand({ body }) }),
  );
  assert.equal(store.applySlice(entries).length, 1);
  assert.equal(store.applySlice(entries).length, 1);
  while (store.applySlice(entries).length === 0) assert.deepEqual(usage(driver), { 'a/': [20, 140] });
  assert.deepEqual(usage(driver), { 'a/': [0, 0] });
});

test('the digest covers the quotas', () => {
  const digests = [{}, { a: { maxKeys: 1 } }, { a: { maxKeys: 2 } }].map((each) =>
    start(each).store.digest(),
  );
  assert.equal(new Set(digests).size, 3);
});
