import { OptionNames, type QuorateClient, QuorateError } from '@quorate/client';
import type { ClientRateLimitInfo, Store } from 'express-rate-limit';
import { adapterNames, type AdapterOptions, adapterSpellings, KeySpace } from './key-space.ts';
import { positiveNumber } from './numeric-option.ts';
import { checkPeerVersion } from './peer-version.ts';

/** A counter outlives its window by so much, for the servers whose clocks are late. */
const reserveSeconds = 5;

const storeOptions = new OptionNames<AdapterOptions>(adapterNames, { spellings: adapterSpellings });

/**
 * A store for express-rate-limit: `rateLimit({ store: new QuorateRateLimitStore({ client }), ... })`.
 *
 * Windows begin at multiples of `windowMs` since 1970, and each has its own counters. So a request is one increment,
 * and the time of the reset needs no read. Calls reject with a `QuorateError` if the cluster does not answer.
 */
export class QuorateRateLimitStore implements Store {
  /** By it, express-rate-limit finds two limiters that would count a request twice. */
  readonly prefix: string;
  readonly #client: QuorateClient;
  readonly #space: KeySpace;
  /** The different windows of the limiters that have this store. */
  readonly #windowsMs: number[] = [];

  constructor(options: AdapterOptions) {
    storeOptions.check('QuorateRateLimitStore', options, arguments[1]);
    checkPeerVersion('QuorateRateLimitStore', 'express-rate-limit', '6.0.0');
    this.prefix = options.prefix ?? 'rate-limits/';
    this.#client = options.client;
    this.#space = new KeySpace(options.client, this.prefix);
  }

  /** The limiter calls it. A second limiter with another window is refused, because a hit does not name its limiter. */
  init({ windowMs }: { readonly windowMs: number }): void {
    // Some limiters only log what `init` throws. Their requests must then fail, and not use another window.
    if (!this.#windowsMs.some((each) => String(each) === String(windowMs))) this.#windowsMs.push(windowMs);
    this.#counter('');
  }

  /** Undefined if `key` has no counter in the current window. */
  async get(key: string): Promise<ClientRateLimitInfo | undefined> {
    const { name, resetTime } = this.#counter(key);
    const entry = await this.#space.get(name);
    return entry === null ? undefined : { totalHits: Number(entry.text()), resetTime };
  }

  async increment(key: string): Promise<ClientRateLimitInfo> {
    const { name, resetTime, ttlSeconds } = this.#counter(key);
    return { totalHits: await this.#client.increment(this.prefix + name, 1, { ttlSeconds }), resetTime };
  }

  /** Takes a hit from the current window, unless that has none. */
  async decrement(key: string): Promise<void> {
    const { name, ttlSeconds } = this.#counter(key);
    try {
      await this.#client.increment(this.prefix + name, -1, { ttlSeconds, min: 0 });
    } catch (error) {
      if (!(error instanceof QuorateError && error.code === 'out-of-bounds')) throw error;
    }
  }

  async resetKey(key: string): Promise<void> {
    await this.#space.delete(this.#counter(key).name);
  }

  /** Deletes all counters, in steps. */
  async resetAll(): Promise<void> {
    await this.#space.clear();
  }

  #counter(key: string): { name: string; resetTime: Date; ttlSeconds: number } {
    const [windowMs = 60_000, otherMs] = this.#windowsMs.map((each) =>
      positiveNumber('windowMs', each, 'milliseconds'),
    );
    if (otherMs !== undefined) {
      const problem = `limiters with windows of ${windowMs} and ${otherMs} ms share one store`;
      throw new QuorateError('invalid-argument', `${problem}: give each a QuorateRateLimitStore of its own`);
    }
    if (windowMs === Infinity) throw new RangeError('windowMs must be finite');
    const nowMs = Date.now();
    const window = Math.floor(nowMs / windowMs);
    const endMs = (window + 1) * windowMs;
    const ttlSeconds = Math.ceil((endMs - nowMs) / 1_000) + reserveSeconds;
    return { name: `${windowMs}/${window}/${key}`, resetTime: new Date(endMs), ttlSeconds };
  }
}
