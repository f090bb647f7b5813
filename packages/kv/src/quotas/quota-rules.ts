import {
  limitWithReserve,
  type PutManyRequest,
  type PutRequest,
  type ReserveLevel,
  reserveLevels,
} from '@quorate/protocol';
import { type Key, toKey } from '../key-range.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { QuotaExceeded } from '../store-error.ts';
import type { QuotaCounter } from '../mvcc/quota-table.ts';

/** The sizes of the values that a write gives its keys. Null for a deletion. */
export type NewSizes = Map<Key, number | null>;

/**
 * Throws `quota-exceeded` if a write makes the bytes or the keys of a prefix grow, and they would then be above their
 * limit. The error names the first such prefix, in the order of the keys in `sizes` and from short to long.
 */
export function checkQuotas(map: VersionedMap, sizes: NewSizes, level: ReserveLevel): void {
  const growths = new Map<Readonly<QuotaCounter>, { bytes: number; keys: number }>();
  for (const [key, size] of sizes) {
    const counters = map.quotas.of(key);
    if (counters.length === 0) continue;
    const before = map.bytesOf(key);
    const after = size === null ? 0 : key.length + size;
    for (const counter of counters) {
      const growth = growths.get(counter) ?? { bytes: 0, keys: 0 };
      growth.bytes += after - before;
      // A key is never empty, so its size is 0 only if it does not exist.
      growth.keys += Math.sign(after) - Math.sign(before);
      growths.set(counter, growth);
    }
  }
  for (const [counter, { bytes, keys }] of growths) {
    if (fits(counter, bytes, keys, level)) continue;
    map.quotas.countRefusal(counter.prefix);
    throw new QuotaExceeded(counter.prefix);
  }
}

/** Like `checkQuotas`, for a put outside of a transaction. */
export function checkQuotasOfPut(
  map: VersionedMap,
  put: PutRequest,
  level: ReserveLevel = reserveLevels.none,
): void {
  if (put.ignoreValue) return;
  const key = toKey(put.key);
  const bytes = key.length + put.value.length;
  // Far from the limits, the old size does not matter.
  if (map.quotas.of(key).every((counter) => fits(counter, bytes, 1, reserveLevels.none))) return;
  checkQuotas(map, new Map([[key, put.value.length]]), level);
}

/** Whether each put would fit its quotas even if it and all earlier puts made new keys below the same prefixes. */
export function fitsAll(map: VersionedMap, { keys, values }: PutManyRequest): boolean {
  let bytes = 0;
  return keys.every((key, index) => {
    bytes += key.length + (values[index]?.length ?? 0);
    return map.quotas.of(toKey(key)).every((counter) => fits(counter, bytes, index + 1, reserveLevels.none));
  });
}

function fits(counter: Readonly<QuotaCounter>, bytes: number, keys: number, level: ReserveLevel): boolean {
  return (
    (bytes <= 0 || counter.bytes + bytes <= limitOf(counter.maxBytes, counter.excessBytes, level)) &&
    (keys <= 0 || counter.keys + keys <= limitOf(counter.maxKeys, counter.excessKeys, level))
  );
}

/** The reserve lies above the excess, or a queue that gets a quota below its size could never be drained. */
function limitOf(max: number | undefined, excess: number, level: ReserveLevel): number {
  if (max === undefined) return Infinity;
  return level === reserveLevels.none ? max : limitWithReserve(max + excess, level);
}
