import type { QuorateClient } from '@quorate/client';
import { OptionNames } from '@quorate/client/internal';
import { adapterNames, type AdapterOptions, adapterSpellings, KeySpace } from './key-space.ts';

/** The `ThrottlerStorageRecord` of `@nestjs/throttler`. Its times are in seconds. */
export type ThrottlerRecord = {
  totalHits: number;
  timeToExpire: number;
  isBlocked: boolean;
  timeToBlockExpire: number;
};

/** `endMs` is the end of the window, or of the block if `hits` is above the limit. */
type Count = { hits: number; endMs: number };

const storageOptions = new OptionNames<AdapterOptions>(adapterNames, { spellings: adapterSpellings });

/**
 * A storage for `@nestjs/throttler` 6, with one limit for all processes:
 * `ThrottlerModule.forRoot({ storage: new QuorateThrottlerStorage({ client }), ... })`. `prefix` defaults to `throttler/`.
 *
 * A window begins at a caller's first request, and does not slide. A blocked caller's requests write nothing.
 */
export class QuorateThrottlerStorage {
  readonly #client: QuorateClient;
  readonly #space: KeySpace;

  constructor(options: AdapterOptions) {
    storageOptions.check('QuorateThrottlerStorage', options, arguments[1]);
    this.#client = options.client;
    this.#space = new KeySpace(options.client, options.prefix ?? 'throttler/');
  }

  /** Counts a request for the throttler `name`. Rejects with a `QuorateError` if the cluster does not answer. */
  async increment(
    key: string,
    ttlMs: number,
    limit: number,
    blockMs: number,
    name: string,
  ): Promise<ThrottlerRecord> {
    // Older versions pass only two arguments, and nobody would be limited.
    if (name === undefined) throw new TypeError('QuorateThrottlerStorage needs @nestjs/throttler 6 or newer');
    [ttlMs, limit, blockMs] = [
      toNumber('ttl', ttlMs),
      toNumber('limit', limit),
      toNumber('blockDuration', blockMs),
    ];
    return this.#client.transact(async (tx) => {
      const counts = this.#client.values<Count>(this.#space.range(`${name}/`).prefix).in(tx);
      const stored = await counts.get(key);
      const nowMs = Date.now();
      const old = stored && stored.endMs > nowMs ? stored : { hits: 0, endMs: nowMs + ttlMs };
      const hits = old.hits + 1;
      const endMs = old.hits === limit && blockMs > 0 ? nowMs + blockMs : old.endMs;
      const seconds = Math.ceil((endMs - nowMs) / 1_000);
      if (old.hits <= limit) await counts.put(key, { hits, endMs }, { ttlSeconds: seconds + 1 });
      return { totalHits: hits, timeToExpire: seconds, isBlocked: hits > limit, timeToBlockExpire: seconds };
    });
  }
}

/** NestJS passes its options on unchecked, and they often are the text of an environment variable. */
function toNumber(option: string, value: unknown): number {
  const number = Number(value);
  if (number >= 0) return number;
  throw new RangeError(`${option} must be a number of at least 0, got ${String(value)}`);
}
