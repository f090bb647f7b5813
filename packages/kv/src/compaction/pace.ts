/** The maximum number of keys that one compaction step visits. A step with a higher record limit uses that limit. */
export const removalMaxKeys = 2048;
/** The most records that one call of `Store.tidy` removes. */
export const cleanupMaxRecords = 512;
/** The maximum number of records that `Store.close` removes, so that a short-lived program also makes progress. */
export const closeMaxRecords = 8192;

const removalsPerEntry = 4;
const removalsPerRecord = 2;
const smallBatchMaxRemovals = 256;
const removalMaxRecords = 16_384;

/**
 * How many records may be removed after a batch was applied: some for each entry, and twice as many as were written, so
 * that compaction is faster than writes. The limits keep a single put fast.
 */
export function removalsAfter(entries: number, writtenRecords: number): number {
  const forRecords = writtenRecords * removalsPerRecord;
  const forEntries = Math.min(entries * removalsPerEntry + forRecords, smallBatchMaxRemovals);
  return Math.min(Math.max(forEntries, forRecords), removalMaxRecords);
}
