import { type Member, toApiError } from '@quorate/api';
import { thisMember } from '@quorate/kv';
import type { Timer } from '@quorate/replica';

/** The maximum number of items per lease. They are deleted in one step when it expires, which delays other requests. */
const itemsMax = 1_000;
/**
 * Items that share a lease have expiry times within this window, or within this fraction of their TTL if that is
 * longer.
 */
const stepMinMs = 250;
const stepPart = 1 / 1024;
/**
 * A lease's TTL is a whole number of seconds and has a minimum. For items with a TTL up to this limit, this member
 * revokes the lease on time, so that clients do not notice the difference.
 */
const endedHereMaxSeconds = 60;
/**
 * If the offset between the wall clock and the monotonic clock changes by this much, assume that the host was
 * suspended.
 */
const suspensionMinMs = 1_000;

type SharedLease = {
  readonly id: Promise<bigint>;
  readonly owner: string;
  readonly endMs: number;
  items: number;
};

/**
 * Shares one lease among items that expire at nearly the same time. A lease for each item would take a kilobyte of
 * memory at every member.
 *
 * An item never expires early. If this member or the leader fails, items may expire some seconds late.
 */
export class SharedLeases {
  readonly #member: Pick<Member, 'clock' | 'leases'>;
  readonly #timeoutMs: number;
  /** The leases that still accept items, by expiry time and owner. */
  readonly #open = new Map<string, SharedLease>();
  readonly #timers = new Set<Timer>();
  #aheadMs: number;
  #isStopped = false;

  /** `timeoutMs` is the timeout for revoking a lease. */
  constructor(member: Pick<Member, 'clock' | 'leases'>, timeoutMs: number) {
    this.#member = member;
    this.#timeoutMs = timeoutMs;
    this.#aheadMs = member.clock.wallMs() - member.clock.monotonicMs();
  }

  /**
   * Returns a lease for one item. The lease lasts at least `seconds`. Users do not share leases, because whoever may
   * attach a key to a lease must be permitted to write all its keys. `grant` creates a lease.
   */
  async take(
    owner: string,
    seconds: number,
    grant: (ttlSeconds: number) => Promise<bigint>,
  ): Promise<bigint> {
    const { clock } = this.#member;
    const nowMs = clock.monotonicMs();
    this.#forgetAfterSuspension(clock.wallMs() - nowMs);
    // The windows grow in powers of two, so that items with different TTLs can share a lease too.
    const stepMs =
      stepMinMs * 2 ** Math.max(0, Math.floor(Math.log2((seconds * 1_000 * stepPart) / stepMinMs)));
    const endMs = Math.ceil((nowMs + seconds * 1_000) / stepMs) * stepMs;
    const group = `${endMs} ${owner}`;
    const shared = this.#open.get(group);
    if (shared !== undefined && shared.items < itemsMax) {
      shared.items += 1;
      return shared.id;
    }
    for (const [past, lease] of this.#open) if (lease.endMs <= nowMs) this.#open.delete(past);
    const opened = { id: grant(Math.ceil((endMs - nowMs) / 1_000)), owner, items: 1, endMs };
    this.#open.set(group, opened);
    try {
      const id = await opened.id;
      if (seconds <= endedHereMaxSeconds) this.#endAt(endMs, id);
      return id;
    } catch (error) {
      if (this.#open.get(group) === opened) this.#open.delete(group);
      throw error;
    }
  }

  /** Stops reusing an owner's leases. Called when one of them was revoked, or the owner has lost a permission. */
  forget(owner: string): void {
    for (const [group, lease] of this.#open) if (lease.owner === owner) this.#open.delete(group);
  }

  /** Cancels the revocation timers, and leaves it to the leader to expire the leases. */
  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
  }

  #endAt(endMs: number, id: bigint): void {
    if (this.#isStopped) return;
    const { clock, leases } = this.#member;
    const timer = clock.setTimer(Math.max(0, endMs - clock.monotonicMs()), () => {
      this.#timers.delete(timer);
      const call = { deadlineMs: clock.monotonicMs() + this.#timeoutMs, author: thisMember };
      leases.revoke(id, call).catch((error: unknown) => {
        // If the revocation fails, the leader expires the lease a little later.
        if (toApiError(error) === null) throw error;
      });
    });
    this.#timers.add(timer);
  }

  /**
   * While the host is suspended, its monotonic clock stands still, but the leases keep running. They then expire before
   * their `endMs`, so they must not be reused.
   */
  #forgetAfterSuspension(aheadMs: number): void {
    if (Math.abs(aheadMs - this.#aheadMs) < suspensionMinMs) return;
    this.#open.clear();
    this.#aheadMs = aheadMs;
  }
}
