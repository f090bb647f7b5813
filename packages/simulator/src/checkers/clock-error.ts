import { wallTimeToleranceMs } from './key-expiry.ts';

/** The lowest and the highest offset from the true time that a member's clock has had. */
export type ClockOffsets = { readonly lowMs: number; readonly highMs: number };

/**
 * By how much the wall-clock time of a new leader may be ahead of that in an earlier entry. Each is a median among any majority of
 * the voters. Past offsets count, too, because members use a comparison of their clocks for longer than a run lasts.
 */
export function clockErrorMs(offsets: readonly ClockOffsets[], voterCount: number): number {
  const highs = offsets.map(({ highMs }) => highMs).sort((a, b) => b - a);
  const lows = offsets.map(({ lowMs }) => lowMs).sort((a, b) => a - b);
  const spreadWithout = (count: number): number => (highs[count] ?? 0) - (lows[count] ?? 0);
  const majority = Math.floor(voterCount / 2) + 1;
  return Math.min(spreadWithout(0), spreadWithout(Math.floor(majority / 2)) + wallTimeToleranceMs);
}
