import { leaseService, type RequestOp } from '@quorate/protocol';
import type { Bytes } from '../bytes.ts';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { withSharedLimit } from '../calls/prepared-call.ts';
import { Reservation } from '../calls/reservation.ts';
import { QuorateError } from '../quorate-error.ts';
import { exists } from './compare.ts';
import { toWriteOptions, type WriteOptions } from './held.ts';
import { hasRevision, staleRevision } from './if-revision.ts';
import { readPage } from './read-page.ts';
import { createLease, readLeaseStatus } from './lease-calls.ts';
import { operation, type RevisionOptions, toExpiringPut, toPutRequest } from './operation.ts';
import { Transaction } from './transaction.ts';

/** Sends one operation on the key. Resolves to false if the key does not exist. */
type WriteIfExists = (request: RequestOp['request'], options: WriteOptions) => Promise<boolean>;

/** The remaining TTL of a key in whole seconds. Infinity if the key has no lease, and null if it does not exist. */
export async function readTtl(caller: Caller, key: Bytes, options: CallOptions): Promise<number | null> {
  const shared = withSharedLimit(toWriteOptions(options), caller.settings);
  for (let ended = 0n; ; ) {
    const [entry] = (await readPage(caller, { key }, shared)).items;
    if (entry === undefined) return null;
    if (entry.lease === 0n) return Infinity;
    // The key still has the lease that has ended, so the key is about to be deleted.
    if (entry.lease === ended) return 0;
    const status = await readLeaseStatus(caller, entry.lease, shared);
    if (status !== null) return status.remainingSeconds;
    // The lease has ended. Read the key again, because it may have moved to another lease.
    ended = entry.lease;
  }
}

/** Attaches a key to a new lease, or with Infinity to none. Concurrent writes cause no conflict and are not lost. */
export async function changeTtl(
  caller: Caller,
  key: Bytes,
  ttlSeconds: number,
  options: RevisionOptions & WriteOptions,
): Promise<boolean> {
  const { ifRevision } = options;
  const write: WriteIfExists = (request, limit) => putIfExists(caller, key, request, limit, ifRevision);
  if (ttlSeconds === Infinity) return write(keepingValue(key, 0n), toWriteOptions(options));
  const requestPutWithTtl = { ...toExpiringPut(key, '', ttlSeconds, {}), ignoreValue: true };
  const inOneWrite = (limit: WriteOptions): Promise<boolean> =>
    write({ $case: 'requestPutWithTtl', requestPutWithTtl }, limit);
  // A cluster that checks the write order can also grant a lease and keep the value in one write. etcd can do neither.
  if (caller.sender.order.isChecked) return inOneWrite(toWriteOptions(options));
  const shared = withSharedLimit(toWriteOptions(options), caller.settings);
  // The client's later writes to the key wait until all the following requests are done.
  using reservation = new Reservation(caller, [key]);
  await reservation.reached(shared);
  const [entry] = (await readPage(caller, { key }, shared)).items;
  // Return early only without a condition: it takes the write to report a lost `held` or a stale `ifRevision`.
  if (entry === undefined && !options.held && !ifRevision) return false;
  // Check again, because a new client learns the cluster version from its first answer.
  if (caller.sender.order.isChecked) return await reservation.write(() => inOneWrite(shared), true);
  return await moveToNewLease(caller, reservation, key, ttlSeconds, shared, write);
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
  // `ifRevision: 0` requires a missing key, which has no TTL to change. Send a deletion instead: it changes nothing,
  // but is ordered like any write.
  const change = ifRevision === 0 ? operation.delete(key) : { wire: { request }, isRead: false };
  const transaction = new Transaction(caller).if(condition).then(change);
  const { succeeded } = await transaction.commit(options);
  if (!succeeded && ifRevision !== undefined) throw staleRevision(ifRevision);
  return succeeded && ifRevision !== 0;
}

/**
 * Grants a lease with a separate request, then attaches the key. Such a lease remains for a while after the key has
 * left it.
 */
async function moveToNewLease(
  caller: Caller,
  reservation: Reservation,
  key: Bytes,
  ttlSeconds: number,
  shared: WriteOptions,
  write: WriteIfExists,
): Promise<boolean> {
  const attach = (lease: bigint): Promise<boolean> =>
    reservation.write(() => write(keepingValue(key, lease), shared));
  // If the revocation fails, the empty lease expires.
  const discard = (ID: bigint): Promise<unknown> =>
    Promise.allSettled([caller.write(leaseService.methods.leaseRevoke, { ID }, shared)]);
  for (;;) {
    const { id } = await createLease(caller, { ...shared, ttlSeconds, forKeys: true });
    try {
      if (await attach(id)) return true;
    } catch (error) {
      // Retry with a new lease, because a short lease can expire during a failover.
      if (error instanceof QuorateError && error.code === 'lease-not-found') continue;
      // Revoke the lease only if the write certainly failed. Otherwise the key may be attached to the lease, and
      // revoking it would delete the key.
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
