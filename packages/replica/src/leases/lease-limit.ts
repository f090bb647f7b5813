import type { Store } from '@quorate/kv';
import { ephemeralTtlMaxSeconds, isOwnershipLease, type LeaseGrantRequest } from '@quorate/protocol';
import type { Call } from '../call.ts';
import type { ReplicaLimits } from '../options/replica-options.ts';

export type LeaseLimits = Pick<ReplicaLimits, 'spaceQuotaBytes' | 'keylessLeasesMax'>;

/** The part of the store's quota that one user's long leases without keys may take. */
const quotaRatio = 1 / 16;
/** About what a lease takes in SQLite and in segments. Each byte of its user's name adds more, because pages have gaps. */
const leaseBytes = 64;
const bytesPerNameByte = 1.25;
const encoder = new TextEncoder();

/**
 * Whether a grant must be refused, because it is long and its user has too many long leases without keys. Grants that
 * are not applied yet do not count, so the limit may overshoot.
 */
export function exceedsLeaseLimit(
  store: Store,
  { spaceQuotaBytes, keylessLeasesMax = Infinity }: LeaseLimits,
  { ID, TTL, forKeys }: LeaseGrantRequest,
  { author, session }: Call,
): boolean {
  if (TTL <= ephemeralTtlMaxSeconds) return false;
  const user = author?.user ?? '';
  const count = store.keylessLeases(user, forKeys !== true || isOwnershipLease(ID));
  const bytes = count * (leaseBytes + encoder.encode(user).length * bytesPerNameByte);
  if (count <= keylessLeasesMax && bytes <= spaceQuotaBytes * quotaRatio) return false;
  // A retry adds no lease. It must get its first answer, or `lease-exists`.
  const isDuplicate = session !== undefined && store.sessions.isFinished(session.session, session.sequence);
  return !isDuplicate && store.lease(ID) === undefined;
}
