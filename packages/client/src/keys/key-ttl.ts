import { leaseService, type RequestOp } from '@quorate/protocol/internal';
import type { Bytes } from '../bytes.ts';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { Reservation } from '../calls/reservation.ts';
import { QuorateError } from '../quorate-error.ts';
import { compare, exists } from './compare.ts';
import { sharedLimit, toWriteOptions, type WriteOptions } from './held.ts';
import { hasRevision, requiredRevision, staleRevision } from './if-revision.ts';
import { readPage } from './read-page.ts';
import type { KeyValue } from './key-value.ts';
import { createLease, readLeaseStatus } from './lease-calls.ts';
import { operation, type RevisionOptions, toExpiringPut, toPutRequest } from './operation.ts';
import { Transaction } from './transaction.ts';

/** To send a larger value again would cost more than a second write does. */
const resentMaxBytes = 64 * 1024;
const refusalsOfPutAgain: readonly QuorateError['code'][] = [
  'unimplemented',
  'cluster-version-too-low',
  'request-too-large',
];

/** Sends one operation on the key. Resolves to false if the key does not exist. */
type WriteIfExists = (request: RequestOp['request'], options: WriteOptions) => Promise<boolean>;

/** The whole seconds that a key has left: Infinity without a lease, and null without the key. */
export async function readTtl(caller: Caller, key: Bytes, options: CallOptions): Promise<number | null> {
  const remaining = sharedLimit(caller, options);
  for (let ended = 0n; ; ) {
    const [entry] = (await readPage(caller, { key }, remaining())).items;
    if (entry === undefined) return null;
    if (entry.lease === 0n) return Infinity;
    // The lease has expired, and the deletion of its keys is under way.
    if (entry.lease === ended) return 0;
    const status = await readLeaseStatus(caller, entry.lease, remaining());
    if (status !== null) return status.remainingSeconds;
    // The key may have moved to another lease.
    ended = entry.lease;
  }
}

/** Moves a key to a new lease, or to none. Concurrent writes cause no conflict and are not lost. */
export async function changeTtl(
  caller: Caller,
  key: Bytes,
  ttlSeconds: number,
  options: RevisionOptions & WriteOptions,
): Promise<boolean> {
  const ifRevision = requiredRevision(options);
  const write: WriteIfExists = (request, limit) => putIfExists(caller, key, request, limit, ifRevision);
  if (ttlSeconds === Infinity) return write(keepingValue(key, 0n), options);
  const requestPutWithTtl = { ...toExpiringPut(key, '', ttlSeconds, {}), ignoreValue: true };
  const inOneWrite = (limit: WriteOptions): Promise<boolean> =>
    write({ $case: 'requestPutWithTtl', requestPutWithTtl }, limit);
  // A cluster that checks the order has version 5, and so can grant a lease and keep the value in one write.
  if (caller.sender.order.isChecked) return inOneWrite(options);
  const remaining = sharedLimit(caller, options);
  // Later writes to the key wait until all is done.
  using reservation = new Reservation(caller, [key]);
  await reservation.reached(remaining());
  const [entry] = (await readPage(caller, { key }, remaining())).items;
  // Only a write finds out whether `held` is lost.
  if (entry === undefined && !options.held && !ifRevision) return false;
  // The first answer tells a new client the version.
  if (caller.sender.order.isChecked) return await reservation.write(() => inOneWrite(remaining()), true);
  const isPut =
    entry !== undefined &&
    entry.value.length <= resentMaxBytes &&
    entry.modRevision === (ifRevision ?? entry.modRevision) &&
    (await reservation.write(() => putAgain(caller, entry, ttlSeconds, remaining())));
  return isPut || (await moveToNewLease(caller, reservation, key, ttlSeconds, remaining, write));
}

/**
 * Sends the value back with a TTL, whose lease ends with the key at cluster version 4. False if the key has changed, or the
 * server cannot do that.
 */
async function putAgain(
  caller: Caller,
  { key, value, modRevision }: KeyValue,
  ttlSeconds: number,
  options: WriteOptions,
): Promise<boolean> {
  const transaction = new Transaction(caller)
    .if(compare(key, 'modRevision', '=', modRevision))
    .then(operation.put(key, value, { ttlSeconds }));
  try {
    return (await transaction.commit(options)).succeeded;
  } catch (error) {
    if (error instanceof QuorateError && refusalsOfPutAgain.includes(error.code)) return false;
    throw error;
  }
}

function keepingValue(key: Bytes, lease: bigint): RequestOp['request'] {
  return { $case: 'requestPut', requestPut: { ...toPutRequest(key, '', { lease }), ignoreValue: true } };
}

async function putIfExists(
  caller: Caller,
  key: Bytes,
  request: RequestOp['request'],
  options: WriteOptions,
  ifRevision: number | undefined,
): Promise<boolean> {
  const condition = ifRevision === undefined ? exists(key) : hasRevision(key, ifRevision);
  // The revision 0 requires a missing key, which has no TTL to change. Deleting it changes nothing, and is ordered like any write.
  const change = ifRevision === 0 ? operation.delete(key) : { wire: { request }, isRead: false };
  const transaction = new Transaction(caller).if(condition).then(change);
  const { succeeded } = await transaction.commit(toWriteOptions(options));
  if (!succeeded && ifRevision !== undefined) throw staleRevision(ifRevision);
  return succeeded && ifRevision !== 0;
}

/** Grants the lease with a request of its own. Such a lease stays for a while after the key has left it. */
async function moveToNewLease(
  caller: Caller,
  reservation: Reservation,
  key: Bytes,
  ttlSeconds: number,
  remaining: () => WriteOptions,
  write: WriteIfExists,
): Promise<boolean> {
  const attach = (lease: bigint): Promise<boolean> =>
    reservation.write(() => write(keepingValue(key, lease), remaining()));
  // If the revocation fails, the empty lease expires.
  const discard = (ID: bigint): Promise<unknown> =>
    Promise.allSettled([caller.write(leaseService.methods.leaseRevoke, { ID }, remaining())]);
  for (;;) {
    const { id } = await createLease(caller, { ...remaining(), ttlSeconds, forKeys: true });
    try {
      if (await attach(id)) return true;
    } catch (error) {
      // A short lease can end during a failover.
      if (error instanceof QuorateError && error.code === 'lease-not-found') continue;
      // With another outcome the key may have the lease, and a revocation would delete it.
      if (
        error instanceof QuorateError &&
        ['permission-denied', 'not-owner', 'conflict'].includes(error.code) &&
        error.outcome === 'none'
      )
        await discard(id);
      throw error;
    }
    await discard(id);
    return false;
  }
}
