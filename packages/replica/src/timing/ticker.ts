import type { MonotonicMs } from '@quorate/raft';
import type { Clock, Timer } from '../ports.ts';

/** The timer of the ticks. Other regular work can share it, because waking up is most of what an idle member costs. */
export class Ticker {
  readonly #clock: Clock;
  readonly #tickMs: number;
  readonly #guests = new Set<() => void>();
  #timer: Timer | null = null;
  #dueMs: MonotonicMs = Number.POSITIVE_INFINITY;

  constructor(clock: Clock, tickMs: number) {
    this.#clock = clock;
    this.#tickMs = tickMs;
  }

  /** When the next tick is due. Infinity before the start and after the stop. */
  get dueMs(): MonotonicMs {
    return this.#dueMs;
  }

  start(tick: () => void): void {
    this.#dueMs = this.#clock.monotonicMs() + this.#tickMs;
    this.#timer = this.#clock.setTimer(this.#tickMs, () => {
      for (const guest of this.#guests) guest();
      this.start(tick);
      tick();
    });
  }

  /**
   * Calls back before each tick until the result is cancelled. During the callback, `dueMs` still refers to that tick.
   */
  share(callback: () => void): Timer {
    this.#guests.add(callback);
    return { cancel: () => void this.#guests.delete(callback) };
  }

  stop(): void {
    this.#timer?.cancel();
    this.#dueMs = Number.POSITIVE_INFINITY;
  }
}
