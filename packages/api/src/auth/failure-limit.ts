import { RecentEntries } from '../recent-entries.ts';

export type FailureLimitOptions = {
  /** The number of failures that are allowed before attempts must wait. */
  readonly free: number;
  /** After the free failures, one failure is allowed per interval. */
  readonly intervalMs: number;
};

/** The maximum wait, however many attempts have failed. */
const waitMaxMs = 60_000;

/**
 * The maximum number of keys. Each new key costs a password check, and a member makes about twenty checks a second, so
 * no key is evicted too early.
 */
const keysMax = 20_000;

/** Rate-limits failures, separately for each key. It is a leaky bucket: one failure is forgotten per interval. */
export class FailureLimit {
  readonly #freeMs: number;
  readonly #intervalMs: number;
  /** When the last failure of a key will be forgotten. */
  readonly #forgottenMs = new RecentEntries<number>(keysMax);

  constructor({ free, intervalMs }: FailureLimitOptions) {
    this.#freeMs = (free - 1) * intervalMs;
    this.#intervalMs = intervalMs;
  }

  /** How long to wait before the next attempt. */
  waitMs(key: string, nowMs: number): number {
    const forgottenMs = this.#forgottenMs.get(key) ?? nowMs;
    return Math.max(0, forgottenMs - this.#freeMs - nowMs);
  }

  /** Concurrent attempts may exceed the number of free failures. The wait is then longer. */
  addFailure(key: string, nowMs: number): void {
    const forgottenMs = Math.max(this.#forgottenMs.get(key) ?? nowMs, nowMs) + this.#intervalMs;
    this.#forgottenMs.set(key, Math.min(forgottenMs, nowMs + this.#freeMs + waitMaxMs));
  }

  /** Takes back one failure. A key without failures is removed. */
  removeFailure(key: string, nowMs: number): void {
    const forgottenMs = (this.#forgottenMs.get(key) ?? nowMs) - this.#intervalMs;
    if (forgottenMs > nowMs) this.#forgottenMs.set(key, forgottenMs);
    else this.forget(key);
  }

  forget(key: string): void {
    this.#forgottenMs.delete(key);
  }
}
