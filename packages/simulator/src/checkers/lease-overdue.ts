import type { Lease } from '@quorate/kv';
import type { Violation } from '../cluster/run-observer.ts';

/**
 * How long a lease may exist after its TTL without any fault, in simulated milliseconds: for ticks, commits and an
 * election.
 */
const slackMs = 6_000;

/**
 * Ends the wait for the last leases of a run. Nobody has renewed them for `servingMs`, and a majority has served for as long.
 * `lease-deadlines.ts` has the exact bound, but counts only the time in which a leader works. This one also fails a run
 * in which none does any more.
 */
export function checkLeasesOverdue(
  leases: readonly Pick<Lease, 'id' | 'ttlSeconds'>[],
  servingMs: number,
  slowestRate: number,
): Violation | null {
  const late = leases.find(({ ttlSeconds }) => servingMs > (ttlSeconds * 1000) / slowestRate + slackMs);
  if (late === undefined) return null;
  const explanation = `lease ${late.id} of ${late.ttlSeconds} s exists ${servingMs} ms after all members served requests`;
  return { property: 'lease-overdue', explanation };
}
