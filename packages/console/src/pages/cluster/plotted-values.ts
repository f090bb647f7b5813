import type { Durations, Sample } from '../../api/cluster-report.ts';
import { type MemberHistory, sampleMs, samplesMax } from './metrics-history.ts';

/** Null where the member has no such value, because it was away or did nothing. */
export type Value = number | null;

export type Percentile = 'median' | 'p99';

/** A minute. Plots of a cluster that has just started do not begin later. */
const timesMin = 30;

/**
 * The times for which plots have values, in milliseconds and oldest first: ten minutes, or the time since the first
 * sample. They are the same for all members.
 */
export function plottedTimes(members: Iterable<MemberHistory>, nowMs: number): readonly number[] {
  const firstMs = Math.min(nowMs, ...[...members].map(({ samples }) => samples[0]?.endMs ?? nowMs));
  const length = Math.min(samplesMax, Math.max(timesMin, Math.ceil((nowMs - firstMs) / sampleMs)));
  const lastMs = Math.floor(nowMs / sampleMs) * sampleMs;
  return Array.from({ length }, (_, index) => lastMs - (length - 1 - index) * sampleMs);
}

/** The value of the sample that covers each time. Members take their samples at different times. */
export function valuesAt(
  times: readonly number[],
  samples: readonly Sample[],
  valueOf: (sample: Sample) => Value,
): readonly Value[] {
  let index = 0;
  return times.map((timeMs) => {
    while (index < samples.length && (samples[index]?.endMs ?? 0) < timeMs) index += 1;
    const sample = samples[index];
    if (sample === undefined || sample.endMs - sample.lengthMs > timeMs + roundingMs) return null;
    return valueOf(sample);
  });
}

/** The ends and lengths of samples are rounded. */
const roundingMs = 5;

export function perSecond(count: number, { lengthMs }: Sample): Value {
  return lengthMs === 0 ? null : (count * 1_000) / lengthMs;
}

/** In microseconds. */
export function latencyOf({ count, medianUs, p99Us }: Durations, percentile: Percentile): Value {
  if (count === 0) return null;
  return percentile === 'median' ? medianUs : p99Us;
}

/** The latest value, if it is of the last seconds. */
export function latestOf(values: readonly Value[]): Value {
  return values.slice(-4).findLast((value) => value !== null) ?? null;
}

export function highestOf(values: readonly Value[]): Value {
  const known = values.filter((value) => value !== null);
  return known.length === 0 ? null : Math.max(...known);
}
