import type { CallOptions, QuorateClient } from '@quorate/client';
import { isBefore, type KeySpan } from './key-span.ts';
import { RecentMap } from './recent-map.ts';

/** A read of a long range ends after about this many keys, at the key that `RangeBounds` calls its bound. */
const keysWithinBound = 512;
/**
 * Reads of a range are shortened only after this many of them, because finding the key at which to end costs a request.
 */
const readsBeforeBound = 4;
/**
 * The key at which reads of a range end is looked up again after this many reads, because keys may have been added
 * before it.
 */
const readsPerBound = 64;
const rangesMax = 64;

/**
 * Speeds up reads of the first keys of a long range, such as the waiting jobs. A member counts all keys of a range for
 * each read, even if the read has a limit. So such a read ends at a *bound*, which is a key near the start of the
 * range. An outdated bound costs time, but changes no result.
 */
export class RangeBounds {
  readonly #client: QuorateClient;
  readonly #known = new RecentMap<{ bound: string | null; readsLeft: number }>(rangesMax);

  constructor(client: QuorateClient) {
    this.#client = client;
  }

  /** Resolves to the key at which a read of this range should end, or to null if the whole range should be read. */
  async of({ prefix, from, to }: KeySpan, callOptions: CallOptions): Promise<string | null> {
    const known = this.#known.obtain(prefix, () => ({ bound: null, readsLeft: readsBeforeBound }));
    if (known.readsLeft-- <= 0) {
      const options = { limit: keysWithinBound, keysOnly: true, ...callOptions };
      const { items, more } = await this.#client.rangePage({ from, to }, options);
      known.bound = more ? (items.at(-1)?.keyText() ?? null) : null;
      known.readsLeft = readsPerBound;
    }
    if (known.bound === null || isBefore(from, known.bound)) return known.bound;
    this.notePassed(prefix);
    return null;
  }

  /**
   * Call this if a reader has needed more keys than the shortened range has. The next read then looks up a new key at
   * which to end.
   */
  notePassed(prefix: string): void {
    this.#known.obtain(prefix, () => ({ bound: null, readsLeft: 0 })).readsLeft = 0;
  }
}
