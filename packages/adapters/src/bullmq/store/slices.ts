// Reads pages of an index by position, as BullMQ's getters ask for them. The store can only read by key, so each read
// starts at a key whose position is known: an end of the index, or the last key of the previous page.
import { type KeyValue, type QuorateClient, QuorateError } from '@quorate/client';
import { numberOf } from './given.ts';
import type { QueueReader } from './queue-reader.ts';

/**
 * A page is read from the last key of the previous page only if that could skip more than this many entries, because
 * finding that key's position costs a request.
 */
const hintedEntriesMin = 200;
const hintsMax = 256;

/**
 * A range of positions as Redis takes it: `start` and `end` are both included, and a negative position counts from the
 * end.
 */
export type Ranks = { readonly start: number; readonly end: number; readonly isAscending: boolean };

export const allRanks: Ranks = { start: 0, end: -1, isAscending: true };

/** A key at which a read can start. `position` is the number of entries before `key`. */
type Anchor = { readonly key: Uint8Array; readonly position: number };

/**
 * A *hint* is the last key of a page that the client has read recently, from which the next page can be read. Hints are
 * stored by the next page's first position, its direction and its prefix.
 */
const hintsOf = new WeakMap<QuorateClient, Map<string, Uint8Array>>();

/**
 * Reads the page that `ranks` describes from the keys with a prefix. `count` is the number of all keys with that
 * prefix.
 */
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
  // The byte 0xff never occurs in UTF-8, so `to` sorts after every key with the prefix.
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
    // The index may have changed since the previous page, so count the keys before the hint to get its current
    // position.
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

/**
 * Converts Redis' positions for a list of `count` entries. Returns the first position, and the position after the last.
 */
export function boundsOf({ start, end }: Pick<Ranks, 'start' | 'end'>, count: number): [number, number] {
  const [first, last] = [numberOf(start), numberOf(end)].map((rank) => (rank < 0 ? count + rank : rank)) as [
    number,
    number,
  ];
  return [Math.max(0, first), Math.max(0, Math.min(count, last + 1))];
}
