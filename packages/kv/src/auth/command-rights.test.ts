import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  auth,
  type AuthChange,
  AuthUserAddRequest,
  Compare,
  LeaseGrantRequest,
  type RequestOp,
  TxnRequest,
} from '@quorate/protocol';
import type { CommandBody } from '../commands/command.ts';
import { assertRefused } from '../testing/assert-refused.ts';
import { thisMember } from '../commands/this-member.ts';
import { bytes, deleteRequest, putRequest, rangeRequest, StoreDriver } from '../testing/store-driver.ts';

const { READ, READWRITE, WRITE } = auth.Permission_Type;

/** Grants `ada` the permissions, and enables authentication. */
function storeFor(
  ...permissions: readonly (readonly [auth.Permission_Type, string, string?])[]
): StoreDriver {
  const driver = new StoreDriver();
  const change = (each: NonNullable<AuthChange['change']>): void => {
    driver.apply({ $case: 'authChange', authChange: { change: each } });
  };
  for (const name of ['root', 'ada']) {
    change({ $case: 'userAdd', userAdd: AuthUserAddRequest.create({ name, hashedPassword: 'hash' }) });
  }
  change({ $case: 'roleAdd', roleAdd: { name: 'team' } });
  change({ $case: 'userGrantRole', userGrantRole: { user: 'root', role: 'root' } });
  change({ $case: 'userGrantRole', userGrantRole: { user: 'ada', role: 'team' } });
  for (const [permType, key, rangeEnd = ''] of permissions) {
    const perm = { permType, key: bytes(key), rangeEnd: bytes(rangeEnd) };
    change({ $case: 'roleGrantPermission', roleGrantPermission: { name: 'team', perm } });
  }
  for (const [id, key] of [
    [1n, 'a'],
    [2n, 'secret'],
  ] as const) {
    driver.apply({ $case: 'leaseGrant', leaseGrant: LeaseGrantRequest.create({ ID: id, TTL: 60 }) });
    driver.put(key, 'x', { lease: id });
  }
  change({ $case: 'enable', enable: {} });
  return driver;
}

const ada = { user: 'ada', revision: 1000 };

function transaction(request: Partial<TxnRequest>): CommandBody {
  return { $case: 'txn', txn: TxnRequest.create(request) };
}

const get = (key: string): RequestOp => ({
  request: { $case: 'requestRange', requestRange: rangeRequest(key) },
});
const put = (...parameters: Parameters<typeof putRequest>): RequestOp => ({
  request: { $case: 'requestPut', requestPut: putRequest(...parameters) },
});

for (const [name, body] of Object.entries<CommandBody>({
  'put of another key': { $case: 'put', put: putRequest('b', '') },
  'put that returns the previous value': { $case: 'put', put: putRequest('a', '', { prevKv: true }) },
  'put under a lease with a key of others': { $case: 'put', put: putRequest('a', '', { lease: 2n }) },
  'deletion of a longer range': { $case: 'deleteRange', deleteRange: deleteRequest('a', 'b') },
  'deletion without an end': { $case: 'deleteRange', deleteRange: deleteRequest('a', '\0') },
  'deletion that returns the previous values': {
    $case: 'deleteRange',
    deleteRange: deleteRequest('a', '', { prevKv: true }),
  },
  'comparison with a key that may not be read': transaction({
    compare: [Compare.create({ key: bytes('a') })],
  }),
  'read in the branch that is not executed': transaction({ failure: [get('secret')] }),
  'nested put': transaction({
    success: [
      {
        request: {
          $case: 'requestTxn',
          requestTxn: TxnRequest.create({ success: [put('secret', '')] }),
        },
      },
    ],
  }),
  'nested put that returns the previous value': transaction({ success: [put('a', '', { prevKv: true })] }),
  'nested put under a lease with a key of others': transaction({ success: [put('a', '', { lease: 2n })] }),
  'end of a lease with a key of others': { $case: 'leaseRevoke', leaseRevoke: { id: 2n, expiredInTerm: 0 } },
  compaction: { $case: 'compaction', compaction: { revision: 1, physical: false } },
  'new user': {
    $case: 'authChange',
    authChange: { change: { $case: 'userAdd', userAdd: AuthUserAddRequest.create({ name: 'eve' }) } },
  },
})) {
  test(`a user who may only write the key "a" is refused: ${name}`, () => {
    const driver = storeFor([WRITE, 'a']);
    assertRefused(() => driver.apply(body, undefined, ada), 'permission-denied');
    // The command is valid, and only the permission is missing.
    driver.apply(body, undefined, { user: 'root', revision: 1000 });
  });
}

test('permissions add up to ranges, and end where they say', () => {
  const driver = storeFor([READWRITE, 'a', 'b'], [WRITE, 'b', 'c'], [READ, 'b', 'd'], [WRITE, 'x', '\0']);
  const remove = (...parameters: Parameters<typeof deleteRequest>): void => {
    driver.apply({ $case: 'deleteRange', deleteRange: deleteRequest(...parameters) }, undefined, ada);
  };
  remove('a', 'c', { prevKv: true });
  remove('x', '\0');
  remove('\xff\xff\xff');
  assertRefused(() => remove('a', 'c\0'), 'permission-denied');
  assertRefused(() => remove('w', '\0'), 'permission-denied');
  assertRefused(() => remove('x', '\0', { prevKv: true }), 'permission-denied');
  assertRefused(() => remove('\0', 'b'), 'permission-denied');
});

test('a command without an author is refused, but not one that a member proposes by itself', () => {
  const driver = storeFor();
  assertRefused(() => driver.put('a'), 'auth-revision-old');
  assertRefused(
    () => driver.apply({ $case: 'leaseRevoke', leaseRevoke: { id: 1n, expiredInTerm: 0 } }),
    'auth-revision-old',
  );
  for (const body of [
    { $case: 'compaction', compaction: { revision: 1, physical: false } },
    { $case: 'alarm', alarm: { action: 1, memberID: 1n, alarm: 1 } },
    { $case: 'leaseRevoke', leaseRevoke: { id: 1n, expiredInTerm: 1 } },
  ] as const) {
    assertRefused(() => driver.apply(body), 'auth-revision-old');
    driver.apply(body, undefined, thisMember);
  }
  assert.equal(driver.store.lease(1n), undefined);
});

test('a key that is no longer attached to a lease does not count, whatever the member has checked before', () => {
  const driver = storeFor([WRITE, 'a']);
  const root = { user: 'root', revision: 1000 };
  const attach = (key: string, lease: bigint): CommandBody => ({
    $case: 'put',
    put: putRequest(key, 'x', { lease }),
  });
  driver.apply(attach('a', 1n), undefined, ada);
  driver.apply(attach('secret', 1n), undefined, root);
  driver.apply(attach('secret', 0n), undefined, root);
  const { revision } = driver.store;
  driver.apply(attach('a', 1n), undefined, ada);
  assert.equal(driver.store.revision, revision + 1);
});
