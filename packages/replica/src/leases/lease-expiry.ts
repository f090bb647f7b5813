import { type CommandBody, StoreError, thisMember } from '@quorate/kv';
import type { Term } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { Clock } from '../ports.ts';
import { ReplicaError } from '../replica-error.ts';
import type { ExpiredLease, LeaseCheckpoint, LeaseTimekeeper } from './lease-timekeeper.ts';
import type { UnappliedGrants } from './unapplied-grants.ts';

/** The most leases in one round. Applying them takes some 10 ms. */
const roundMaxLeases = 768;
/** The most concurrent rounds. Several hide the latency of round trips. Any other write waits for at most this many. */
const roundsMax = 4;
/** The most leases that one entry ends. Larger batches would save hardly anything. */
const entryMaxLeases = 32;

/**
 * A renewal that waits for the log. `isLogged` says that it has proposed a checkpoint with the whole TTL, and that no end of
 * the lease was proposed after that checkpoint.
 */
export type PendingRenewal = { readonly id: bigint; isLogged: boolean };

/** The part of the driver that is used here. */
type LeaseExpiryDriver = Pick<
  Driver,
  'store' | 'clock' | 'logger' | 'electionTimeoutMs' | 'linearize' | 'proposeOnce'
> &
  // The public type `LeaseDriver` does not have `catchUp`.
  Partial<Pick<Driver, 'catchUp'>>;

/**
 * Ends expired leases and logs the remaining time of the others, while this member leads. It works in rounds, and
 * begins a new round when an earlier round is applied. So it is as quick as the cluster, and leaves room for other
 * writes.
 *
 * It never relies on a clock alone. Before it ends leases, the member confirms that it still leads. Each decision is a
 * log entry that has an effect only in the leader's own term, so a deposed leader's decision has no effect.
 */
export class LeaseExpiry {
  readonly #driver: LeaseExpiryDriver;
  readonly #timekeeper: LeaseTimekeeper;
  readonly #grants: UnappliedGrants;
  readonly #leaseClock: Pick<Clock, 'monotonicMs'>;
  readonly #rounds = new Set<Promise<void>>();
  readonly #renewals = new Map<bigint, Set<PendingRenewal>>();

  constructor(
    driver: LeaseExpiryDriver,
    timekeeper: LeaseTimekeeper,
    grants: UnappliedGrants,
    leaseClock: Pick<Clock, 'monotonicMs'> = driver.clock,
  ) {
    this.#leaseClock = leaseClock;
    this.#driver = driver;
    this.#timekeeper = timekeeper;
    this.#grants = grants;
  }

  /** Called with every tick while this member is the leader. */
  tick(term: Term): void {
    this.#timekeeper.step(this.#leaseClock.monotonicMs());
    while (this.#rounds.size < roundsMax) {
      const round = this.#nextRound(term);
      if (round === null) return;
      const done = this.#continue(term, round).finally(() => this.#rounds.delete(done));
      this.#rounds.add(done);
    }
  }

  /**
   * Clears the renewal's `isLogged` whenever the end of its lease is proposed, until the returned function is called. The
   * timekeeper cannot tell of that end: it forgets a lease that loses its last key, although the end still follows in the log.
   */
  track(renewal: PendingRenewal): () => void {
    const renewals = this.#renewals.get(renewal.id) ?? new Set();
    this.#renewals.set(renewal.id, renewals.add(renewal));
    return () => {
      renewals.delete(renewal);
      if (renewals.size === 0) this.#renewals.delete(renewal.id);
    };
  }

  /** Resolves when no work is left. The member must have stopped. */
  async close(): Promise<void> {
    await Promise.all(this.#rounds);
  }

  /** Runs one round after the other. After a failure, the rest waits for a later tick. */
  async #continue(term: Term, first: Promise<unknown>): Promise<void> {
    try {
      for (let round: Promise<unknown> | null = first; round !== null; round = this.#nextRound(term)) {
        await round;
        if (this.#timekeeper.term !== term) return;
        this.#timekeeper.step(this.#leaseClock.monotonicMs());
      }
    } catch (error) {
      this.#driver.logger.debug({ err: error }, 'could not end leases or log their remaining time yet');
    }
  }

  /**
   * Begins a round, or returns null if nothing is due. Checkpoints get at least a quarter of the round if they need it.
   */
  #nextRound(term: Term): Promise<unknown> | null {
    const nowMs = this.#leaseClock.monotonicMs();
    const leases = this.#timekeeper.takeCheckpoints(roundMaxLeases / 4, nowMs);
    const expired = this.#timekeeper.takeExpired(roundMaxLeases - leases.length);
    leases.push(...this.#timekeeper.takeCheckpoints(roundMaxLeases - leases.length - expired.length, nowMs));
    const parts = expired.length > 0 ? [this.#end(term, expired)] : [];
    if (leases.length > 0) parts.push(this.#checkpoint(term, leases));
    return parts.length > 0 ? allSucceeded(parts) : null;
  }

  /**
   * Without the checkpoint, the next leader would give these leases their whole TTL again. So a refused checkpoint is
   * retried.
   */
  async #checkpoint(term: Term, leases: LeaseCheckpoint[]): Promise<void> {
    const ids = leases.map(({ id }) => id);
    try {
      await this.#propose({ $case: 'leaseCheckpoint', leaseCheckpoint: { term, leases } }, ids);
    } catch (error) {
      const isInNoLog = error instanceof ReplicaError && error.code !== 'unknown-outcome';
      if (isInNoLog) this.#timekeeper.putBackCheckpoints(ids);
      throw error;
    }
  }

  async #end(term: Term, expired: readonly ExpiredLease[]): Promise<void> {
    try {
      // With a deadline, a leader whose round trips take longer than that would start over for ever.
      const call = { deadlineMs: Infinity, author: thisMember };
      await (this.#driver.catchUp?.(call) ?? this.#driver.linearize(call, () => []));
    } catch (error) {
      this.#timekeeper.putBack(expired);
      throw error;
    }
    // Meanwhile this member may be deposed, or a lease may have ended, and a new lease may have its id.
    const present = expired.filter((lease) => this.#timekeeper.isPresent(lease));
    const entries: Promise<void>[] = [];
    // Revocations that will probably fail their precondition must not hold up the others.
    for (const group of Map.groupBy(present, ({ id }) => this.#grants.mayReplace(id)).values()) {
      for (let first = 0; first < group.length; first += entryMaxLeases) {
        entries.push(this.#endInOneEntry(term, group.slice(first, first + entryMaxLeases)));
      }
    }
    await allSucceeded(entries);
  }

  async #endInOneEntry(term: Term, leases: readonly ExpiredLease[]): Promise<void> {
    const ids = leases.map(({ id }) => id);
    for (const id of ids) for (const renewal of this.#renewals.get(id) ?? []) renewal.isLogged = false;
    const [id] = ids;
    try {
      await this.#propose(
        id !== undefined && ids.length === 1
          ? { $case: 'leaseRevoke', leaseRevoke: { id, expiredInTerm: term } }
          : { $case: 'expireLeases', expireLeases: { term, ids } },
        ids,
      );
    } catch (error) {
      if (error instanceof StoreError && error.code === 'lease-not-found') return;
      // A revocation that may be in this leader's log is not proposed again.
      const mayBeLogged = error instanceof ReplicaError && error.code === 'unknown-outcome';
      if (!mayBeLogged) this.#timekeeper.putBack(leases);
      throw error;
    }
  }

  async #propose(body: CommandBody, ids: readonly bigint[]): Promise<void> {
    const deadlineMs = this.#driver.clock.monotonicMs() + 2 * this.#driver.electionTimeoutMs;
    const precondition = this.#grants.precondition(ids);
    await this.#driver.proposeOnce(body, { deadlineMs, author: thisMember, precondition });
  }
}

/** Like `Promise.all`, but waits for all of them before it rejects. */
async function allSucceeded(parts: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(parts);
  await Promise.all(parts);
}
