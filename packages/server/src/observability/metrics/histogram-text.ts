import type { HistogramMetric, HistogramSample } from './metric.ts';

/** Formats a histogram for Prometheus. `prom-client` cannot format counts that it does not keep itself. */
export function histogramText<Sources>(metric: HistogramMetric<Sources>, sources: Sources): string {
  const { name, help, read } = metric;
  const lines = read(sources).flatMap((sample) => sampleLines(metric, sample));
  return [`# HELP ${name} ${help}`, `# TYPE ${name} histogram`, ...lines, ''].join('\n');
}

function sampleLines(
  { name, buckets }: Pick<HistogramMetric<never>, 'name' | 'buckets'>,
  { labels = {}, histograms }: HistogramSample,
): readonly string[] {
  const own = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
  const count = total(histograms.map((histogram) => histogram.count));
  const upTo = buckets.map((bound): [string, number] => [
    String(bound),
    total(histograms.map((histogram) => histogram.countUpTo(bound))),
  ]);
  const suffix = own.length === 0 ? '' : `{${own.join(',')}}`;
  return [
    ...[...upTo, ['+Inf', count]].map(
      ([bound, value]) => `${name}_bucket{${[...own, `le="${bound}"`].join(',')}} ${value}`,
    ),
    `${name}_sum${suffix} ${total(histograms.map((histogram) => histogram.sum))}`,
    `${name}_count${suffix} ${count}`,
  ];
}

function total(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}
