import type { Histogram } from '@quorate/api/internal';

/** One value of a metric with its labels. */
export type Sample = { readonly value: number; readonly labels?: Readonly<Record<string, string>> };

/** A metric whose values are read from `Sources` when Prometheus asks for them. */
export type SampledMetric<Sources> = {
  readonly name: string;
  readonly kind: 'gauge' | 'counter';
  readonly labels: readonly string[];
  /** The text of `# HELP`. It has the unit. */
  readonly help: string;
  readonly read: (sources: Sources) => readonly Sample[];
};

/** The sum of some histograms with their labels. Label values need no escaping. */
export type HistogramSample = {
  readonly labels?: Readonly<Record<string, string>>;
  readonly histograms: readonly Histogram[];
};

/** A metric with buckets. */
export type HistogramMetric<Sources> = {
  readonly name: string;
  readonly kind: 'histogram';
  readonly labels: readonly string[];
  readonly help: string;
  /** Upper bounds in the unit of the metric. The histograms must have them, too. */
  readonly buckets: readonly number[];
  readonly read: (sources: Sources) => readonly HistogramSample[];
};
