import { type Command, tellEffects } from '@quorate/protocol';
import type { Lease } from '../leases/lease-table.ts';

/** The cluster version from which on a command may have a wall-clock time. */
export const wallClockLeasesVersion = 4;

/**
 * Whether a command gives keys a time to live, or checkpoints the remaining time of a wall-clock lease. The proposer
 * then adds the wall-clock time.
 */
export function givesTtl(
  body: NonNullable<Command['body']>,
  store: { lease(id: bigint): Lease | undefined },
): boolean {
  let usesWallClock = false;
  tellEffects(body, {
    grantLease: (_id, isForKeys) => {
      usesWallClock ||= isForKeys;
    },
    checkpointLease: (id) => {
      usesWallClock ||= store.lease(id)?.endDateMs !== undefined;
    },
  });
  return usesWallClock;
}
