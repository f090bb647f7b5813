import type { Store } from '@quorate/kv';
import type { KeyValue, RangeRequest } from '@quorate/protocol';
import type { Call } from '../call.ts';
import type { ReadTurns } from './read-turns.ts';

/** A part of a range. The last one has the totals. */
export type RangeStreamPart = { readonly kvs: readonly KeyValue[]; readonly end: RangeStreamEnd | null };

export type RangeStreamEnd = {
  /** The store's revision at the start. A watch from the next revision misses nothing. */
  readonly revision: number;
  /** The number of keys, without the limit. */
  readonly count: number;
  /** Whether there are more keys than the limit. */
  readonly more: boolean;
};

export type RangeStreamParts = {
  readonly store: Pick<Store, 'reads' | 'resolveRevision'>;
  readonly readTurns: Pick<ReadTurns, 'run'>;
};

/**
 * Reads a range in the order of its keys, in parts of about `partMaxBytes`. Each part is read when the caller requests
 * it. All parts are of the same revision: that of the request, or the current one at the start. Throws like
 * `ReadTurns`, or a StoreError: `compacted` if the revision is compacted meanwhile, or `installing`.
 */
export async function* streamRange(
  { store, readTurns }: RangeStreamParts,
  request: RangeRequest,
  partMaxBytes: number,
  call: Call,
): AsyncGenerator<RangeStreamPart> {
  const revision = store.resolveRevision(0);
  const pinned = { ...request, revision: request.revision > 0 ? request.revision : revision };
  const counted = async (key: Uint8Array): Promise<number> => {
    const rest = { ...pinned, key, limit: 0, countOnly: true };
    return (await readTurns.run(store.reads.range(rest, call.author), call)).count;
  };
  if (request.countOnly) {
    yield { kvs: [], end: { revision, count: await counted(request.key), more: false } };
    return;
  }
  let { key } = request;
  let sent = 0;
  const wait = { until: null };
  for (;;) {
    const limit = request.limit > 0 ? request.limit - sent : 0;
    const { kvs, next } = await readTurns.run(
      store.reads.part({ ...pinned, key, limit }, partMaxBytes, call.author, wait),
      call,
      wait,
    );
    sent += kvs.length;
    if (next === null || sent === request.limit) {
      const more = next !== null;
      yield { kvs, end: { revision, count: sent + (more ? await counted(next) : 0), more } };
      return;
    }
    yield { kvs, end: null };
    key = next;
  }
}
