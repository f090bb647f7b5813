import type { EmptiedLease, Lease } from '@quorate/kv';
import { ReplicaError } from '../replica-error.ts';
import type { LeaseWallClock } from '../time/clock-policies.ts';

/**
 * The remaining time of a lease that has lost its last key, in milliseconds. Null if there is no such lease, or if it
 * has expired. No leader times such a lease, so this goes by the wall-clock time that a put with the lease would get.
 *
 * Throws `not-leader` until the members' clocks have been compared. The caller retries after that error.
 */
export function remainingOfEmptied(
  lease: EmptiedLease | undefined,
  wallClock: LeaseWallClock | null,
): number | null {
  if (lease === undefined || wallClock === null) return null;
  wallClock.refresh();
  const now = wallClock.now();
  if (now === null) throw new ReplicaError('not-leader', 'this member does not know the wall-clock time yet');
  const remainingMs = Math.min(lease.endDateMs - now.earliestMs, lease.ttlSeconds * 1000);
  return remainingMs > 0 ? remainingMs : null;
}

/** An emptied lease as a lease without keys. */
export function asLease(id: bigint, lease: EmptiedLease | undefined): Lease | undefined {
  if (lease === undefined) return undefined;
  const remainingMs = lease.ttlSeconds * 1000;
  return { ...lease, id, remainingMs, keys: new Set(), attachments: 0, lastAttached: [] };
}
