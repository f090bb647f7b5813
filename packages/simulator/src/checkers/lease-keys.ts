import { type Store, thisMember, toKey } from '@quorate/kv';
import { RangeRequest } from '@quorate/protocol';
import type { Violation } from '../cluster/run-observer.ts';

/** Checks that keys and leases agree: each key's lease exists, and each lease lists exactly the keys attached to it. */
export function checkLeaseKeys(
  store: Pick<Store, 'range' | 'lease' | 'leases' | 'emptiedLease' | 'appliedIndex'>,
): Violation | null {
  const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
  const { kvs } = store.range(RangeRequest.create(everything), thisMember);
  let attached = 0;
  for (const { key, lease: id } of kvs) {
    if (id === 0n) continue;
    attached += 1;
    const lease = store.lease(id);
    if (lease === undefined) {
      return violation(`key ${toKey(key)} outlives its lease ${id}`, store.appliedIndex);
    }
    if (!lease.keys.has(toKey(key))) {
      return violation(`key ${toKey(key)} names lease ${id}, which does not have it`, store.appliedIndex);
    }
  }
  let had = 0;
  for (const { id, keys, endDateMs, isShared } of store.leases()) {
    had += keys.size;
    if (store.emptiedLease(id) !== undefined) {
      return violation(`lease ${id} is also among those that have lost their keys`, store.appliedIndex);
    }
    if (endDateMs !== undefined && isShared !== true && keys.size === 0) {
      return violation(`lease ${id} outlives the key for which it was made`, store.appliedIndex);
    }
  }
  return had === attached
    ? null
    : violation(`leases have ${had} keys, and ${attached} keys have leases`, store.appliedIndex);
}

function violation(what: string, index: number): Violation {
  return { property: 'lease-keys', explanation: `${what}, at index ${index}` };
}
