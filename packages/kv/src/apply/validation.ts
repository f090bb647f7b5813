import {
  PutRequest,
  type RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  type RequestOp,
  type TxnRequest,
} from '@quorate/protocol';
import { validateAlarm } from '../cluster/alarm-table.ts';
import type { CommandBody } from '../commands/command.ts';
import { type ExtensionOperation, putOf } from '../commands/extension-operations.ts';
import { checkDuplicateKeys } from './duplicate-keys.ts';
import { leaseTtlMaxSeconds } from '../leases/lease-table.ts';
import { validateQuotaChange } from '../quotas/quota-change.ts';
import { StoreError } from '../store-error.ts';

const sortOrders: ReadonlySet<number> = new Set(Object.values(SortOrder));
const sortTargets: ReadonlySet<number> = new Set(Object.values(SortTarget));

/**
 * Refuses a command that is invalid for any content of the store. The result depends only on the command, so members
 * may check it again when they apply it.
 */
export function validateCommand(body: CommandBody): void {
  switch (body.$case) {
    case 'put':
      validatePut(body.put);
      return;
    case 'putMany':
      body.putMany.keys.forEach(requireKey);
      return;
    case 'deleteRange':
      requireKey(body.deleteRange.key);
      return;
    case 'txn':
      validateTransaction(body.txn);
      return;
    case 'leaseGrant':
      validateTtl(body.leaseGrant.TTL);
      return;
    case 'putWithTtl':
      validatePut(body.putWithTtl.put ?? PutRequest.create({}));
      validateTtl(body.putWithTtl.ttl);
      return;
    case 'alarm':
      validateAlarm(body.alarm);
      return;
    case 'quotaChange':
      validateQuotaChange(body.quotaChange);
      return;
    case 'compaction':
    case 'publishMember':
    case 'leaseRevoke':
    case 'leaseCheckpoint':
    case 'expireLeases':
    case 'openSession':
    case 'closeSession':
    case 'advanceSessionClock':
    case 'authChange':
    case 'raiseVersion':
    case 'switchNilext':
    case 'startTerm':
    case 'reportStale':
    case 'markTimes':
    // The writes of a batch are refused one by one.
    case 'writeBatch':
      return;
  }
}

/** Whether the command may need more space, and so must be refused when the store has none left. */
export function takesSpace(body: CommandBody): boolean {
  switch (body.$case) {
    case 'put':
    case 'putMany':
    case 'putWithTtl':
    case 'leaseGrant':
      return true;
    case 'txn':
      return transactionPuts(body.txn);
    case 'deleteRange':
    case 'compaction':
    case 'publishMember':
    case 'leaseRevoke':
    case 'leaseCheckpoint':
    case 'expireLeases':
    case 'openSession':
    case 'closeSession':
    case 'advanceSessionClock':
    case 'authChange':
    case 'raiseVersion':
    case 'switchNilext':
    case 'startTerm':
    case 'reportStale':
    case 'quotaChange':
    case 'markTimes':
    case 'writeBatch':
    case 'alarm':
      return false;
  }
}

/** Whether one of the two lists puts a key. As in etcd, it does not matter which list will be executed. */
function transactionPuts(request: TxnRequest): boolean {
  return !everyOperation(
    request,
    (operation) =>
      operation?.$case !== 'requestPut' &&
      operation?.$case !== 'requestIncrement' &&
      operation?.$case !== 'requestPutWithTtl' &&
      !(operation?.$case === 'requestTxn' && transactionPuts(operation.requestTxn)),
  );
}

/** Throws `key-not-provided`, `invalid-sort-option`. */
export function validateRange(request: RangeRequest): void {
  requireKey(request.key);
  if (!sortOrders.has(request.sortOrder) || !sortTargets.has(request.sortTarget)) {
    throw new StoreError('invalid-sort-option');
  }
}

/** Throws `key-not-provided`, `key-not-found`, `value-provided`, `lease-provided`, `invalid-sort-option`, `duplicate-key`. */
export function validateTransaction(request: TxnRequest): void {
  validateOperations(request);
  // This check needs valid keys.
  checkDuplicateKeys(request.success);
  checkDuplicateKeys(request.failure);
}

/** The deepest nesting of transactions, which the codecs can still read from the log. */
const transactionMaxDepth = 128;

/**
 * Throws `too-many-operations` if a transaction has more than `max` comparisons or operations in one of its lists, or
 * is nested too deeply. A nested transaction gets only what its parent leaves of `max`. Members may have different
 * limits, so this is checked when a transaction is proposed, not when it is applied.
 */
export function limitOperations(request: TxnRequest, max: number, maxDepth = transactionMaxDepth): void {
  const count = Math.max(request.compare.length, request.success.length, request.failure.length);
  if (count > max || maxDepth === 0) {
    throw new StoreError('too-many-operations');
  }
  for (const { request: operation } of [...request.success, ...request.failure]) {
    if (operation?.$case === 'requestTxn') {
      limitOperations(operation.requestTxn, max - count, maxDepth - 1);
    }
  }
}

/**
 * Whether the transaction cannot change anything, whatever the results of its comparisons. A transaction with a `turn`
 * is never read-only, because all members must apply the turn.
 */
export function isReadOnlyTransaction(request: TxnRequest): boolean {
  if (request.turn !== undefined) return false;
  return everyOperation(
    request,
    (operation) =>
      operation?.$case === 'requestRange' ||
      (operation?.$case === 'requestTxn' && isReadOnlyTransaction(operation.requestTxn)),
  );
}

/** Whether all ranges of the transaction are serializable, so that the local state may answer it. */
export function isSerializableTransaction(request: TxnRequest): boolean {
  return everyOperation(
    request,
    (operation) =>
      (operation?.$case === 'requestRange' && operation.requestRange.serializable) ||
      (operation?.$case === 'requestTxn' && isSerializableTransaction(operation.requestTxn)),
  );
}

function everyOperation(request: TxnRequest, holds: (operation: RequestOp['request']) => boolean): boolean {
  const test = (operation: RequestOp): boolean => holds(operation.request);
  return request.success.every(test) && request.failure.every(test);
}

function validateOperations(request: TxnRequest): void {
  for (const { key } of request.compare) {
    requireKey(key);
  }
  request.success.forEach(validateOperation);
  request.failure.forEach(validateOperation);
}

function validateOperation({ request }: RequestOp): void {
  switch (request?.$case) {
    case 'requestRange':
      validateRange(request.requestRange);
      return;
    case 'requestPut':
      validatePut(request.requestPut);
      return;
    case 'requestIncrement':
      requireKey(request.requestIncrement.key);
      if (request.requestIncrement.ttl > 0) validateNewLease(request.requestIncrement);
      return;
    case 'requestPutWithTtl':
      validatePut(putOf(request.requestPutWithTtl));
      validateNewLease(request.requestPutWithTtl);
      return;
    case 'requestDeleteRange':
      requireKey(request.requestDeleteRange.key);
      return;
    case 'requestTxn':
      validateOperations(request.requestTxn);
      return;
    case undefined:
      throw new StoreError('key-not-found');
  }
}

function validatePut(request: PutRequest): void {
  requireKey(request.key);
  if (request.ignoreValue && request.value.length > 0) {
    throw new StoreError('value-provided');
  }
  if (request.ignoreLease && request.lease !== 0n) {
    throw new StoreError('lease-provided');
  }
}

/** The proposing member has already chosen the lease id, and raised the TTL to the minimum. */
function validateNewLease({ ttl, lease }: ExtensionOperation): void {
  validateTtl(ttl);
  if (ttl <= 0 || lease === 0n) throw new StoreError('lease-not-found');
}

function validateTtl(seconds: number): void {
  if (seconds > leaseTtlMaxSeconds) {
    throw new StoreError('lease-ttl-too-large');
  }
}

function requireKey(key: Uint8Array): void {
  if (key.length === 0) {
    throw new StoreError('key-not-provided');
  }
}
