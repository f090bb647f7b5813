import { decodeText } from '../bytes.ts';
import type { KeyValue } from '../keys/key-value.ts';

const slash = 0x2f;
/** Matches a lease id that a member has chosen, in hexadecimal. */
const chosenId = /^[0-9a-f]{12,16}$/;

/**
 * Whether the entry looks like a candidate for a lock or an election. `start` is the length of the queue's prefix. An
 * owner that has overwritten its key without the lease still holds the lock. So an overwritten key also counts if its
 * name looks like a lease id.
 */
export function isCandidate(entry: KeyValue, start: number): boolean {
  if (isNamedAfterItsLease(entry, start)) return true;
  return entry.version > 1 && chosenId.test(decodeText(entry.key.subarray(start)));
}

/**
 * Whether an entry with an invalid value is the key of a lock. `name` is the entry's key without the view's prefix.
 * Services often register directly below a prefix, under the id of their lease. So directly below the prefix, only an
 * entry with an empty value counts as a lock.
 */
export function isLockAmongValues(entry: KeyValue, name: string): boolean {
  const start = entry.key.lastIndexOf(slash) + 1;
  return start > 0 && (entry.value.length === 0 || name.includes('/')) && isNamedAfterItsLease(entry, start);
}

/** Accepts the lease id in hexadecimal, and in decimal, which the elections of the npm package etcd3 use. */
function isNamedAfterItsLease({ key, lease }: KeyValue, start: number): boolean {
  if (lease === 0n) return false;
  const id = decodeText(key.subarray(start)).replace(/^0+/, '').toLowerCase();
  return id === lease.toString(16) || id === lease.toString();
}
