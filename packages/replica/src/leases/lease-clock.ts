import type { Store } from '@quorate/kv';
import type { Clock } from '../ports.ts';

/** Renewals may wait so long for one entry: a client renews even the shortest lease more than a second before its end. */
const runningMs = 500;

/**
 * The time of leases. Renewals wait while the leader applies a large deletion, so this clock stops when one has taken
 * `runningMs`, and goes on after it. It is never faster than the member's clock, so no lease ends early.
 *
 * It notices a deletion only when it is read, as it is with every tick.
 */
export class LeaseClock {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #store: Pick<Store, 'isWithinEntry' | 'appliedIndex'>;
  /** The index before the entry that was being applied at the last reading, or null. */
  #entry: number | null = null;
  #stopsAtMs = 0;
  #stoppedMs = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, store: Pick<Store, 'isWithinEntry' | 'appliedIndex'>) {
    this.#clock = clock;
    this.#store = store;
  }

  monotonicMs(): number {
    const nowMs = this.#clock.monotonicMs();
    const entry = this.#store.isWithinEntry ? this.#store.appliedIndex : null;
    if (entry === null || entry !== this.#entry) {
      this.#entry = entry;
      this.#stopsAtMs = nowMs + runningMs;
    } else if (nowMs > this.#stopsAtMs) {
      this.#stoppedMs += nowMs - this.#stopsAtMs;
      this.#stopsAtMs = nowMs;
    }
    return nowMs - this.#stoppedMs;
  }
}
