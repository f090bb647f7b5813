import { thisMember } from '@quorate/kv';
import type { ResponseHeader } from '@quorate/protocol';
import { withUnknownOutcome } from '../errors/error-table.ts';
import type { Member } from '../member.ts';
import type { OwnershipQueue, TakenTicket } from './ownership-queue.ts';
import type { WaitingCall } from './waiting-call.ts';

/**
 * TTL of a lease that is granted for a caller without one, in seconds. No client keeps it alive. The value is etcd's.
 */
const defaultLeaseTtlSeconds = 60;

/** Returns the caller's lease, or grants one if `lease` is 0. */
export async function leaseOrNew(member: Member, lease: bigint, waiting: WaitingCall): Promise<bigint> {
  return lease === 0n ? (await member.leases.grant(0n, defaultLeaseTtlSeconds, waiting.call())).ID : lease;
}

/**
 * Waits until a ticket is first in the queue. If waiting fails, the ticket is given up, because the client does not
 * know its key. If the server stops, the ticket is kept, so that the client can continue to wait at another member. An
 * error has the outcome `none` only if the call leaves the queue unchanged.
 */
export async function waitForOwnership(
  queue: OwnershipQueue,
  ticket: TakenTicket,
  waiting: WaitingCall,
): Promise<ResponseHeader | undefined> {
  try {
    return await queue.waitUntilFirst(ticket, waiting);
  } catch (error) {
    const isKept = waiting.failure?.status === 'unavailable';
    // The user may have lost the permission to delete the key, which would then block everybody behind it.
    const call = { ...waiting.uninterruptibleCall(), author: thisMember };
    // If giving up fails, the ticket ends with its lease. The caller gets the first error.
    const left = isKept ? null : await queue.leave(ticket, call).catch(() => null);
    const hasDeletedEarlier = ticket.earlier !== null && left?.succeeded === true;
    const failure = waiting.failure ?? error;
    throw left === null || hasDeletedEarlier ? withUnknownOutcome(failure) : failure;
  }
}
