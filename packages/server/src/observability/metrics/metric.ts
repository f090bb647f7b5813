import type { Histogram } from '@quorate/api';

/** One value of a metric with its labels. */
export type Sample = { readonly value: number; readonly labels?: Readonly<Record<string, string>> };

/** A metric whose values are read from `Sources` when Prometheus asks for them. */
export type SampledMetric<Sources> = {
  readonly name: string;
  readonly kind: 'gauge' | 'counter';
  readonly labels: readonly string[];
  /** The text of `# HELP`. It states the unit. */
  readonly help: string;
  readonly read: (sources: Sources) => readonly Sample[];
};

/** Histograms that are summed into one labelled series. Label values must not need escaping. */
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
  /** Upper bounds in the unit of the metric. Each must also be a bound of the histograms. */
  readonly buckets: readonly number[];
  readonly read: (sources: Sources) => readonly HistogramSample[];
};
