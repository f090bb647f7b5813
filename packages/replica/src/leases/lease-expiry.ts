import { StoreError, thisMember } from '@quorate/kv';
import type { MonotonicMs, Term } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import { ReplicaError } from '../replica-error.ts';
import type { LeaseTimekeeper } from './lease-timekeeper.ts';

/** The most expired leases that a leader revokes in a second, as in etcd, so that other work continues. */
const revokesPerSecondMax = 1000;
/** The most leases in the log entry of one lease checkpoint. */
const checkpointMaxLeases = 1000;

/** The part of the driver that is used here. */
type LeaseExpiryDriver = Pick<Driver, 'clock' | 'logger' | 'electionTimeoutMs' | 'linearize' | 'proposeOnce'>;

/**
 * Ends expired leases and logs the remaining time of the others, while this member leads.
 *
 * It never relies on a clock alone. Before it ends leases, the member confirms that it still leads. Each decision is a
 * log entry that has an effect only in the leader's own term, so a decision of a deposed leader has none.
 */
export class LeaseExpiry {
  readonly #driver: LeaseExpiryDriver;
  readonly #timekeeper: LeaseTimekeeper;
  /** The number of leases that may be revoked now, and when it was computed. */
  #allowance = 0;
  #allowanceMs: MonotonicMs;
  #revoking: Promise<void> | null = null;
  readonly #checkpoints = new Set<Promise<void>>();

  constructor(driver: LeaseExpiryDriver, timekeeper: LeaseTimekeeper) {
    this.#driver = driver;
    this.#timekeeper = timekeeper;
    this.#allowanceMs = driver.clock.monotonicMs();
  }

  /** Called with every tick while this member is the leader. */
  tick(term: Term): void {
    const nowMs = this.#driver.clock.monotonicMs();
    const earned = ((nowMs - this.#allowanceMs) / 1000) * revokesPerSecondMax;
    this.#allowance = Math.min(this.#allowance + earned, revokesPerSecondMax);
    this.#allowanceMs = nowMs;
    const { checkpoints } = this.#timekeeper.step(nowMs);
    for (let first = 0; first < checkpoints.length; first += checkpointMaxLeases) {
      this.#checkpoint(term, checkpoints.slice(first, first + checkpointMaxLeases));
    }
    const expired = this.#timekeeper.expiredLeases(Math.floor(this.#allowance));
    if (expired.length > 0 && this.#revoking === null) {
      this.#allowance -= expired.length;
      this.#revoking = this.#revoke(term, expired).finally(() => {
        this.#revoking = null;
      });
    }
  }

  /** Resolves when no work is left. The member must have stopped. */
  async close(): Promise<void> {
    await this.#revoking;
    await Promise.all(this.#checkpoints);
  }

  /** Revokes leases. The leader retries a failure at a later tick. */
  async #revoke(term: Term, ids: readonly bigint[]): Promise<void> {
    try {
      await this.#driver.linearize(this.#call());
      if (this.#timekeeper.term !== term) return;
      // Meanwhile a lease may have ended, and another one may have its id.
      const expired = ids.filter((id) => this.#timekeeper.isExpired(id));
      await Promise.all(expired.map(async (id) => this.#revokeOne(term, id)));
    } catch (error) {
      // Leadership was not confirmed, or the state machine failed meanwhile, which ends the member.
      this.#tell(error, 'could not end expired leases yet');
    }
  }

  async #revokeOne(term: Term, id: bigint): Promise<void> {
    const leaseRevoke = { id, expiredInTerm: term };
    try {
      await this.#driver.proposeOnce({ $case: 'leaseRevoke', leaseRevoke }, this.#call());
    } catch (error) {
      if (error instanceof ReplicaError && error.code === 'unknown-outcome') {
        if (this.#timekeeper.term === term) this.#timekeeper.endProposed(id);
      } else if (!(error instanceof StoreError && error.code === 'lease-not-found')) {
        this.#tell(error, 'an expired lease could not be ended yet');
      }
    }
  }

  #checkpoint(term: Term, leases: { id: bigint; remainingMs: number }[]): void {
    const leaseCheckpoint = { term, leases };
    const done = this.#driver
      .proposeOnce({ $case: 'leaseCheckpoint', leaseCheckpoint }, this.#call())
      .then(
        () => undefined,
        // A later checkpoint replaces it. Without it, a new leader only gives these leases more time, never less.
        (error: unknown) => this.#tell(error, 'could not log the remaining time of leases'),
      )
      .finally(() => this.#checkpoints.delete(done));
    this.#checkpoints.add(done);
  }

  #call(): Call {
    const deadlineMs = this.#driver.clock.monotonicMs() + 2 * this.#driver.electionTimeoutMs;
    return { deadlineMs, author: thisMember };
  }

  #tell(error: unknown, message: string): void {
    this.#driver.logger.debug({ err: error }, message);
  }
}
