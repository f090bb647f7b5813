import type { Random } from '@quorate/replica';

/** The pauses between attempts. */
export type BackoffOptions = {
  readonly initialMs: number;
  readonly maxMs: number;
};

/**
 * Exponential backoff with jitter. Doubles the pause after each failure, up to a maximum, and shortens it at random by
 * up to a half. So members that lost a peer together do not reconnect at the same time.
 */
export class Backoff {
  readonly #options: BackoffOptions;
  readonly #random: Random;
  #nextMs: number;

  constructor(options: BackoffOptions, random: Random) {
    this.#options = options;
    this.#random = random;
    this.#nextMs = options.initialMs;
  }

  /** The next pause in milliseconds. */
  next(): number {
    const waitMs = this.#nextMs;
    this.#nextMs = Math.min(waitMs * 2, this.#options.maxMs);
    return waitMs - this.#random.integer(Math.floor(waitMs / 2) + 1);
  }

  /** Starts again from the initial pause. */
  reset(): void {
    this.#nextMs = this.#options.initialMs;
  }
}
