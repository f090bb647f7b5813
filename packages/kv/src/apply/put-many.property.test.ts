import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  auth,
  type AuthChange,
  AuthUserAddRequest,
  LeaseGrantRequest,
  type PutManyRequest,
  TxnRequest,
} from '@quorate/protocol';
import fc from 'fast-check';
import { batchedWritesOf } from '../commands/batched-writes.ts';
import { bytes, deleteRequest, operation, StoreDriver } from '../testing/store-driver.ts';
import { WatchDriver } from '../testing/watch-driver.ts';
import { thisMember } from '../commands/this-member.ts';

const runs = 100 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
const session = 7n;
const ada = { user: 'ada', revision: 1000 };

/** Mostly `usual`, so that most requests have nothing but new and valid puts. */
function mostly<Value>(usual: fc.Arbitrary<Value>, ...rare: readonly Value[]): fc.Arbitrary<Value> {
  return fc.oneof({ weight: 12, arbitrary: usual }, { weight: 1, arbitrary: fc.constantFrom(...rare) });
}

const put = fc.record({
  key: mostly(fc.constantFrom('a', 'b', 'leased'), '', 'secret'),
  /** How far its sequence is ahead of the one before. A session's window has 16,384. */
  step: mostly(fc.constant(1), 0, -1, -3, 2, 16_380, 16_383),
  nonce: mostly(fc.constant(5), 6),
});

const request = fc.record({
  puts: fc.array(put, { maxLength: 4 }),
  /** How far the first write without an answer is behind the last one of the request before. */
  awaited: mostly(fc.constantFrom(-1, 0, 1, 3), -2, -3, 20_000),
  isFull: mostly(fc.constant(false), true),
  isValueMissing: mostly(fc.constant(false), true),
});

/** A store with a session, a key with a lease, and a watcher. `ada` may not write `secret`. */
function setUp(): { readonly driver: StoreDriver; readonly watch: WatchDriver } {
  const driver = new StoreDriver();
  const watch = new WatchDriver(driver.store);
  watch.create('a');
  driver.apply({ $case: 'openSession', openSession: { id: session, idleMs: 100 } });
  driver.apply({ $case: 'leaseGrant', leaseGrant: LeaseGrantRequest.create({ ID: 1n, TTL: 60 }) });
  driver.put('leased', '', { lease: 1n });
  return { driver, watch };
}

function enableAuthentication(driver: StoreDriver): void {
  const perm = { permType: auth.Permission_Type.WRITE, key: bytes('a'), rangeEnd: bytes('m') };
  const changes: NonNullable<AuthChange['change']>[] = [
    { $case: 'userAdd', userAdd: AuthUserAddRequest.create({ name: 'root', hashedPassword: 'hash' }) },
    { $case: 'userAdd', userAdd: AuthUserAddRequest.create({ name: 'ada', hashedPassword: 'hash' }) },
    { $case: 'roleAdd', roleAdd: { name: 'team' } },
    { $case: 'userGrantRole', userGrantRole: { user: 'root', role: 'root' } },
    { $case: 'userGrantRole', userGrantRole: { user: 'ada', role: 'team' } },
    { $case: 'roleGrantPermission', roleGrantPermission: { name: 'team', perm } },
    { $case: 'enable', enable: {} },
  ];
  for (const change of changes) driver.apply({ $case: 'authChange', authChange: { change } });
}

function setFull(driver: StoreDriver, isFull: boolean): void {
  const action = isFull ? AlarmAction.ACTIVATE : AlarmAction.DEACTIVATE;
  const alarm = AlarmRequest.create({ action, alarm: AlarmType.NOSPACE });
  driver.apply({ $case: 'alarm', alarm }, undefined, thisMember);
}

function applyAsPutMany(driver: StoreDriver, putMany: PutManyRequest): unknown[] {
  const response = driver.apply({ $case: 'putMany', putMany }, undefined, ada);
  assert(response.$case === 'putMany');
  return response.outcomes.map((outcome) => (typeof outcome === 'number' ? outcome : outcome.code));
}

function applyAsBatch(driver: StoreDriver, putMany: PutManyRequest): unknown[] {
  const writeBatch = { writes: batchedWritesOf(putMany, ada), isAcknowledged: false };
  const response = driver.apply({ $case: 'writeBatch', writeBatch });
  assert(response.$case === 'writeBatch');
  return response.outcomes.map((outcome) => {
    if (!outcome.ok) return outcome.error.code;
    assert(outcome.response.$case === 'put');
    return outcome.response.put.header?.revision;
  });
}

test('put-many means the same as a batch of its puts', () => {
  fc.assert(
    fc.property(fc.array(request, { minLength: 1 }), fc.boolean(), (requests, isGuarded) => {
      const [many, batch] = [setUp(), setUp()];
      if (isGuarded) for (const { driver } of [many, batch]) enableAuthentication(driver);
      let last = 0;
      for (const { puts, awaited, isFull, isValueMissing } of requests) {
        const firstIncomplete = Math.max(0, last - awaited);
        const sequences = puts.map(({ step }) => (last = Math.max(0, last + step)));
        const values = sequences.map((each) => bytes(`${each}`)).slice(isValueMissing ? 1 : 0);
        const [keys, nonces] = [puts.map(({ key }) => bytes(key)), puts.map(({ nonce }) => nonce)];
        const putMany = { session, firstIncomplete, keys, values, sequences, nonces };
        for (const { driver } of [many, batch]) setFull(driver, isFull);
        assert.deepEqual(applyAsPutMany(many.driver, putMany), applyAsBatch(batch.driver, putMany));
        const [one, other] = [many, batch].map(({ driver: { store }, watch }) => ({
          digest: store.digest(),
          puts: store.operations.puts,
          leased: [...(store.lease(1n)?.keys ?? [])],
          told: watch.told(),
        }));
        assert.deepEqual(one, other);
      }
    }),
    { numRuns: runs },
  );
});

test('put-many refuses a put whose number another kind of write has', () => {
  const { driver } = setUp();
  const stamp = { session, sequence: 1, firstIncomplete: 1, nonce: 5 };
  driver.apply({ $case: 'deleteRange', deleteRange: deleteRequest('a') }, stamp);
  const putMany = { ...stamp, keys: [bytes('a')], values: [bytes('1')], sequences: [1], nonces: [5] };
  assert.deepEqual(applyAsPutMany(driver, putMany), ['session-shared']);
});

test('put-many takes no more puts than there is room for answers', () => {
  const [many, batch] = [applyAsPutMany, applyAsBatch].map((apply) => {
    const { driver } = setUp();
    driver.put('large', 'x'.repeat(60_000));
    const txn = TxnRequest.create({ success: [operation.range('large')] });
    // Their answers take all of the 128 MiB but less than one of them.
    const filled = 2_300;
    for (let sequence = 1; sequence <= filled; sequence += 1) {
      driver.apply({ $case: 'txn', txn }, { session, sequence, firstIncomplete: 1, nonce: 5 });
    }
    const sequences = Array.from({ length: 600 }, (_, index) => filled + 1 + index);
    const keys = sequences.map(() => bytes('b'));
    return apply(driver, { session, firstIncomplete: 1, keys, values: keys, sequences, nonces: sequences });
  });
  assert.deepEqual(many, batch);
  assert.deepEqual([many?.[0], many?.at(-1)], [4, 'too-many-answers']);
});
