import { type QuotaChange, quotaPrefixMaxBytes, quotasMax } from '@quorate/protocol';
import { latestRevision } from '../index/key-index.ts';
import { afterPrefix, toKey } from '../key-range.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { StoreError } from '../store-error.ts';
import type { QuotaCounter } from '../mvcc/quota-table.ts';

/** Throws `invalid-quota`. */
export function validateQuotaChange({ prefix, maxBytes, maxKeys, removes, onlyCounts }: QuotaChange): void {
  const limits = [maxBytes, maxKeys].filter((limit) => limit !== undefined);
  const hasLimits = limits.length > 0 && limits.every((limit) => Number.isSafeInteger(limit) && limit >= 0);
  if (prefix.length === 0 || prefix.length > quotaPrefixMaxBytes || !(hasLimits || removes || onlyCounts))
    throw new StoreError('invalid-quota');
}

/**
 * Executes a valid change, and returns whether the quota existed. Unless the change removes the quota, it also takes a
 * step of the first count. Throws `too-many-quotas`.
 */
export function executeQuotaChange(map: VersionedMap, change: QuotaChange): boolean {
  const { quotas } = map;
  const prefix = toKey(change.prefix);
  const existed = quotas.get(prefix) !== undefined;
  if (change.removes) quotas.remove(prefix);
  else if (!change.onlyCounts) {
    if (!existed && quotas.size >= quotasMax) throw new StoreError('too-many-quotas');
    quotas.setLimits(prefix, change);
  }
  const counter = quotas.get(prefix);
  if (counter !== undefined) countStep(map, counter);
  return existed;
}

/** Counts the next live keys. It reads no old revision, so a compaction cannot disturb the count. */
function countStep(map: VersionedMap, { prefix, uncountedFrom }: Readonly<QuotaCounter>): void {
  if (uncountedFrom === null) return;
  let [bytes, keys] = [0, 0];
  const next = map.index.visitHistories(
    { start: uncountedFrom, end: afterPrefix(prefix) },
    (key, history) => {
      // Members remove deleted keys from the index at different times, so those must neither count nor end the step.
      if (history.isDeleted) return true;
      if (keys === map.quotas.stepKeys) return false;
      keys += 1;
      bytes += key.length + map.valueBytesAt(history.position);
      return true;
    },
    latestRevision,
  );
  map.quotas.addCounted(prefix, { bytes, keys }, next);
}
