import type { MonotonicMs } from '@quorate/raft';

/** A value is remembered for at least this long, and for at most twice as long. */
const memoryMs = 5 * 60 * 1000;

/** The highest value of the last minutes. */
export class Peak {
  #earlier = 0;
  #current = 0;
  #sinceMs: MonotonicMs;

  constructor(nowMs: MonotonicMs) {
    this.#sinceMs = nowMs;
  }

  get value(): number {
    return Math.max(this.#earlier, this.#current);
  }

  add(value: number): void {
    if (value > this.#current) this.#current = value;
  }

  /** Forgets old values. */
  tick(nowMs: MonotonicMs): void {
    if (nowMs - this.#sinceMs < memoryMs) return;
    this.#earlier = this.#current;
    this.#current = 0;
    this.#sinceMs = nowMs;
  }
}
