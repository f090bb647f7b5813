// The keys that large ranges read. Each value follows from its key and version, so a reader can check every byte.
import { createHash } from 'node:crypto';
import type { KeyValue, QuorateClient } from 'quorate';

export const bulkPrefix = 'bulk/';
export const bulkCount = 600;
const valueBytes = 5_000;
export const patient = { timeoutMs: 240_000 } as const;

const keyOf = (index: number): string => `${bulkPrefix}${String(index).padStart(4, '0')}`;
/** A key changes together with its partner at the other end of the range, which is on another page. */
const partnerOf = (index: number): number => bulkCount - 1 - index;
const valueOf = (key: string, version: number): Buffer =>
  createHash('shake256', { outputLength: valueBytes }).update(`${key} ${version}`).digest();

export async function createBulk(client: QuorateClient): Promise<void> {
  const keys = Array.from({ length: bulkCount }, (_, index) => keyOf(index));
  await Promise.all(keys.map(async (key) => client.put(key, valueOf(key, 1), patient)));
}

export async function rewriteBulkPair(client: QuorateClient, index: number): Promise<void> {
  await client.transact(
    async (tx) => {
      for (const key of [keyOf(index), keyOf(partnerOf(index))])
        tx.put(key, valueOf(key, ((await tx.get(key))?.version ?? 0) + 1));
    },
    { attemptsMax: 10_000, ...patient },
  );
}

/** Says what is wrong with a read of the whole range in ascending order. Null if it is right. */
export function findBulkProblem(entries: readonly KeyValue[]): string | null {
  if (entries.length !== bulkCount) return `the range has ${entries.length} of ${bulkCount} keys`;
  for (const [index, entry] of entries.entries()) {
    const key = keyOf(index);
    if (entry.keyText() !== key) return `${entry.keyText()} is in the position of ${key}`;
    if (!valueOf(key, entry.version).equals(entry.value)) return `${key} has a wrong value`;
    if (entries[partnerOf(index)]?.version !== entry.version)
      return `${key} and its partner are from different revisions`;
  }
  return null;
}
