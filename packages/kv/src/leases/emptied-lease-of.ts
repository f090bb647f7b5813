import assert from 'node:assert/strict';
import type { EmptiedLease } from './emptied-leases.ts';

/** For each Store, how it finds an emptied lease. This is no method of the store, because that class is public. */
export const emptiedLeaseFinders = new WeakMap<object, (id: bigint) => EmptiedLease | undefined>();

/** A wall-clock lease of a Store that has lost its last key, and that `lease` and `leases` do not have. It may have expired. */
export function emptiedLeaseOf(store: object, id: bigint): EmptiedLease | undefined {
  const find = emptiedLeaseFinders.get(store);
  assert(find !== undefined, 'only a store has emptied leases');
  return find(id);
}
