import { leaseService } from '@quorate/protocol/internal';
import type { Bytes } from '../bytes.ts';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { timeLimitOf } from '../calls/prepared-call.ts';
import { Reservation } from '../calls/reservation.ts';
import { QuorateError } from '../quorate-error.ts';
import { exists } from './compare.ts';
import { readPage } from './key-calls.ts';
import { createLease, readLeaseStatus } from './lease-calls.ts';
import { toPutRequest } from './operation.ts';
import { Transaction } from './transaction.ts';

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

/** Moves a key to a new lease, or to none. The value is not sent, so concurrent writes cause no conflict and are not lost. */
export async function changeTtl(
  caller: Caller,
  key: Bytes,
  ttlSeconds: number,
  options: CallOptions,
): Promise<boolean> {
  const remaining = sharedLimit(caller, options);
  using reservation = new Reservation(caller.sender, [key]);
  const attach = async (lease: bigint): Promise<boolean> => {
    const requestPut = { ...toPutRequest(key, '', { lease }), ignoreValue: true };
    const put = { wire: { request: { $case: 'requestPut', requestPut } }, isRead: false } as const;
    const transaction = new Transaction(caller).if(exists(key)).then(put);
    return (await reservation.write(() => transaction.commit(remaining()))).succeeded;
  };
  // If the revocation fails, the empty lease expires.
  const discard = (ID: bigint): Promise<unknown> =>
    Promise.allSettled([caller.write(leaseService.methods.leaseRevoke, { ID }, remaining())]);
  if (ttlSeconds === Infinity) return await attach(0n);
  for (;;) {
    const { id } = await createLease(caller, { ...remaining(), ttlSeconds, forKeys: true });
    try {
      if (await attach(id)) return true;
    } catch (error) {
      // A short lease can end during a failover.
      if (error instanceof QuorateError && error.code === 'lease-not-found') continue;
      // With another outcome the key may have the lease, and a revocation would delete it.
      if (error instanceof QuorateError && error.code === 'permission-denied' && error.outcome === 'none')
        await discard(id);
      throw error;
    }
    await discard(id);
    return false;
  }
}

/** Returns a function that makes the options for each of several requests, which share one time limit. */
function sharedLimit({ settings }: Caller, options: CallOptions): () => CallOptions {
  const { deadlineMs } = timeLimitOf(options, settings);
  return () => ({
    timeoutMs: Math.max(1, Math.ceil(deadlineMs - settings.clock.nowMs())),
    signal: options.signal,
  });
}
