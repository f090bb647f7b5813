import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  Compare,
  Compare_CompareResult as Result,
  Compare_CompareTarget as Target,
  ownershipLeaseId,
  PutManyRequest,
  QuotaChange,
  reserveLevels,
  TxnRequest,
} from '@quorate/protocol';
import { encodeCommand } from '../commands/command.ts';
import { bytes, operation, putRequest, StoreDriver } from '../testing/store-driver.ts';

const { none, half, threeQuarters, whole } = reserveLevels;
const large = 'x'.repeat(100);
const [lease, longLease, leaseOfKeys, endedLease] = [255n, 301n, 302n, 303n];

function fullStore(version: number): StoreDriver {
  let driver = new StoreDriver();
  driver.apply({ $case: 'raiseVersion', raiseVersion: { version, isNilext: false } });
  driver.grant(lease, 300);
  driver.grant(longLease, 301);
  const body = grant(60, { ID: leaseOfKeys, forKeys: true });
  const data = encodeCommand({ requestId: undefined, body, dateMs: 1000 });
  driver.store.apply([{ index: driver.store.appliedIndex + 1, term: 1, data }]);
  driver = new StoreDriver(driver.store);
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

const absent = (fields = {}) => Compare.create({ key: bytes('leader'), target: Target.CREATE, ...fields });
const claim = (compare = absent(), fields = { lease }, value = 'me') =>
  txn([operation.put('leader', value, fields)], { compare: [compare] });
const version = (number) => ({ target: Target.VERSION, targetUnion: { $case: 'version', version: number } });
const address = operation.put('members/a', large, { lease });

/** Each command with its levels at the cluster versions 7 and 8. */
const changedCommands = [
  ['a lock with a fixed name', claim(), none, whole],
  ['a lock that compares the version', claim(absent(version(0))), none, whole],
  [
    'a lock whose version must be below 1',
    claim(absent({ ...version(1), result: Result.LESS })),
    none,
    whole,
  ],
  ['a lock that compares the last change', claim(absent({ target: Target.MOD })), none, whole],
  ['a lock of 1 KiB', claim(absent(), { lease }, 'x'.repeat(1018)), none, whole],
  ['a lock above 1 KiB', claim(absent(), { lease }, 'x'.repeat(1019)), none, none],
  ['a lock on a lease of 301 s', claim(absent(), { lease: longLease }), none, none],
  ['a new key with a short TTL', claim(absent(), { lease: leaseOfKeys }), none, none],
  ['a new key without a lease', claim(absent(), { lease: 0n }), none, none],
  ['an ephemeral key that may exist', claim(absent({ result: Result.NOT_EQUAL })), none, half],
  ['an ephemeral key if another key is absent', claim(absent({ key: bytes('other') })), none, half],
  ['two ephemeral keys', txn([...claim().txn.success, address], { compare: [absent()] }), none, half],
  [
    'an ephemeral key if a key exists',
    txn([], { compare: [absent()], failure: claim().txn.success }),
    none,
    half,
  ],
  ['a lock beside a lasting key', txn([...claim().txn.success, insert], { compare: [absent()] }), none, none],
  ["a server's address", put('members/a', large, { lease }), none, half],
  [
    'a lock that is named after a long lease',
    txn([operation.put('lock/12d', '', { lease: longLease })]),
    whole,
    whole,
  ],
  [
    "the long lease of a lock of Quorate's client",
    grant(600, { ID: ownershipLeaseId(1n), forKeys: true }),
    half,
    whole,
  ],
  ['an overwrite', put('large', large), whole, threeQuarters],
  [
    'an overwrite beside a lock',
    txn([operation.put('lock/ff', '', { lease }), operation.put('count', '1')]),
    whole,
    threeQuarters,
  ],
  ['an overwrite with a TTL', expiring('large', large), half, half],
  ['a move', txn(move), whole, threeQuarters],
  ['a move with a mark of 1', txn(move, { reserveLevel: 1 }), whole, threeQuarters],
  ['a move with a mark of 2', txn(move, { reserveLevel: 2 }), whole, whole],
] as const;

for (const [name, body, ...levels] of changedCommands) {
  test(`${name} has the level ${levels[0]} at cluster version 7, and ${levels[1]} at 8`, () => {
    for (const [at, level] of levels.entries()) {
      const driver = fullStore(7 + at);
      assert.equal(driver.store.reserveLevelOf(body), level);
      if (level === none) assert.throws(() => driver.apply(body), { code: 'no-space' });
      else driver.execute(body);
    }
  });
}

test('a full store tells the owner of a lock with a fixed name that its lease has ended', () => {
  for (const body of [claim(absent(), { lease: endedLease }), put('members/a', '', { lease: endedLease })])
    assert.throws(() => fullStore(8).apply(body), { code: 'lease-not-found' });
});

test('ephemeral keys get the whole reserve while they are few', () => {
  const driver = fullStore(8);
  const levelOf = (body) => driver.store.reserveLevelOf(body, 2);
  driver.execute(claim());
  driver.execute(put('count', '1', { lease: longLease }));
  assert.deepEqual([txn([address]), put('large', large), put('new')].map(levelOf), [
    whole,
    threeQuarters,
    none,
  ]);
  driver.execute(txn([address]));
  assert.equal(levelOf(put('members/b', '', { lease })), half);
  driver.execute(put('members/a', ''));
  assert.equal(levelOf(put('members/b', '', { lease })), whole);
});

for (const [clusterVersion, expected] of [
  [7, [0, 0]],
  [8, [2, 2]],
] as const) {
  test(`a full prefix takes ${expected[0]} addresses and then ${expected[1]} locks at cluster version ${clusterVersion}`, () => {
    const driver = new StoreDriver();
    driver.apply({ $case: 'raiseVersion', raiseVersion: { version: clusterVersion, isNilext: false } });
    driver.grant(lease);
    driver.execute({
      $case: 'quotaChange',
      quotaChange: QuotaChange.create({ prefix: bytes('a/'), maxKeys: 64 }),
    });
    const fill = (bodyOf) => {
      for (let count = 0; ; count++) {
        try {
          driver.execute(bodyOf(count));
        } catch (error) {
          assert.equal(error.code, 'quota-exceeded');
          return count;
        }
      }
    };
    assert.equal(
      fill((number) => put(`a/data/${number}`)),
      64,
    );
    const addresses = fill((number) => put(`a/members/${number}`, '', { lease }));
    const locks = fill((number) =>
      txn([operation.put(`a/lock-${number}`, '', { lease })], {
        compare: [absent({ key: bytes(`a/lock-${number}`) })],
      }),
    );
    assert.deepEqual([addresses, locks], expected);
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
