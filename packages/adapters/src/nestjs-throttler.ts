import { OptionNames, type QuorateClient } from '@quorate/client';
import { KeyBatcher } from './key-batcher.ts';
import { adapterNames, type AdapterOptions, adapterSpellings, KeySpace } from './key-space.ts';

/** The `ThrottlerStorageRecord` of `@nestjs/throttler`. Its times are in seconds. */
export type ThrottlerRecord = {
  totalHits: number;
  timeToExpire: number;
  isBlocked: boolean;
  timeToBlockExpire: number;
};

/**
 * `endMs` is the end of the block if there is one, and otherwise of the window. Releases before 2.0.0 neither write nor
 * read `isBlocked`: for them, `hits` above the limit means a block.
 */
type Count = { hits: number; endMs: number; isBlocked?: boolean };

/** The arguments of one `increment`. */
type Hit = { name: string; key: string; ttlMs: number; limit: number; blockMs: number };

/** About 63 years. A longer window or block is cut to this, because the store limits a key's TTL. */
const durationMaxMs = 2e12;

const storageOptions = new OptionNames<AdapterOptions>(adapterNames, { spellings: adapterSpellings });

/**
 * A storage for `@nestjs/throttler` 6, with one limit for all processes:
 * `ThrottlerModule.forRoot({ storage: new QuorateThrottlerStorage({ client }), ... })`. `prefix` defaults to `throttler/`.
 *
 * A window begins at a caller's first request, and does not slide. A blocked caller's requests write nothing, and the
 * count starts again when the block ends. A caller's concurrent requests share one transaction.
 */
export class QuorateThrottlerStorage {
  readonly #client: QuorateClient;
  readonly #space: KeySpace;
  readonly #hits = new KeyBatcher<Hit, ThrottlerRecord>({
    commit: async (hits) => this.#count(hits),
    probe: async ({ name, key }) => this.#space.get(`${name}/${key}`),
    timeoutMs: () => this.#client.defaultTimeoutMs,
  });

  constructor(options: AdapterOptions) {
    storageOptions.check('QuorateThrottlerStorage', options, arguments[1]);
    this.#client = options.client;
    this.#space = new KeySpace(options.client, options.prefix ?? 'throttler/');
  }

  /**
   * Counts a request for the throttler `name`. Rejects with a `QuorateError` if the cluster does not answer, and with
   * `client-overloaded` if 50,000 requests of this caller are waiting already.
   */
  async increment(
    key: string,
    ttlMs: number,
    limit: number,
    blockMs: number,
    name: string,
  ): Promise<ThrottlerRecord> {
    // Older versions pass only two arguments, and nobody would be limited.
    if (name === undefined) throw new TypeError('QuorateThrottlerStorage needs @nestjs/throttler 6 or newer');
    return this.#hits.add(JSON.stringify([name, key]), {
      name,
      key,
      ttlMs: Math.min(toNumber('ttl', ttlMs), durationMaxMs),
      limit: toNumber('limit', limit),
      blockMs: Math.min(toNumber('blockDuration', blockMs), durationMaxMs),
    });
  }

  async #count(requests: readonly Hit[]): Promise<ThrottlerRecord[]> {
    const { name, key } = requests[0] as Hit;
    return this.#client.transact(async (tx) => {
      const counts = this.#client.values<Count>(this.#space.range(`${name}/`).prefix).in(tx);
      const stored = await counts.get(key);
      const nowMs = Date.now();
      const secondsUntil = (endMs: number): number => Math.ceil((endMs - nowMs) / 1_000);
      let count = stored;
      const records = requests.map(({ ttlMs, limit, blockMs }): ThrottlerRecord => {
        const old: Count = count && count.endMs > nowMs ? count : { hits: 0, endMs: nowMs + ttlMs };
        const hits = old.hits + 1;
        const wasBlocked = old.isBlocked ?? old.hits > limit;
        const isBlocked = wasBlocked || hits > limit;
        const beginsBlock = isBlocked && !wasBlocked && blockMs > 0;
        const endMs = beginsBlock ? nowMs + blockMs : old.endMs;
        if (beginsBlock || !isBlocked) count = { hits, endMs, isBlocked };
        const seconds = secondsUntil(endMs);
        return { totalHits: hits, timeToExpire: seconds, isBlocked, timeToBlockExpire: seconds };
      });
      if (count && count !== stored)
        await counts.put(key, count, { ttlSeconds: secondsUntil(count.endMs) + 1 });
      return records;
    });
  }
}

/** NestJS passes its options on unchecked, and they often are the text of an environment variable. */
function toNumber(option: string, value: unknown): number {
  const number = Number(value);
  if (number >= 0) return number;
  throw new RangeError(`${option} must be a number of at least 0, got ${String(value)}`);
}
