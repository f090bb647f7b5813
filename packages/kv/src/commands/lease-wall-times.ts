import { type Command, type CommandEffects, type KeyWrite, tellEffects } from '@quorate/protocol';
import { givesTtl } from './wall-time-commands.ts';
import { type EmptiedLease, emptiedLeasesVersion } from '../leases/emptied-leases.ts';
import type { Lease } from '../leases/lease-table.ts';

type CommandBody = NonNullable<Command['body']>;

/** The proposer's store, which may be behind the log. */
type ProposerStore = {
  readonly versions: { readonly clusterVersion: number };
  lease(id: bigint): Lease | undefined;
  /** @internal */
  emptiedLease(id: bigint): EmptiedLease | undefined;
};

/** Whether the proposer of a command adds the wall-clock time. */
export function needsWallTime(body: CommandBody, store: ProposerStore): boolean {
  return givesTtl(body, store) || mayUseEmptiedLease(body, store);
}

/**
 * Whether a command names a lease that may be emptied when the command is applied. Only a wall-clock time tells whether
 * an emptied lease has expired.
 */
function mayUseEmptiedLease(body: CommandBody, store: ProposerStore): boolean {
  if (store.versions.clusterVersion < emptiedLeasesVersion || body.$case === 'putMany') return false;
  const use = new EmptiedLeaseUse(body, store);
  tellEffects(body, use);
  return use.isPossible;
}

/** This is a class because it runs for every write, and an object literal would allocate its closures each time. */
class EmptiedLeaseUse implements CommandEffects {
  isPossible = false;
  readonly #body: CommandBody;
  readonly #store: ProposerStore;

  constructor(body: CommandBody, store: ProposerStore) {
    this.#body = body;
    this.#store = store;
  }

  write({ lease = 0n }: KeyWrite): void {
    this.isPossible ||= lease !== 0n && this.#mayUseWallClock(lease);
  }

  endLease(id: bigint): void {
    // The leader's decision that a lease has expired needs no wall-clock time.
    const isRevocation = this.#body.$case === 'leaseRevoke' && this.#body.leaseRevoke.expiredInTerm === 0;
    this.isPossible ||= isRevocation && this.#mayUseWallClock(id);
  }

  grantLease(id: bigint): void {
    this.isPossible ||= this.#store.emptiedLease(id) !== undefined;
  }

  checkpointLease(id: bigint): void {
    this.grantLease(id);
  }

  /** An unknown lease counts too: its grant may be in the log, but not yet applied here. */
  #mayUseWallClock(id: bigint): boolean {
    const lease = this.#store.lease(id);
    return lease === undefined || lease.endDateMs !== undefined;
  }
}
