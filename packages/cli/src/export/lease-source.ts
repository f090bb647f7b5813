import type { CallOptions, QuorateClient } from '@quorate/client';
import type { LeaseSource } from '@quorate/admin/transfer';

/** Asks the cluster of a client for its leases. */
export function leaseSourceOf(
  client: QuorateClient,
  call: CallOptions,
  clock: Pick<LeaseSource, 'dateMs'>,
): LeaseSource {
  return {
    dateMs: () => clock.dateMs(),
    readLeases: async (ids) => {
      const statuses = await Promise.all(ids.map((id) => client.leaseStatus(id, call)));
      return new Map(
        statuses
          .filter((status) => status !== null)
          .map(({ id, remainingSeconds, ttlSeconds, forKeys }) => [
            id,
            { remainingSeconds, grantedSeconds: ttlSeconds, isForKeys: forKeys === true },
          ]),
      );
    },
  };
}
