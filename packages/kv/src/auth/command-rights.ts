import {
  AlarmRequest_AlarmAction as AlarmAction,
  type Author,
  type DeleteRangeRequest,
  operationsOf,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '@quorate/protocol';
import type { CommandBody } from '../commands/command.ts';
import { toKeyRange } from '../key-range.ts';
import type { LeaseTable } from '../leases/lease-table.ts';
import type { AuthTable } from './auth-table.ts';
import { StoreError } from '../store-error.ts';
import type { Rights } from './rights.ts';

/** The leases whose keys a request may affect. */
export type Leases = Pick<LeaseTable, 'get'>;

/**
 * Throws if a command may not be executed in the name of its author: `permission-denied`, or `auth-revision-old` if the
 * client must log in again.
 *
 * Members check this when they apply a command. Only the log says what was permitted at that point; what the proposing
 * member knew may have been out of date.
 */
export function checkAuthor(
  table: AuthTable,
  leases: Leases,
  body: CommandBody,
  author: Author | null,
): void {
  // The writes of a batch have authors of their own.
  if (!table.isEnabled || body.$case === 'writeBatch') return;
  const rights = table.rightsOf(author);
  if (permitsCommand(rights, leases, body)) return;
  const index = (body.$case === 'txn' ? operationsOf(body.txn) : []).findIndex(
    (request) => request?.$case !== 'requestTxn' && !permitsOperation(rights, leases, { request }),
  );
  throw new StoreError('permission-denied', index === -1 ? undefined : index);
}

/** Throws `permission-denied` or `auth-revision-old` if a user may not read a range. */
export function checkReader(
  table: AuthTable,
  request: Pick<RangeRequest, 'key' | 'rangeEnd'>,
  author: Author | undefined,
): void {
  if (!permitsRange(table.rightsOf(author), request)) throw new StoreError('permission-denied');
}

function permitsCommand(rights: Rights, leases: Leases, body: CommandBody): boolean {
  switch (body.$case) {
    case 'put':
      return permitsPut(rights, leases, body.put);
    case 'putMany':
      return body.putMany.keys.every((key) => rights.mayWrite(toKeyRange(key, noBytes)));
    case 'deleteRange':
      return permitsDeleteRange(rights, body.deleteRange);
    case 'txn':
      return permitsTransaction(rights, leases, body.txn);
    case 'putWithTtl':
      return body.putWithTtl.put === undefined || permitsPut(rights, leases, body.putWithTtl.put);
    case 'leaseRevoke':
      return permitsLease(rights, leases, body.leaseRevoke.id);
    case 'alarm':
      return body.alarm.action === AlarmAction.GET || rights.mayAdminister;
    case 'compaction':
    case 'authChange':
    case 'publishMember':
    case 'leaseCheckpoint':
    case 'expireLeases':
    case 'advanceSessionClock':
    case 'raiseVersion':
    case 'switchNilext':
    case 'startTerm':
    case 'reportStale':
    case 'quotaChange':
    case 'markTimes':
      return rights.mayAdminister;
    // Every user may have leases and client sessions. The writes of a batch are checked one by one.
    case 'leaseGrant':
    case 'openSession':
    case 'closeSession':
    case 'writeBatch':
      return true;
  }
}

function permitsRange(rights: Rights, { key, rangeEnd }: Pick<RangeRequest, 'key' | 'rangeEnd'>): boolean {
  return rights.mayRead(toKeyRange(key, rangeEnd));
}

/**
 * Whether the rights allow every comparison and every operation of both branches, nested ones included. Which branch is
 * executed would tell something about keys that the user may not read.
 */
function permitsTransaction(rights: Rights, leases: Leases, request: TxnRequest): boolean {
  return (
    request.compare.every((compare) => permitsRange(rights, compare)) &&
    request.success.every((operation) => permitsOperation(rights, leases, operation)) &&
    request.failure.every((operation) => permitsOperation(rights, leases, operation))
  );
}

function permitsOperation(rights: Rights, leases: Leases, { request }: RequestOp): boolean {
  switch (request?.$case) {
    case 'requestRange':
      return permitsRange(rights, request.requestRange);
    case 'requestPut':
      return permitsPut(rights, leases, request.requestPut);
    case 'requestPutWithTtl':
      return permitsPut(rights, leases, request.requestPutWithTtl);
    case 'requestIncrement': {
      // An increment also needs read permission, because its answer reveals the value.
      const range = toKeyRange(request.requestIncrement.key, noBytes);
      return rights.mayWrite(range) && rights.mayRead(range);
    }
    case 'requestDeleteRange':
      return permitsDeleteRange(rights, request.requestDeleteRange);
    case 'requestTxn':
      return permitsTransaction(rights, leases, request.requestTxn);
    case undefined:
      return true; // The transaction is not valid, and is refused for that.
  }
}

function permitsPut(
  rights: Rights,
  leases: Leases,
  { key, prevKv, lease }: Pick<PutRequest, 'key' | 'prevKv' | 'lease'>,
): boolean {
  const range = toKeyRange(key, noBytes);
  return (
    rights.mayWrite(range) &&
    (!prevKv || rights.mayRead(range)) &&
    (lease === 0n || permitsLease(rights, leases, lease))
  );
}

function permitsDeleteRange(rights: Rights, { key, rangeEnd, prevKv }: DeleteRangeRequest): boolean {
  const range = toKeyRange(key, rangeEnd);
  return rights.mayWrite(range) && (!prevKv || rights.mayRead(range));
}

/**
 * Using a lease requires write permission for all its keys. Revoking the lease deletes them, and a user who attaches a
 * key may renew the lease, which keeps its other keys alive.
 */
function permitsLease(rights: Rights, leases: Leases, id: bigint): boolean {
  const lease = leases.get(id);
  return lease === undefined || rights.mayWriteKeysOf(lease);
}

const noBytes = new Uint8Array(0);
