import type { Lease } from '@quorate/kv';
import { wallTimeToleranceMs } from '../time/clock-policies.ts';

/**
 * The time at which a lease ends, as judged at `dateMs`. If the clock was set back and has returned, the end from before
 * that counts again. Infinity if the lease is no wall-clock lease.
 */
export function endTimeAt(
  { endDateMs = Infinity, formerEndDateMs, ttlSeconds }: Lease,
  dateMs: number,
): number {
  if (formerEndDateMs === undefined) return endDateMs;
  const hasReturned = dateMs >= formerEndDateMs - ttlSeconds * 1000 - wallTimeToleranceMs;
  return hasReturned ? formerEndDateMs : endDateMs;
}
