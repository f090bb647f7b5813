import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';

export type Timer = { cancel(): void };

/** What a bucket needs of a clock. */
export interface Clock {
  monotonicMs(): number;
  wallMs(): number;
  setTimer(delayMs: number, callback: () => void): Timer;
}

export type Random = { integer(bound: number): number };

export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  setTimer(delayMs, callback) {
    const timer = setTimeout(callback, Math.max(0, delayMs));
    return { cancel: () => clearTimeout(timer) };
  },
};

export const systemRandom: Random = { integer: (bound) => Math.floor(Math.random() * bound) };
