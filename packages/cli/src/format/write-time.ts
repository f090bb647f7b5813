import type { RevisionTimes } from '@quorate/client';
import { formatTime } from '@quorate/embedded/time-text';

/** The bounds of the time of a write, by the cluster's clock, in milliseconds since 1970. Null where none is known. */
export type WriteTime = { readonly earliestMs: number | null; readonly latestMs: number | null };

/**
 * A revision was written after the last span of an earlier revision, and before the first span of any other. The start of its
 * own span is only an upper bound, because the cluster thins its records with age.
 */
export function writeTimeOf(spans: RevisionTimes['spans'], revision: number): WriteTime {
  const earliestMs = spans.findLast((span) => span.revision < revision)?.untilMs ?? null;
  const latestMs = spans.find((span) => span.revision >= revision)?.fromMs ?? null;
  return { earliestMs, latestMs };
}

/** The second of a write if that is known. Otherwise the middle of its bounds with a margin, or the only bound. */
export function formatWriteTime({ earliestMs, latestMs }: WriteTime, zone?: string): string {
  const format = (second: number): string => formatTime(second * 1_000, zone);
  const first = earliestMs === null ? null : Math.floor(earliestMs / 1_000);
  const last = latestMs === null ? null : Math.floor(latestMs / 1_000);
  if (first === null) return last === null ? 'unknown' : `before ${format(last + 1)}`;
  if (last === null) return `after ${format(first)}`;
  if (first === last) return format(first);
  const margin = Math.ceil((last - first) / 2);
  const [unit, seconds] = margin < 120 ? ['s', 1] : margin < 7_200 ? ['m', 60] : ['h', 3_600];
  return `${format(first + margin)} ±${Math.ceil(margin / seconds)}${unit}`;
}
