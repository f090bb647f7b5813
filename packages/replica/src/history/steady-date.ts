import type { MonotonicMs } from '@quorate/raft';

/** For so long a date must stay ahead before it is believed, and at most for twice as long. */
const probationMs = 3_600_000;

/**
 * A date that follows a jump ahead only when that has lasted. The host may have slept, but the clock may also be wrong, and
 * what is compacted does not come back.
 */
export class SteadyDate {
  /** The lowest difference between the date and the monotonic time, in the previous and in the present period. */
  #previousMs = Infinity;
  #presentMs = Infinity;
  #periodEndMs = Number.NEGATIVE_INFINITY;

  /** Never later than `dateMs`. Call it regularly. The first call has nothing to compare with, and believes the date. */
  read(dateMs: number, nowMs: MonotonicMs): number {
    if (nowMs >= this.#periodEndMs) {
      this.#previousMs = this.#presentMs;
      this.#presentMs = Infinity;
      this.#periodEndMs = nowMs + probationMs;
    }
    this.#presentMs = Math.min(this.#presentMs, dateMs - nowMs);
    return nowMs + Math.min(this.#previousMs, this.#presentMs);
  }
}
