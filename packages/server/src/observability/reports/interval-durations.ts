import type { Histogram } from '@quorate/api';
import type { Durations } from '@quorate/protocol';

/**
 * Summarizes the durations that a histogram has counted since the last call of `next`. The histogram's unit is seconds.
 */
export class IntervalDurations {
  readonly #histogram: Histogram;
  #before: readonly number[];

  constructor(histogram: Histogram) {
    this.#histogram = histogram;
    this.#before = [...histogram.counts];
  }

  next(): Durations {
    const { counts, bounds } = this.#histogram;
    const added = counts.map((count, index) => count - (this.#before[index] ?? 0));
    this.#before = [...counts];
    const count = added.reduce((total, each) => total + each, 0);
    const microseconds = (quantile: number): number =>
      count === 0 ? 0 : Math.round(quantileOf(added, bounds, quantile * count) * 1_000_000);
    return { count, medianUs: microseconds(0.5), p99Us: microseconds(0.99) };
  }
}

/** Assumes, like Prometheus, that the values of a bucket are spread evenly in it. */
function quantileOf(counts: readonly number[], bounds: readonly number[], rank: number): number {
  let below = 0;
  for (const [index, upper] of bounds.entries()) {
    const count = counts[index] ?? 0;
    if (count > 0 && below + count >= rank) {
      const lower = bounds[index - 1] ?? 0;
      return lower + ((upper - lower) * (rank - below)) / count;
    }
    below += count;
  }
  return bounds.at(-1) ?? 0;
}
