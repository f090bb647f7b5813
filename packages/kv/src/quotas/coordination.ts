// Recognizes the writes of locks, leaders and registrations. These rules are frozen with the cluster version.
import {
  type Compare,
  Compare_CompareResult as Result,
  Compare_CompareTarget as Target,
  ephemeralKeysVersion,
  isEphemeralLease,
  type PutRequest,
  type RequestOp,
  type ReserveLevel,
  reserveLevels,
  type TxnRequest,
} from '@quorate/protocol';
import { isSingleKey, toKey } from '../key-range.ts';
import type { LeaseTable } from '../leases/lease-table.ts';

const { none, half, whole } = reserveLevels;
/** The most bytes of the key and the value of a lock or a registration. */
const lockMaxBytes = 1024;

/** The state that decides which writes are coordination. */
export type CoordinationState = { readonly leases: LeaseTable; readonly clusterVersion: number };

/** Whether a put has the shape of a lock: Quorate's and etcd's clients name a candidate's key after its lease. */
export function isLock(put: PutRequest): boolean {
  if (!isSmallAndLeased(put)) return false;
  const name = toKey(put.key);
  return name.endsWith(`/${put.lease.toString(16)}`) || name.endsWith(`/${put.lease}`);
}

/** The level of a put outside of a transaction. A server's address looks like the entry of a cache, so it gets only half. */
export function levelOfPut(state: CoordinationState, put: PutRequest): ReserveLevel {
  return isEphemeral(state, put) ? half : none;
}

/** The level that these operations of a transaction get as coordination, whatever their growth. */
export function levelOfOperations(
  state: CoordinationState,
  txn: TxnRequest,
  operations: readonly RequestOp['request'][],
): ReserveLevel {
  const puts: PutRequest[] = [];
  for (const operation of operations) {
    if (operation?.$case === 'requestPutWithTtl' || operation?.$case === 'requestIncrement') return none;
    if (operation?.$case !== 'requestPut') continue;
    if (!isLock(operation.requestPut) && !isEphemeral(state, operation.requestPut)) return none;
    puts.push(operation.requestPut);
  }
  const isLocking = puts.every((put) => isLock(put) || (puts.length === 1 && putsOnlyIfAbsent(txn, put)));
  return isLocking ? whole : half;
}

function isSmallAndLeased({ key, value, lease }: PutRequest): boolean {
  return lease !== 0n && key.length + value.length <= lockMaxBytes;
}

/**
 * Whether a put makes a small ephemeral key. A lease that has ended counts too: its put fails anyway, and the owner must
 * learn that the lease is gone, so that it grants another.
 */
function isEphemeral({ leases, clusterVersion }: CoordinationState, put: PutRequest): boolean {
  if (clusterVersion < ephemeralKeysVersion || !isSmallAndLeased(put) || put.ignoreValue) return false;
  const lease = leases.get(put.lease) ?? leases.emptied.get(put.lease);
  if (lease === undefined) return true;
  return isEphemeralLease({ id: put.lease, ttlSeconds: lease.ttlSeconds, endDateMs: lease.endDateMs });
}

function putsOnlyIfAbsent({ compare, success }: TxnRequest, put: PutRequest): boolean {
  const key = toKey(put.key);
  return (
    success.some(({ request }) => request?.$case === 'requestPut' && request.requestPut === put) &&
    compare.some((each) => isSingleKey(each.rangeEnd) && toKey(each.key) === key && demandsAbsence(each))
  );
}

/** The version and both revisions are 0 only for an absent key. A missing operand means 0. */
function demandsAbsence({ target, result, targetUnion: operand }: Compare): boolean {
  let number: number | null = null;
  if (target === Target.VERSION) number = operand?.$case === 'version' ? operand.version : 0;
  if (target === Target.CREATE) number = operand?.$case === 'createRevision' ? operand.createRevision : 0;
  if (target === Target.MOD) number = operand?.$case === 'modRevision' ? operand.modRevision : 0;
  return (result === Result.EQUAL && number === 0) || (result === Result.LESS && number === 1);
}
