// The rules in this file decide which commands a full store executes, so they are frozen with the cluster version.
import {
  ephemeralKeysVersion,
  ephemeralTtlMaxSeconds,
  highestLevel,
  isOwnershipLease,
  operationsOf,
  type PutRequest,
  quotasVersion,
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
import { type CoordinationState, isLock, levelOfOperations, levelOfPut } from './coordination.ts';

const { none, half, threeQuarters, whole } = reserveLevels;
/** An existing value may grow up to this size, so that a counter passes 9. */
const smallValueBytes = 64;
/** The longest result of an increment: a sign and 16 digits. */
const sumMaxBytes = 17;

/**
 * How much of the reserve a command that takes space may use. Under the alarm NOSPACE, the level `none` is refused. The
 * result depends only on the command, the live keys and the leases, so it is the same on all members at the same log index.
 *
 * Overwrites can use up the half of ephemeral keys for good. So while the store has fewer than `fewEphemeralKeys`, which
 * a cache soon passes, those keys get the whole reserve. That number never changes the level `none`.
 */
export function reserveLevelOf(
  map: VersionedMap,
  body: CommandBody,
  clusterVersion: number,
  fewEphemeralKeys: number,
): ReserveLevel {
  if (clusterVersion < quotasVersion) return none;
  const level = levelByGrowth(map, body);
  if (clusterVersion < ephemeralKeysVersion) return level;
  if (body.$case === 'leaseGrant') return isOwnershipLease(body.leaseGrant.ID) ? whole : level;
  const coordination = levelAsCoordination({ leases: map.leases, clusterVersion }, body);
  if (coordination !== none && map.leases.ephemeralKeys < fewEphemeralKeys) return whole;
  const marked = body.$case === 'txn' ? toReserveLevel(body.txn.reserveLevel) : none;
  // An overwrite leaves a hole in a page of the engine, so it must not take the last quarter.
  return highestLevel(coordination, marked, level === whole ? threeQuarters : level);
}

function levelAsCoordination(state: CoordinationState, body: CommandBody): ReserveLevel {
  if (body.$case === 'put') return levelOfPut(state, body.put);
  return body.$case === 'txn' ? levelOfOperations(state, body.txn, operationsOf(body.txn)) : none;
}

/** The whole rule of cluster version 7. */
function levelByGrowth(map: VersionedMap, body: CommandBody): ReserveLevel {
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
    // A cache built on etcd's clients grants a lease before each refused put. Long leases would pile up.
    return TTL <= ephemeralTtlMaxSeconds && !isForTtlOfKeys ? whole : half;
  }
  if (body.$case !== 'txn') return none;
  const marked = toReserveLevel(body.txn.reserveLevel);
  if (marked === whole || largestGrowth(map, body.txn, new Set()) > 0) return marked;
  return hasPutWithTtl(body) ? half : whole;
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
