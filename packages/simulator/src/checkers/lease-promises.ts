import type { Violation } from '../cluster/run-observer.ts';
import type { LeaseRecord } from '../workload/lease-record.ts';
import type { LeaseEnd } from './lease-ends.ts';

/**
 * Checks that no lease ends early. It lasts for its TTL from the time when a successful grant or renewal was requested.
 * Fast clocks may shorten that by their rate, and wrong clocks may shorten the TTL of keys if the leader changes.
 * A lease that has ended must not be renewed.
 */
export function checkLeasePromises(
  records: readonly LeaseRecord[],
  endOf: (id: bigint, reusesId: boolean) => LeaseEnd | null,
  fastestRate: number,
): Violation | null {
  for (const { id, client, ttlSeconds, promisedUs, isForKeys = false, reusesId = false } of records) {
    const end = endOf(id, reusesId);
    for (const askedUs of end === null ? [] : promisedUs) {
      const { sinceUs = 0, clockErrorMs = 0 } = end?.leader ?? {};
      const isByWallClock = isForKeys && askedUs < sinceUs;
      // The wall-clock time advances at the true rate, even if all monotonic clocks are slow. It also gives the rest of
      // the TTL when a put revives an emptied lease, which needs no new leader (decision 0032).
      const rate = isForKeys ? Math.max(1, fastestRate) : fastestRate;
      const lastsUntilUs =
        askedUs + (ttlSeconds * 1_000_000) / rate - (isByWallClock ? clockErrorMs * 1000 : 0);
      if (end !== null && askedUs > end.atUs) {
        return violation(
          `${client} kept lease ${id} alive at ${askedUs} us, after its end at ${end.atUs} us`,
        );
      }
      if (end?.kind === 'expired' && end.atUs < lastsUntilUs) {
        return violation(
          `${client} was promised at ${askedUs} us that lease ${id} lasts ${ttlSeconds} s, and it ended at ${end.atUs} us`,
        );
      }
    }
  }
  return null;
}

function violation(explanation: string): Violation {
  return { property: 'lease-promise', explanation };
}
