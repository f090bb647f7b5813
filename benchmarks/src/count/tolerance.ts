import type { Role } from './counts.ts';

/** A count may rise by this share. benchmarks/README.md has the measurements behind the numbers of this file. */
const growthShareMax = 0.01;
/** A record that is higher by more than this share would hide later growth. */
const fallShareMax = 0.03;
/** Members do some work every few seconds. Any change can move so many steps into a row, or out of it. */
const periodicSteps = 5000;
/** For the count of an idle client, of which one ping is a large share. */
const clientSlackSteps = 0.5;

/** Compares two counts of steps an operation, in a row of so many operations. */
export function trendOf(
  before: number,
  now: number,
  role: Role,
  operations: number,
): 'grown' | 'same' | 'fallen' {
  const slack = role === 'client' ? clientSlackSteps : periodicSteps / operations;
  if (now - before > Math.max(before * growthShareMax, slack)) return 'grown';
  return before - now > Math.max(before * fallShareMax, slack) ? 'fallen' : 'same';
}
