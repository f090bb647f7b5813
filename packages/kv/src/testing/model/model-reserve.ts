import { isOwnershipLease } from '@quorate/protocol';
import type { CommandBody } from '../../commands/command.ts';
import type { KeyRecord, Transaction, TransactionOperation } from './store-operation.ts';
import { toStoreOperation } from './store-protocol.ts';
import { findRecord } from './store-state.ts';

/** The halves of the reserve that a write may use. */
export type ReserveHalves = 0 | 1 | 1.5 | 2;

/** What the reserve depends on besides the keys. */
export type ReserveFacts = {
  readonly clusterVersion: number;
  /** The granted TTL of a lease, and its end if it is a wall-clock lease, which may be emptied. Undefined if it has ended. */
  leaseOf(id: bigint): { readonly ttlSeconds: number; readonly endDateMs?: number | undefined } | undefined;
};

/**
 * The table of the reserve in docs/operating/space.md, for a valid command that is no batch. Null if the command takes
 * no space, so that no alarm concerns it.
 */
export function reserveOf(
  records: readonly KeyRecord[],
  body: CommandBody,
  facts: ReserveFacts,
): ReserveHalves | null {
  const isVersion8 = facts.clusterVersion >= 8;
  if (body.$case === 'leaseGrant') {
    const { ID, TTL, forKeys } = body.leaseGrant;
    if (isVersion8 && isOwnershipLease(ID)) return 2;
    return TTL > 300 || (forKeys === true && !isOwnershipLease(ID)) ? 1 : 2;
  }
  const operation = writeOf(body);
  if (operation === null) return null;
  const parts = partsOf(operation);
  if (!parts.some(({ type }) => type === 'put' || type === 'increment')) return null;
  const growth =
    operation.type === 'transaction' ? growthOf(records, operation, []) : growthOfPut(records, operation);
  const setsTtl = parts.some((part) => part.type === 'put' && part.ttlSeconds !== undefined);
  const overwrite = setsTtl ? 1 : isVersion8 ? 1.5 : 2;
  return Math.max(
    markOf(body),
    coordinationOf(operation, parts, facts),
    growth > 0 ? 0 : overwrite,
  ) as ReserveHalves;
}

/** What these parts of an operation may use because they put only locks and ephemeral keys. */
export function coordinationOf(
  operation: TransactionOperation,
  parts: readonly TransactionOperation[],
  facts: ReserveFacts,
): ReserveHalves {
  const puts = parts.filter((part) => part.type === 'put' || part.type === 'increment');
  if (operation.type !== 'transaction') return putsEphemeralKey(operation, facts) ? 1 : 0;
  if (puts.every(putsLock)) return 2;
  if (!puts.every((put) => putsLock(put) || putsEphemeralKey(put, facts))) return 0;
  const [put, another] = puts;
  if (put === undefined || another !== undefined || !operation.success.includes(put)) return 1;
  const isIfAbsent = operation.compares.some(
    ({ range, target, relation, operand }) =>
      range.type === 'key' &&
      range.key === put.key &&
      ['version', 'create', 'mod'].includes(target) &&
      ['equal 0', 'less 1'].includes(`${relation} ${operand}`),
  );
  return isIfAbsent ? 2 : 1;
}

function putsEphemeralKey(operation: TransactionOperation, facts: ReserveFacts): boolean {
  if (facts.clusterVersion < 8 || operation.type !== 'put' || operation.ttlSeconds !== undefined)
    return false;
  const { key, value, lease: id, ignoreValue } = operation;
  if (id === 0n || ignoreValue || key.length + value.length > 1024) return false;
  const lease = facts.leaseOf(id);
  return (
    lease === undefined ||
    (lease.ttlSeconds <= 300 && (lease.endDateMs === undefined || isOwnershipLease(id)))
  );
}

/** What a client has asked for in its transaction. */
export function markOf(body: CommandBody): ReserveHalves {
  return (body.$case === 'txn' ? Math.min(body.txn.reserveLevel ?? 0, 2) : 0) as ReserveHalves;
}

/** The operation of a valid command that may put keys. Null for any other command. */
export function writeOf(body: CommandBody): TransactionOperation | null {
  if (body.$case === 'put' || body.$case === 'txn') return toStoreOperation(body) as TransactionOperation;
  if (body.$case !== 'putWithTtl' || body.putWithTtl.put === undefined) return null;
  const put = toStoreOperation({ $case: 'put', put: body.putWithTtl.put });
  return put.type === 'put' ? { ...put, ttlSeconds: body.putWithTtl.ttl } : null;
}

/** Whether an operation of a transaction puts a small key that is named after its lease. */
function putsLock(operation: TransactionOperation): boolean {
  if (operation.type !== 'put' || operation.lease === 0n || operation.ttlSeconds !== undefined) return false;
  const { key, value, lease } = operation;
  return (
    key.length + value.length <= 1024 && [10, 16].some((base) => key.endsWith(`/${lease.toString(base)}`))
  );
}

/** The bytes of a key and its value, or 0 if the key does not exist. */
export function sizeOf(records: readonly KeyRecord[], key: string): number {
  const record = findRecord(records, key);
  return record === null ? 0 : key.length + record.value.length;
}

/** The operations of all branches. */
function partsOf(operation: TransactionOperation): TransactionOperation[] {
  if (operation.type !== 'transaction') return [operation];
  return [...operation.success, ...operation.failure].flatMap(partsOf);
}

/** The growth of the larger branch. A deletion makes no room if one of the `earlier` operations may delete its key. */
function growthOf(
  records: readonly KeyRecord[],
  { success, failure }: Transaction,
  earlier: readonly TransactionOperation[],
): number {
  const ofOperation = (operation: TransactionOperation, before: readonly TransactionOperation[]): number => {
    if (operation.type === 'transaction') return growthOf(records, operation, before);
    const key = deletedKeyOf(operation);
    if (key === null) return putsLock(operation) ? 0 : growthOfPut(records, operation);
    return before.flatMap(partsOf).some((part) => deletedKeyOf(part) === key) ? 0 : -sizeOf(records, key);
  };
  const ofBranch = (branch: readonly TransactionOperation[]): number =>
    branch.reduce((sum, each, at) => sum + ofOperation(each, [...earlier, ...branch.slice(0, at)]), 0);
  return Math.max(ofBranch(success), ofBranch(failure));
}

/** The key of a deletion that names a single one. */
export function deletedKeyOf(operation: TransactionOperation): string | null {
  return operation.type === 'delete' && operation.range.type === 'key' ? operation.range.key : null;
}

/** An overwrite with at most 64 bytes does not grow. An increment counts as the longest sum. */
function growthOfPut(records: readonly KeyRecord[], operation: TransactionOperation): number {
  if (operation.type !== 'increment' && (operation.type !== 'put' || operation.ignoreValue)) return 0;
  const { length } = operation.type === 'put' ? operation.value : String(Number.MIN_SAFE_INTEGER);
  const old = findRecord(records, operation.key);
  if (old === null) return operation.key.length + length;
  return length > 64 || length < old.value.length ? length - old.value.length : 0;
}
