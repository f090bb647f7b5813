// The rules in this file decide which commands a full store executes, so they are frozen with the cluster version.
import {
  isOwnershipLease,
  type PutRequest,
  type RequestOp,
  type ReserveLevel,
  reserveLevels,
  tellEffects,
  toReserveLevel,
  type TxnRequest,
} from '@quorate/protocol';
import type { CommandBody } from '../commands/command.ts';
import { isSingleKey, type Key, toKey } from '../key-range.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';

const { none, half, whole } = reserveLevels;
/** The most bytes of a lock's key and value. */
const lockMaxBytes = 1024;
/** An existing value may grow up to this size, so that a counter passes 9. */
const smallValueBytes = 64;
/** The longest result of an increment: a sign and 16 digits. */
const sumMaxBytes = 17;
/** A cache built on etcd's clients grants a lease before each refused put. Long leases would pile up. */
const shortTtlSeconds = 300;

/**
 * How much of the reserve a command that takes space may use. Under the alarm NOSPACE, the level `none` is refused. The
 * result depends only on the command and on the live keys, so it is the same on all members at the same log index.
 */
export function reserveLevelOf(map: VersionedMap, body: CommandBody): ReserveLevel {
  if (body.$case === 'put') return growthOfPut(map, body.put) <= 0 ? whole : none;
  if (body.$case === 'putWithTtl')
    return body.putWithTtl.put !== undefined && growthOfPut(map, body.putWithTtl.put) <= 0 ? half : none;
  if (body.$case === 'putMany') {
    // The level of its best put. Under the alarm, the state machine then judges each put by itself.
    const { keys, values } = body.putMany;
    return keys.some((key, at) => growthOf(map, key, values[at]?.length ?? 0) <= 0) ? whole : none;
  }
  if (body.$case === 'leaseGrant') {
    const { ID, TTL, forKeys } = body.leaseGrant;
    const isForTtlOfKeys = forKeys === true && !isOwnershipLease(ID);
    return TTL <= shortTtlSeconds && !isForTtlOfKeys ? whole : half;
  }
  if (body.$case !== 'txn') return none;
  const marked = toReserveLevel(body.txn.reserveLevel);
  if (marked === whole || largestGrowth(map, body.txn, new Set()) > 0) return marked;
  return hasPutWithTtl(body) ? half : whole;
}

/** Whether a put has the shape of a lock: Quorate's and etcd's clients name a candidate's key after its lease. */
export function isLock({ key, value, lease }: PutRequest): boolean {
  if (lease === 0n || key.length + value.length > lockMaxBytes) return false;
  const name = toKey(key);
  return name.endsWith(`/${lease.toString(16)}`) || name.endsWith(`/${lease}`);
}

function hasPutWithTtl(body: CommandBody): boolean {
  let isFound = false;
  // An increment with a TTL grants no lease if its key exists.
  tellEffects(body, { write: (write) => (isFound ||= 'ttl' in write && !('by' in write)) });
  return isFound;
}

type Put = Pick<PutRequest, 'key' | 'value'> & { readonly ignoreValue?: boolean | undefined };

function growthOfPut(map: VersionedMap, { key, value, ignoreValue }: Put): number {
  return ignoreValue === true ? 0 : growthOf(map, key, value.length);
}

/** The bytes that a new value adds to the live data. A small overwrite adds none. */
function growthOf(map: VersionedMap, key: Uint8Array, valueBytes: number): number {
  const before = map.bytesOf(toKey(key));
  const growth = key.length + valueBytes - before;
  return before > 0 && valueBytes <= smallValueBytes ? Math.min(growth, 0) : growth;
}

/**
 * The growth of the transaction's larger branch. `deleted` has the keys that earlier operations may delete, which make
 * no room a second time. The function adds those of this transaction.
 */
function largestGrowth(map: VersionedMap, { success, failure }: TxnRequest, deleted: Set<Key>): number {
  const growthOfBranch = (operations: readonly RequestOp[], known: Set<Key>): number =>
    operations.reduce((sum, operation) => sum + growthOfOperation(map, operation, known), 0);
  const deletedOnFailure = failure.length === 0 ? null : new Set(deleted);
  const onSuccess = growthOfBranch(success, deleted);
  const onFailure = deletedOnFailure === null ? 0 : growthOfBranch(failure, deletedOnFailure);
  for (const key of deletedOnFailure ?? []) deleted.add(key);
  return Math.max(onSuccess, onFailure);
}

function growthOfOperation(map: VersionedMap, { request }: RequestOp, deleted: Set<Key>): number {
  switch (request?.$case) {
    case 'requestPut':
      return isLock(request.requestPut) ? 0 : growthOfPut(map, request.requestPut);
    case 'requestPutWithTtl':
      return growthOfPut(map, request.requestPutWithTtl);
    case 'requestIncrement':
      return growthOf(map, request.requestIncrement.key, sumMaxBytes);
    case 'requestDeleteRange': {
      const key = toKey(request.requestDeleteRange.key);
      if (!isSingleKey(request.requestDeleteRange.rangeEnd) || deleted.has(key)) return 0;
      deleted.add(key);
      return -map.bytesOf(key);
    }
    case 'requestTxn':
      return largestGrowth(map, request.requestTxn, deleted);
    case 'requestRange':
    case undefined:
      return 0;
  }
}
