// Reads of an index by position. The store reads only by key, so a read begins at a key whose position is known.
import { type KeyValue, type QuorateClient, QuorateError } from '@quorate/client';
import { numberOf } from './given.ts';
import type { QueueReader } from './queue-reader.ts';

/** Reading fewer entries than this is cheaper than confirming a hint. */
const hintedEntriesMin = 200;
const hintsMax = 256;

/** Positions as Redis takes them: both ends count, and a negative one counts from the end. */
export type Ranks = { readonly start: number; readonly end: number; readonly isAscending: boolean };

export const allRanks: Ranks = { start: 0, end: -1, isAscending: true };

/** `position` is the number of entries before `key`. */
type Anchor = { readonly key: Uint8Array; readonly position: number };

/** The keys at which a client's latest pages have ended, by prefix, direction and the rank of the next page. */
const hintsOf = new WeakMap<QuorateClient, Map<string, Uint8Array>>();

/** Some of the entries with a prefix, in the order that `ranks` asks for, and the number of all. */
export async function slice(
  reader: QueueReader,
  prefix: string,
  ranks: Ranks,
  keysOnly: boolean,
): Promise<{ entries: KeyValue[]; count: number }> {
  const { client, callOptions } = reader;
  const { count, revision } = await client.rangePage({ prefix }, { countOnly: true, ...callOptions });
  const [givenStart, givenEnd] = boundsOf(ranks, count);
  if (Number.isNaN(givenEnd))
    throw new QuorateError('invalid-argument', `the end of a page must be a number, got ${ranks.end}`);
  const [start, end] = [Math.floor(givenStart) || 0, Math.floor(givenEnd)];
  if (start >= end) return { entries: [], count };
  const [low, high] = ranks.isAscending ? [start, end] : [count - end, count - start];
  const costOf = ({ position }: Anchor): number => Math.max(high, position) - Math.min(low, position);
  // Keys are UTF-8, where the byte 0xff does not occur.
  const [from, to] = [Buffer.from(prefix), Buffer.concat([Buffer.from(prefix), Buffer.of(0xff)])];
  const [first, last]: [Anchor, Anchor] = [
    { key: from, position: 0 },
    { key: to, position: count },
  ];
  let anchor = costOf(last) < costOf(first) ? last : first;

  const hints = hintsOf.get(client) ?? new Map<string, Uint8Array>();
  const hintName = (rank: number): string => `${rank} ${ranks.isAscending} ${prefix}`;
  const hint = hints.get(hintName(start));
  if (hint !== undefined && costOf(anchor) - (high - low) > hintedEntriesMin) {
    // The index may have changed in any way since the last page, so the position comes from a count.
    const hinted = { key: hint, position: await reader.count({ from, to: hint }, revision) };
    if (costOf(hinted) < costOf(anchor)) anchor = hinted;
  }

  const { key, position } = anchor;
  const options = { revision, keysOnly };
  const [before, after] = await Promise.all([
    position > low
      ? reader.list({ from, to: key }, { ...options, order: 'descending', limit: position - low })
      : [],
    position < high ? reader.list({ from: key, to }, { ...options, limit: high - position }) : [],
  ]);
  const skipped = Math.max(0, low - position);
  const entries = [...before.reverse(), ...after].slice(skipped, skipped + high - low);
  if (!ranks.isAscending) entries.reverse();

  const next = entries.at(-1)?.key;
  if (next !== undefined && end < count) hintsOf.set(client, hints.set(hintName(end), new Uint8Array(next)));
  if (hints.size > hintsMax) hints.delete(hints.keys().next().value as string);
  return { entries, count };
}

/** The first position, and the one after the last. */
export function boundsOf({ start, end }: Pick<Ranks, 'start' | 'end'>, count: number): [number, number] {
  const [first, last] = [numberOf(start), numberOf(end)].map((rank) => (rank < 0 ? count + rank : rank)) as [
    number,
    number,
  ];
  return [Math.max(0, first), Math.max(0, Math.min(count, last + 1))];
}
