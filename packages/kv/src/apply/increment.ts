import type { IncrementRequest, IncrementResponse } from '@quorate/protocol';
import { toBytes, toKey } from '../key-range.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { StoreError } from '../store-error.ts';

/** What an increment will write. `grantsLease`: the lease must be granted first. */
export type Sum = IncrementResponse & { readonly grantsLease: boolean };

/** A longer value is refused without parsing. The longest 64-bit number has 20 characters. */
const numberMaxBytes = 32;

/** Changes nothing. Throws `not-a-number`, `overflow` or `out-of-bounds`. */
export function sumOf(map: VersionedMap, request: IncrementRequest): Sum {
  const key = toKey(request.key);
  const version = map.current(key);
  const found = version === null ? null : map.load(key, version);
  const before = found === null ? 0 : numberIn(found.value);
  const value = before + request.by;
  if (!Number.isSafeInteger(before) || !Number.isSafeInteger(request.by) || !Number.isSafeInteger(value)) {
    throw new StoreError('overflow');
  }
  if (value < (request.min ?? value) || value > (request.max ?? value)) throw new StoreError('out-of-bounds');
  // Only the increment that creates the key sets its TTL, so later increments do not extend it.
  const grantsLease = found === null && request.ttl > 0;
  return { value, lease: grantsLease ? request.lease : (found?.lease ?? 0n), grantsLease };
}

/** Writes what `sumOf` has found. */
export function executeIncrement(
  map: VersionedMap,
  { key, ttl }: IncrementRequest,
  { value, lease, grantsLease }: Sum,
): IncrementResponse {
  if (grantsLease) map.leases.grant(lease, ttl, 'key');
  map.operations.puts += 1;
  map.put(key, toBytes(String(value)), lease);
  return { value, lease };
}

function numberIn(value: Uint8Array): number {
  const text = value.length > numberMaxBytes ? '' : toKey(value);
  if (!/^-?\d+$/.test(text)) throw new StoreError('not-a-number');
  // Adding 0 turns -0 into 0.
  return Number(text) + 0;
}
