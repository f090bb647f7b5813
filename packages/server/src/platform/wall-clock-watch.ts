import type { Clock, Timer } from '@quorate/replica';
import { SystemClock } from './system-clock.ts';

const checkEveryMs = 1_000;

/** Watches the wall clock against the monotonic clock, until it is disposed. A suspension of the machine looks like a step ahead. */
export class WallClockWatch implements Disposable {
  readonly #clock: Clock;
  /** The lowest lead of the wall clock over the monotonic clock. */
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

  /** By how much the wall clock is ahead of its earliest setting since the start, in milliseconds. Never negative. */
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
