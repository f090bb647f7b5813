import type { Clock, Timer } from '@quorate/replica';
import type { Kernel } from '../kernel/kernel.ts';
import type { Life } from './life.ts';

/** The difference between the clock of a host and true time. It remains when a process ends. */
export type ClockSkew = {
  /** Local seconds per true second: 1.05 means that the clock is five percent fast. */
  readonly rate: number;
  /** The sum of all leaps of the monotonic clock, in milliseconds. It never decreases. */
  leapMs: number;
  /** The offset of the wall clock from true time, in milliseconds. It may increase or decrease at any time. */
  wallOffsetMs: number;
  /** What the monotonic clock has missed while the host was suspended. Default 0. */
  suspendedMs?: number;
};

/** The true time at the start of every run: 1 January 2026, 00:00 UTC. */
export const wallOriginMs = 1_767_225_600_000;

/** The clock of a process, with the skew of its host. */
export class SimulatedClock implements Clock {
  readonly #kernel: Kernel;
  readonly #life: Life;
  readonly #skew: ClockSkew;

  constructor(kernel: Kernel, life: Life, skew: ClockSkew) {
    this.#kernel = kernel;
    this.#life = life;
    this.#skew = skew;
  }

  monotonicMs(): number {
    return this.uptimeMs() - (this.#skew.suspendedMs ?? 0);
  }

  uptimeMs(): number {
    return (this.#kernel.nowUs / 1000) * this.#skew.rate + this.#skew.leapMs;
  }

  wallMs(): number {
    return wallOriginMs + this.#kernel.nowUs / 1000 + this.#skew.wallOffsetMs;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const cancel = this.#life.after((Math.max(0, delayMs) * 1000) / this.#skew.rate, callback);
    return { cancel };
  }

  /** Schedules an event for the current time, after all events that are already scheduled for it. */
  defer(callback: () => void): void {
    this.#life.after(0, callback);
  }
}
