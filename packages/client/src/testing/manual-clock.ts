import { ManualClock as MemberClock } from '@quorate/replica/testing';
import type { Clock } from '../clock.ts';

/** The manual clock of the members behind the client's interface `Clock`. It stands still until a test moves it. */
export class ManualClock implements Clock {
  readonly #clock = new MemberClock();

  nowMs(): number {
    return this.#clock.elapsedMs;
  }

  /** The clock starts in 1970. */
  dateMs(): number {
    return this.#clock.elapsedMs;
  }

  setTimer(delayMs: number, callback: () => void): () => void {
    const timer = this.#clock.setTimer(delayMs, callback);
    return () => timer.cancel();
  }

  /** Timers that have neither fired nor been cancelled. */
  get pending(): number {
    return this.#clock.pendingTimers;
  }

  advance(byMs: number): void {
    this.#clock.jump(byMs);
  }
}
