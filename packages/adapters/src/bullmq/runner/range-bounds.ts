import type { CallOptions, QuorateClient } from '@quorate/client';
import { isBefore, type KeySpan } from './key-span.ts';
import { RecentMap } from './recent-map.ts';

/** A bound lies this many keys behind the first. */
const keysWithinBound = 512;
/** A range gets a bound only if it is read often. The bound is renewed regularly, because keys can be added before it. */
const readsBeforeBound = 4;
const readsPerBound = 64;
const rangesMax = 64;

/**
 * A member counts all keys of a range for each read, whatever its limit. So the first keys of a long range are read
 * only up to a bound, which is a key near its beginning. A wrong bound costs time, but changes no result.
 */
export class RangeBounds {
  readonly #client: QuorateClient;
  readonly #known = new RecentMap<{ bound: string | null; readsLeft: number }>(rangesMax);

  constructor(client: QuorateClient) {
    this.#client = client;
  }

  /** Resolves to null if the range should be read without a bound. */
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

  /** A reader has needed keys beyond the bound. */
  notePassed(prefix: string): void {
    this.#known.obtain(prefix, () => ({ bound: null, readsLeft: 0 })).readsLeft = 0;
  }
}
