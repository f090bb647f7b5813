import { hash } from 'node:crypto';
import { printable } from '@quorate/text/printable';
import { usageError } from '../cli-error.ts';
import type { NumberedEntry } from '../format/exported-lines.ts';

/** What an import must know of a whole file before it writes. */
export type FileSummary = { keys: number; valueMaxBytes: number; hasExpiry: boolean };

/** A Bloom filter of 2^28 bits. Of 20 million different keys, it takes about 20,000 for duplicates. */
const filterBytes = 2 ** 25;
/** Each of these parts of a digest, seven hexadecimal digits, selects a bit of the filter. */
const digestOffsets = [0, 7, 14, 21];

/**
 * Reads all entries in bounded memory. Throws a usage error if there are none, or if a key occurs twice. The keys that
 * the filter suspects are looked for in a further reading, at most `suspectsMax` at a time.
 */
export async function checkEntries(
  read: () => AsyncIterable<NumberedEntry>,
  suspectsMax = 200_000,
): Promise<FileSummary> {
  const summary: FileSummary = { keys: 0, valueMaxBytes: 0, hasExpiry: false };
  const filter = new Uint8Array(filterBytes);
  const suspects = new Set<string>();
  for await (const { key, value, expiry, line } of read()) {
    summary.keys += 1;
    summary.valueMaxBytes = Math.max(summary.valueMaxBytes, value.length);
    summary.hasExpiry ||= expiry !== null;
    const digest = hash('sha256', key);
    if (!addTo(filter, digest)) suspects.add(digest);
    if (suspects.size < suspectsMax) continue;
    await refuseDuplicates(read(), suspects, line);
    suspects.clear();
  }
  if (suspects.size > 0) await refuseDuplicates(read(), suspects, Infinity);
  if (summary.keys === 0) throw usageError('the file has no keys');
  return summary;
}

/** Returns true if the digest is certainly new. */
function addTo(filter: Uint8Array, digest: string): boolean {
  let isNew = false;
  for (const offset of digestOffsets) {
    const bit = Number.parseInt(digest.slice(offset, offset + 7), 16);
    const before = filter[bit >> 3] ?? 0;
    filter[bit >> 3] = before | (1 << (bit & 7));
    isNew ||= filter[bit >> 3] !== before;
  }
  return isNew;
}

async function refuseDuplicates(
  entries: AsyncIterable<NumberedEntry>,
  suspects: ReadonlySet<string>,
  lastLine: number,
): Promise<void> {
  const seen = new Set<string>();
  for await (const { key, line } of entries) {
    const digest = hash('sha256', key);
    if (seen.has(digest)) throw usageError(`line ${line}: the key ${printable(key)} is there twice`);
    if (suspects.has(digest)) seen.add(digest);
    // The first reading of a pipe has come only this far.
    if (line === lastLine) return;
  }
}
