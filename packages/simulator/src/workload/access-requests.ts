import type { CommandBody } from '@quorate/kv';
import {
  auth,
  type AuthChange,
  AuthUserAddRequest,
  PutRequest,
  RangeRequest,
  type RequestOp,
} from '@quorate/protocol';
import type { RandomStream } from '@quorate/raft/testing';
import { hashOf } from '../cluster/logins.ts';
import { getOperation, isUnused, toBytes } from './requests.ts';

export type Change = NonNullable<AuthChange['change']>;

const { READ, WRITE, READWRITE } = auth.Permission_Type;

/** The keys that only users read and write whose permissions change. */
const prefix = 'access/';
const prefixEnd = 'access0';
export const accessKeys = ['a', 'b', 'c', 'd'].map((name) => `${prefix}${name}`);

type Range = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

const everything: Range = { key: toBytes(prefix), rangeEnd: toBytes(prefixEnd) };

export function userName(number: number): string {
  return `user-${number}`;
}

function roleName(number: number): string {
  return `role-${number}`;
}

/** Creates the users with a role for each, and requires logins. */
export function firstChanges(users: number): readonly Change[] {
  const ofUsers = Array.from({ length: users }, (_, number): readonly Change[] => [
    { $case: 'roleAdd', roleAdd: { name: roleName(number) } },
    grantPermission(number, everything, READWRITE),
    ...newUser(number),
  ]);
  return [
    addUser('root'),
    { $case: 'userGrantRole', userGrantRole: { user: 'root', role: 'root' } },
    ...ofUsers.flat(),
    { $case: 'enable', enable: {} },
  ];
}

/** Draws a change that takes something away from a user, and usually the changes that give it back. */
export function drawChanges(random: RandomStream, users: number): readonly Change[] {
  const number = random.integer(users);
  const [name, role] = [userName(number), roleName(number)];
  switch (random.pick(['all', 'some', 'some', 'one', 'role', 'user', 'password', 'login'] as const)) {
    case 'all':
      return [
        { $case: 'roleRevokePermission', roleRevokePermission: { role, ...everything } },
        grantPermission(number, everything, READWRITE),
      ];
    case 'some':
      return [
        grantPermission(number, everything, random.pick([READ, WRITE])),
        grantPermission(number, everything, READWRITE),
      ];
    case 'one': {
      const one = { key: toBytes(random.pick(accessKeys)), rangeEnd: noBytes };
      return [
        grantPermission(number, one, random.pick([READ, WRITE, READWRITE])),
        { $case: 'roleRevokePermission', roleRevokePermission: { role, ...everything } },
        { $case: 'roleRevokePermission', roleRevokePermission: { role, ...one } },
        grantPermission(number, everything, READWRITE),
      ];
    }
    case 'role': {
      const other = roleName(random.integer(users));
      return [
        { $case: 'userRevokeRole', userRevokeRole: { name, role } },
        { $case: 'userGrantRole', userGrantRole: { user: name, role: other } },
        { $case: 'userGrantRole', userGrantRole: { user: name, role } },
      ];
    }
    case 'user':
      return [{ $case: 'userDelete', userDelete: { name } }, ...newUser(number)];
    case 'password':
      return [
        {
          $case: 'userChangePassword',
          userChangePassword: { name, password: '', hashedPassword: 'another' },
        },
      ];
    case 'login':
      return [
        { $case: 'disable', disable: {} },
        { $case: 'enable', enable: {} },
      ];
  }
}

/** Draws a read of one key or of all. */
export function drawRead(random: RandomStream): RangeRequest {
  const range = random.chance(0.3)
    ? everything
    : { key: toBytes(random.pick(accessKeys)), rangeEnd: noBytes };
  return RangeRequest.create({ ...range, serializable: random.chance(0.5) });
}

/** Draws a write with this value. A put may be under `lease`. */
export function drawWrite(random: RandomStream, value: string, lease: bigint): CommandBody {
  const key = random.pick(accessKeys);
  const prevKv = random.chance(0.5);
  const put = PutRequest.create({ key: toBytes(key), value: toBytes(value), prevKv });
  switch (random.pick(['put', 'put', 'leased', 'delete', 'transaction', 'nested'] as const)) {
    case 'put':
      return { $case: 'put', put };
    case 'leased':
      return { $case: 'put', put: { ...put, lease } };
    case 'delete': {
      const range = random.chance(0.2) ? everything : { key: toBytes(key), rangeEnd: noBytes };
      return { $case: 'deleteRange', deleteRange: { ...range, prevKv } };
    }
    case 'transaction':
      return ifUnused(random.pick(accessKeys), putting(put), getOperation(random.pick(accessKeys)));
    case 'nested': {
      const nested = ifUnused(key, getOperation(random.pick(accessKeys)), putting(put));
      const operation = { request: { $case: 'requestTxn', requestTxn: nested.txn } } as const;
      return { $case: 'txn', txn: { compare: [], success: [operation], failure: [] } };
    }
  }
}

type TransactionBody = Extract<CommandBody, { readonly $case: 'txn' }>;

function ifUnused(key: string, success: RequestOp, failure: RequestOp): TransactionBody {
  const txn = { compare: [isUnused(key)], success: [success], failure: [failure] };
  return { $case: 'txn', txn };
}

function putting(requestPut: PutRequest): RequestOp {
  return { request: { $case: 'requestPut', requestPut } };
}

function addUser(name: string): Change {
  return { $case: 'userAdd', userAdd: AuthUserAddRequest.create({ name, hashedPassword: hashOf(name) }) };
}

function newUser(number: number): readonly Change[] {
  const user = userName(number);
  return [addUser(user), { $case: 'userGrantRole', userGrantRole: { user, role: roleName(number) } }];
}

function grantPermission(number: number, range: Range, permType: auth.Permission_Type): Change {
  const roleGrantPermission = { name: roleName(number), perm: { permType, ...range } };
  return { $case: 'roleGrantPermission', roleGrantPermission };
}

/** Grants a lease. Every user may do that. */
export function grantLease(id: bigint, ttlSeconds: number): CommandBody {
  return { $case: 'leaseGrant', leaseGrant: { ID: id, TTL: ttlSeconds } };
}

const noBytes = new Uint8Array(0);
