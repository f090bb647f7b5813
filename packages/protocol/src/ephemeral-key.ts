// An *ephemeral key* is a key on a granted lease of at most 300 seconds. It says that a process is alive, and only that
// process may create it. The state machine uses these rules, so a change to them begins a new cluster version.
import { isOwnershipLease } from './ownership-lease.ts';

/** The longest granted TTL of a lease whose keys are ephemeral. */
export const ephemeralTtlMaxSeconds = 300;

/** The cluster version from which on ephemeral keys may use the reserve, and a lease records its user. */
export const ephemeralKeysVersion = 8;

/** A lease as the state machine has it. `ttlSeconds` is the granted TTL. Only a wall-clock lease has `endDateMs`. */
type LeaseTerms = {
  readonly id: bigint;
  readonly ttlSeconds: number;
  readonly endDateMs?: number | undefined;
};

/** Whether a client holds the lease and may renew it. Any other lease only gives keys their TTL. */
export function isGrantedLease({ id, endDateMs }: Omit<LeaseTerms, 'ttlSeconds'>): boolean {
  return endDateMs === undefined || isOwnershipLease(id);
}

/** Whether the keys of this lease are ephemeral. */
export function isEphemeralLease(lease: LeaseTerms): boolean {
  return lease.ttlSeconds <= ephemeralTtlMaxSeconds && isGrantedLease(lease);
}
