import type { Store } from '@quorate/kv';
import type { Clock } from '../ports.ts';

/**
 * The most time that one backlog may take from a lease. A renewal that needs a checkpoint waits for up to four
 * backlogs, and a client renews even the shortest lease more than a second before its end.
 */
const runningMs = 250;

/** How far the log is committed and applied. Without `commit`, only a large entry that has begun counts as a backlog. */
type ApplyProgress = {
  readonly core: { readonly commit?: number };
  readonly store: Pick<Store, 'isWithinEntry' | 'appliedIndex'>;
};

/**
 * The clock by which granted leases expire. Renewals wait until the leader has applied what is committed, such as one
 * large deletion or many small ones. So this clock stops when such a backlog has taken `runningMs`, and goes on after
 * it. Entries that are committed meanwhile are the next backlog, so leases also end on a leader that never catches up.
 *
 * It is never faster than the member's clock, so no lease ends early. It notices a backlog only when it is read, as it is
 * with every tick and every applied batch.
 */
export class LeaseClock {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #progress: ApplyProgress;
  /** The last index of the backlog. */
  #awaitedIndex = 0;
  #stopsAtMs = 0;
  #stoppedMs = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, progress: ApplyProgress) {
    this.#clock = clock;
    this.#progress = progress;
  }

  /** The total time for which this clock had been stopped when it was last read. */
  get stoppedMs(): number {
    return this.#stoppedMs;
  }

  monotonicMs(): number {
    const nowMs = this.#clock.monotonicMs();
    const { core, store } = this.#progress;
    if (store.appliedIndex >= this.#awaitedIndex) {
      this.#awaitedIndex = core.commit ?? store.appliedIndex + Number(store.isWithinEntry);
      this.#stopsAtMs = nowMs + runningMs;
    } else if (nowMs > this.#stopsAtMs) {
      this.#stoppedMs += nowMs - this.#stopsAtMs;
      this.#stopsAtMs = nowMs;
    }
    return nowMs - this.#stoppedMs;
  }
}
