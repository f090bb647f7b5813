import type { Clock, Timer } from '@quorate/replica';
import { SystemClock } from './system-clock.ts';

const checkEveryMs = 1_000;

/**
 * Compares the wall clock with the monotonic clock, until it is disposed. A suspended machine looks like a forward step
 * of the wall clock.
 */
export class WallClockWatch implements Disposable {
  readonly #clock: Clock;
  /** The lowest offset of the wall clock from the monotonic clock so far. */
  #lowestMs = Infinity;
  #timer: Timer | null = null;

  static start(clock: Clock = new SystemClock()): WallClockWatch {
    const watch = new WallClockWatch(clock);
    watch.#check();
    return watch;
  }

  private constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * How far the wall clock has stepped forward from its lowest offset since the start, in milliseconds. Never negative.
   */
  stepMs(): number {
    const leadMs = this.#clock.wallMs() - this.#clock.monotonicMs();
    this.#lowestMs = Math.min(this.#lowestMs, leadMs);
    return leadMs - this.#lowestMs;
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel();
  }

  #check(): void {
    this.stepMs();
    this.#timer = this.#clock.setTimer(checkEveryMs, () => this.#check());
  }
}
