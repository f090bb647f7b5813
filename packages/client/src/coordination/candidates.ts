import { decodeText } from '../bytes.ts';
import type { KeyValue } from '../keys/key-value.ts';

const slash = 0x2f;
/** A lease id that a member has chosen. */
const chosenId = /^[0-9a-f]{12,16}$/;

/**
 * True if the entry has the form of a candidate for a lock or an election whose prefix ends at `start`. An owner that has
 * overwritten its key without the lease still holds the lock, so a changed key that is named like a lease counts too.
 */
export function isCandidate(entry: KeyValue, start: number): boolean {
  if (isNamedAfterItsLease(entry, start)) return true;
  return entry.version > 1 && chosenId.test(decodeText(entry.key.subarray(start)));
}

/**
 * True if an entry that is no valid value belongs to a lock. `name` is its key after the prefix of the values. Services often
 * register directly below a prefix under the id of their lease, so there only an empty value is taken for a lock.
 */
export function isLockAmongValues(entry: KeyValue, name: string): boolean {
  const start = entry.key.lastIndexOf(slash) + 1;
  return start > 0 && (entry.value.length === 0 || name.includes('/')) && isNamedAfterItsLease(entry, start);
}

/** The id is hexadecimal, but decimal in the elections of the npm package etcd3. */
function isNamedAfterItsLease({ key, lease }: KeyValue, start: number): boolean {
  if (lease === 0n) return false;
  const id = decodeText(key.subarray(start)).replace(/^0+/, '').toLowerCase();
  return id === lease.toString(16) || id === lease.toString();
}
