import type { Command } from '@quorate/protocol';
import type { Lease } from '../leases/lease-table.ts';
import { ownOperationsOf } from './own-operations.ts';

/** The cluster version from which on a command may have a date. */
export const datedLeasesVersion = 4;

/** Whether a command gives keys a time to live, or logs what is left of one. Its proposer then adds the date. */
export function needsDate(
  body: NonNullable<Command['body']>,
  store: { lease(id: bigint): Lease | undefined },
): boolean {
  if (body.$case === 'putWithTtl') return true;
  if (body.$case === 'leaseGrant') return body.leaseGrant.forKeys === true;
  if (body.$case === 'leaseCheckpoint') {
    return body.leaseCheckpoint.leases.some(({ id }) => store.lease(id)?.endDateMs !== undefined);
  }
  return ownOperationsOf(body).some(({ ttl }) => ttl > 0);
}
