import type { MonotonicMs } from '@quorate/raft';
import { Series } from './series.ts';

/** Shorter periods are left out. So the records cover at least ten seconds, which outlasts a request. */
export const periodMinMs = 5;
const recordsMax = 2048;

/** The latest periods in which something held up the member. They do not overlap, and are added in their order. */
export class Periods {
  /** The end of each period, and the length of all periods up to it. */
  readonly #totals = new Series(recordsMax);
  #totalMs = 0;

  constructor() {
    this.#totals.add(Number.NEGATIVE_INFINITY, 0);
  }

  add(fromMs: MonotonicMs, toMs: MonotonicMs): void {
    if (toMs - fromMs < periodMinMs) return;
    this.#totalMs += toMs - fromMs;
    this.#totals.add(toMs, this.#totalMs);
  }

  /** How much of the time between two moments is in the periods. */
  withinMs(fromMs: MonotonicMs, toMs: MonotonicMs): number {
    return this.#totalUntil(toMs) - this.#totalUntil(fromMs);
  }

  #totalUntil(atMs: MonotonicMs): number {
    const totals = this.#totals;
    const next = totals.find(atMs);
    if (next === totals.end) return this.#totalMs;
    const earlierMs = totals.valueAt(Math.max(totals.start, next - 1));
    return Math.max(earlierMs, totals.valueAt(next) - (totals.keyAt(next) - atMs));
  }
}
