import { decodeText } from '../bytes.ts';
import type { KeyValue } from '../keys/key-value.ts';

const slash = 0x2f;

/**
 * True if the entry has the form of a candidate for a lock or an election: from the offset `start` on, by default after the last
 * slash, its key is the id of its own lease. That is hexadecimal, but decimal in the elections of the npm package etcd3.
 */
export function isCandidate({ key, lease }: KeyValue, start: number = key.lastIndexOf(slash) + 1): boolean {
  if (lease === 0n || start === 0) return false;
  const id = decodeText(key.subarray(start)).replace(/^0+/, '').toLowerCase();
  return id === lease.toString(16) || id === lease.toString();
}
