import { type Clock, type QuorateClient, QuorateError } from '@quorate/client';

/** The most keys that share a lease. They are deleted in one step when it ends, which delays other requests. */
const keysMax = 1_000;
/** A lease ends at most this part of the TTL, or a second, after the keys should. */
const latenessMax = 1 / 128;
/** The client takes no longer ones. That is 68 years. */
const leaseMaxSeconds = 2_147_483_647;
/** The computer may have been suspended if the time of day and the clock of the process differ by so much more. */
const suspensionMinMs = 1_000;

/** What the leases need of a clock. */
export type LeaseClock = Pick<Clock, 'nowMs' | 'dateMs'>;

type SharedLease = { readonly id: Promise<bigint>; keys: number };

/**
 * Lets keys vanish after a while, without a lease for each: a lease takes about a kilobyte of memory at every member.
 * Keys that should vanish at nearly the same time share one.
 *
 * A key never vanishes early, and at most 1% of its TTL, or some seconds, too late.
 */
export class SharedLeases {
  readonly #client: QuorateClient;
  readonly #clock: LeaseClock;
  /** The leases that take more keys, by the time until which they certainly last. */
  readonly #open = new Map<number, SharedLease>();
  /** By how much the time of day was ahead of the clock when the first of these leases was taken. */
  #aheadMs: number;

  constructor(client: QuorateClient, clock: LeaseClock = processClock) {
    this.#client = client;
    this.#clock = clock;
    this.#aheadMs = clock.dateMs() - clock.nowMs();
  }

  /** Calls `write` with a lease that lasts at least `given` ms, for at most `keys` keys. May call it a second time. */
  async attach<Result>(
    given: number | string,
    keys: number,
    write: (lease: bigint) => Promise<Result>,
  ): Promise<Result> {
    // Keyv passes on the text of an environment variable.
    const ttlMs = Number(given);
    if (!(ttlMs > 0 && ttlMs < Number.POSITIVE_INFINITY)) {
      const message = `the time to live must be a positive number of milliseconds, got ${given}`;
      throw new QuorateError('invalid-argument', message);
    }
    const first = await this.#lease(ttlMs, keys);
    try {
      return await write(first);
    } catch (error) {
      if (!(error instanceof QuorateError && error.code === 'lease-not-found')) throw error;
      // Somebody has revoked the lease, or it has ended without keys.
      this.#open.clear();
      return write(await this.#lease(ttlMs, keys));
    }
  }

  async #lease(ttlMs: number, keys: number): Promise<bigint> {
    const nowMs = this.#clock.nowMs();
    this.#forgetAfterSuspension(this.#clock.dateMs() - nowMs);
    // Powers of two, so that keys with different TTLs can share a lease, too.
    const stepMs = 1_000 * 2 ** Math.max(0, Math.floor(Math.log2((ttlMs * latenessMax) / 1_000)));
    const endMs = Math.ceil((nowMs + ttlMs) / stepMs) * stepMs;
    const shared = this.#open.get(endMs);
    if (shared !== undefined && shared.keys + keys <= keysMax) {
      shared.keys += keys;
      return shared.id;
    }
    for (const pastMs of this.#open.keys()) if (pastMs <= nowMs) this.#open.delete(pastMs);
    const ttlSeconds = Math.min(Math.ceil((endMs - nowMs) / 1_000), leaseMaxSeconds);
    const id = this.#client.createLease({ ttlSeconds, forKeys: true }).then((lease) => lease.id);
    this.#open.set(endMs, { id, keys });
    try {
      return await id;
    } catch (error) {
      this.#open.delete(endMs);
      throw error;
    }
  }

  /** While the computer is suspended, its clock stands still, but the leases go on and end earlier than it says. */
  #forgetAfterSuspension(aheadMs: number): void {
    if (Math.abs(aheadMs - this.#aheadMs) < suspensionMinMs) return;
    this.#open.clear();
    this.#aheadMs = aheadMs;
  }
}

const processClock: LeaseClock = { nowMs: () => performance.now(), dateMs: () => Date.now() };
