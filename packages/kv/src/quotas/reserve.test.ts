import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  ownershipLeaseId,
  PutManyRequest,
  reserveLevels,
  TxnRequest,
} from '@quorate/protocol';
import { bytes, operation, putRequest, StoreDriver } from '../testing/store-driver.ts';

const { none, half, whole } = reserveLevels;
const large = 'x'.repeat(100);
const lease = 255n;

function fullStore(version: number): StoreDriver {
  const driver = new StoreDriver();
  driver.apply({ $case: 'raiseVersion', raiseVersion: { version, isNilext: false } });
  driver.grant(lease);
  driver.put('large', large);
  driver.put('count', '9');
  const alarm = { action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: 1n };
  driver.apply({ $case: 'alarm', alarm });
  return driver;
}

const put = (...request) => ({ $case: 'put', put: putRequest(...request) });
const grant = (TTL, fields = {}) => ({ $case: 'leaseGrant', leaseGrant: { ID: 7n, TTL, ...fields } });
const expiring = (key, value) => ({
  $case: 'putWithTtl',
  putWithTtl: { put: putRequest(key, value, { lease: 7n }), ttl: 60 },
});
const txn = (success, fields = {}) => ({ $case: 'txn', txn: TxnRequest.create({ success, ...fields }) });
const increment = (key, ttl = 0) => ({
  request: { $case: 'requestIncrement', requestIncrement: { key: bytes(key), by: 1, ttl, lease: 7n } },
});
const expiringOperation = (key, value) => ({
  request: {
    $case: 'requestPutWithTtl',
    requestPutWithTtl: { key: bytes(key), value: bytes(value), ttl: 60, lease: 7n, prevKv: false },
  },
});
const move = [operation.delete('large'), operation.put('other', large)];
const insert = operation.put('other', large);

const commands = [
  ['a put of the same size', put('large', large), whole],
  ['a put that shrinks', put('large', large.slice(1)), whole],
  ['a put that keeps the value', put('large', '', { ignoreValue: true, lease }), whole],
  ['an overwrite with 64 bytes', put('count', large.slice(0, 64)), whole],
  ['an overwrite that grows to 65 bytes', put('count', large.slice(0, 65)), none],
  ['a put of a new key', put('new'), none],
  ["a lock's key outside of a transaction", put('lock/ff', '', { lease }), none],
  ['a grant of 300 s', grant(300), whole],
  ['a grant of 301 s', grant(301), half],
  ['a grant for the TTL of keys', grant(5, { forKeys: true }), half],
  ["the grant of a lock of Quorate's client", grant(5, { ID: ownershipLeaseId(1n), forKeys: true }), whole],
  ['an overwrite with a TTL', expiring('large', large), half],
  ['a new key with a TTL', expiring('new', ''), none],
  ['an overwrite with a TTL in a transaction', txn([expiringOperation('large', large)]), half],
  ['an increment', txn([increment('count', 60)]), whole],
  ['an increment of a new key', txn([increment('new')]), none],
  ['a long new counter beside a short deletion', txn([operation.delete('count'), increment(large)]), none],
  ['a lock with a hexadecimal lease', txn([operation.put('lock/ff', 'me', { lease })]), whole],
  ['a lock with a decimal lease', txn([operation.put('lock/255', 'me', { lease })]), whole],
  ['a large lock', txn([operation.put('lock/ff', large.repeat(11), { lease })]), none],
  ['another key with a lease', txn([operation.put('cache/1', '', { lease })]), none],
  ['a move', txn(move), whole],
  ['a move in both branches', txn(move, { failure: move }), whole],
  ['a nested move', txn([operation.txn({ success: move, failure: move })]), whole],
  ['growth in the branch that does not run', txn(move, { failure: [insert] }), none],
  ['two puts for one deletion, made twice', txn([move[0], ...move, operation.put('third', large)]), none],
  ['a put for a deletion that may not run', txn([operation.txn({ failure: [move[0]] }), insert]), none],
  ['a put for a deleted range', txn([operation.delete('large', 'm'), insert]), none],
  ['a mark of 1', txn([insert], { reserveLevel: 1 }), half],
  ['a mark of 2', txn([insert], { reserveLevel: 2 }), whole],
  ['a mark that is too high', txn([insert], { reserveLevel: 2 ** 32 - 1 }), whole],
  ['a mark that is lower than the shape', txn(move, { reserveLevel: 1 }), whole],
  ['a nested mark', txn([operation.txn({ success: [insert], reserveLevel: 2 })]), none],
] as const;

for (const [name, body, level] of commands) {
  test(`${name} has the level ${level} at cluster version 7, and is refused at 6`, () => {
    const driver = fullStore(7);
    assert.equal(driver.store.reserveLevelOf(body), level);
    if (level === none) {
      assert.throws(() => driver.store.validate(body), { code: 'no-space' });
      assert.throws(() => driver.apply(body), { code: 'no-space' });
    } else driver.execute(body);
    assert.throws(() => fullStore(6).apply(body), { code: 'no-space' });
  });
}

test('a full store judges each put of a batch by itself', () => {
  const driver = fullStore(7);
  driver.apply({ $case: 'openSession', openSession: { id: 1n, idleMs: 1000 } });
  const putMany = PutManyRequest.create({
    ...{ session: 1n, firstIncomplete: 1, sequences: [1, 2, 3], nonces: [1, 1, 1] },
    keys: ['new', 'large', 'large'].map(bytes),
    values: ['', '', large].map(bytes),
  });
  const { outcomes } = driver.execute({ $case: 'putMany', putMany });
  assert.deepEqual(
    outcomes.map((outcome) => outcome.code ?? outcome),
    ['no-space', 4, 'no-space'],
  );
});
