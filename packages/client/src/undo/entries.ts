import { readFittingPage } from '@quorate/protocol/pages';
import type { CallOptions } from '../calls/call-options.ts';
import { type Clock, systemClock } from '../clock.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { nextPageSize } from '../keys/range-pages.ts';
import type { QuorateClient } from '../quorate-client.ts';
import { QuorateError } from '../quorate-error.ts';

/** A key as it was at some revision. */
export type Entry = Pick<KeyValue, 'key' | 'value' | 'lease' | 'createRevision' | 'modRevision'>;

/** The cluster that the undo writes to. */
export type Cluster = {
  readonly client: QuorateClient;
  readonly call: CallOptions;
  /** Default: the system clock. */
  readonly clock?: Pick<Clock, 'dateMs'>;
};

/** This machine's wall-clock time, by which an undo counts down the TTLs of its keys. */
export function wallTimeOf({ clock = systemClock }: Cluster): number {
  return clock.dateMs();
}

/** Reads at most `limit` entries of a range, in the order of the keys. Without `to`, the range has no end. */
export type ReadPage = (
  range: { readonly from: Uint8Array; readonly to?: Uint8Array },
  limit: number,
) => Promise<{ readonly items: readonly Entry[]; readonly more: boolean }>;

/** Reads the cluster's revision. The read stays within `prefix`, so the undo needs no further permission. */
export async function revisionOf({ client, call }: Cluster, prefix: Uint8Array): Promise<number> {
  return (await client.rangePage({ prefix }, { ...call, countOnly: true })).revision;
}

export function pagesAt({ client, call }: Cluster, revision: number): ReadPage {
  return (range, limit) => client.rangePage(range, { ...call, revision, limit });
}

/**
 * Yields the entries with a prefix. Only one page is in memory. Each page's limit adapts to the previous page's size.
 */
export async function* entriesOf(read: ReadPage, prefix: Uint8Array): AsyncGenerator<Entry, void> {
  let rest = rangeOf(prefix);
  for (let wanted = 8; ; ) {
    const { page: answer, limit } = await readFittingPage(wanted, (limit) => read(rest, limit));
    yield* answer.items;
    const last = answer.items.at(-1);
    if (!answer.more || last === undefined) return;
    rest = { ...rest, from: Buffer.concat([last.key, Uint8Array.of(0)]) };
    wanted = nextPageSize(answer.items, limit);
  }
}

/** The keys with a prefix. */
export function rangeOf(prefix: Uint8Array): Parameters<ReadPage>[0] {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last < 0) return { from: prefix.length === 0 ? Uint8Array.of(0) : prefix };
  const to = Uint8Array.from(prefix.subarray(0, last + 1), (byte, at) => (at === last ? byte + 1 : byte));
  return { from: prefix, to };
}

/** One key in the target state and in the present. At least one of the two entries exists. */
export type Pair = { readonly key: Uint8Array; readonly past: Entry | null; readonly present: Entry | null };

/** Merge-joins two lists that are sorted by key. */
export async function* pairsOf(
  pasts: AsyncIterator<Entry, void>,
  presents: AsyncIterator<Entry, void>,
): AsyncGenerator<Pair, void> {
  let past = (await pasts.next()).value ?? null;
  let present = (await presents.next()).value ?? null;
  for (;;) {
    const isPastFirst = past !== null && (present === null || Buffer.compare(past.key, present.key) <= 0);
    const key = isPastFirst ? past?.key : present?.key;
    if (key === undefined) return;
    const hasPresent = present !== null && (!isPastFirst || Buffer.compare(key, present.key) === 0);
    yield { key, past: isPastFirst ? past : null, present: hasPresent ? present : null };
    if (isPastFirst) past = (await pasts.next()).value ?? null;
    if (hasPresent) present = (await presents.next()).value ?? null;
  }
}

export function hasCode(error: unknown, ...codes: readonly QuorateError['code'][]): boolean {
  return error instanceof QuorateError && codes.includes(error.code);
}
