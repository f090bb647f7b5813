import assert from 'node:assert/strict';

/**
 * Counts values in buckets, like a Prometheus histogram. It replaces `prom-client` because it runs for every request:
 * `prom-client` takes microseconds per value, and this class takes a few comparisons.
 */
export class Histogram {
  /** Upper bounds, ascending. */
  readonly bounds: readonly number[];
  /** The number of values in each bucket. The last bucket has the values above all bounds. */
  readonly #counts: number[];
  #sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.#counts = Array.from({ length: bounds.length + 1 }, () => 0);
  }

  get sum(): number {
    return this.#sum;
  }

  get count(): number {
    return this.#counts.reduce((total, count) => total + count, 0);
  }

  /** The number of values in each bucket. The last element counts the values above all bounds. */
  get counts(): readonly number[] {
    return this.#counts;
  }

  /** Counts a value `times` times. */
  observe(value: number, times = 1): void {
    let low = 0;
    let high = this.bounds.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (value <= (this.bounds[middle] ?? 0)) high = middle;
      else low = middle + 1;
    }
    this.#counts[low] = (this.#counts[low] ?? 0) + times;
    this.#sum += value * times;
  }

  /** The number of values up to `bound`, which must be one of the bounds. */
  countUpTo(bound: number): number {
    const index = this.bounds.indexOf(bound);
    assert(index >= 0, `${bound} is not a bound of this histogram`);
    return this.#counts.slice(0, index + 1).reduce((total, count) => total + count, 0);
  }
}

/** Bounds that double from one to the next. */
export function doublings(first: number, length: number): readonly number[] {
  return Array.from({ length }, (_, power) => first * 2 ** power);
}

/**
 * Bounds for durations in seconds, from 62.5 microseconds to 11.6 seconds. They double every two steps, so that
 * quantiles are precise enough to show. They include `doublings(0.001, 14)`, the buckets of the exported metrics.
 */
export const fineDurationBounds: readonly number[] = Array.from(
  { length: 36 },
  (_, step) => 0.001 * 2 ** ((step - 8) / 2),
);
