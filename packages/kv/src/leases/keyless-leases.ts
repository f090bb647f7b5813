import { isGrantedLease } from '@quorate/protocol';

/** The fields of a lease that decide where it counts. */
type CountedLease = {
  readonly id: bigint;
  readonly endDateMs?: number | undefined;
  readonly user?: string | undefined;
};

/**
 * Counts each user's long leases that hold no key, because no quota of a prefix limits those. The counts follow from the
 * leases and their keys, so they are not stored.
 *
 * Leases that only give keys their TTL have a separate count. So a program that leaks granted leases does not stop the
 * adapters or memcached's front, which may have the same user.
 */
export class KeylessLeases {
  readonly #granted = new Map<string, number>();
  readonly #forKeys = new Map<string, number>();

  count(user: string, isGranted: boolean): number {
    return (isGranted ? this.#granted : this.#forKeys).get(user) ?? 0;
  }

  /** Adds a lease to its user's count, or takes it out. A lease without a user counts for nobody. */
  change(lease: CountedLease, by: 1 | -1): void {
    if (lease.user === undefined) return;
    const counts = isGrantedLease(lease) ? this.#granted : this.#forKeys;
    const count = (counts.get(lease.user) ?? 0) + by;
    if (count === 0) counts.delete(lease.user);
    else counts.set(lease.user, count);
  }
}
