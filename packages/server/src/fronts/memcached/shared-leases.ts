import { type Member, toApiError } from '@quorate/api/internal';
import { thisMember } from '@quorate/kv';
import type { Timer } from '@quorate/replica';

/** The most items that share a lease. They are deleted in one step when it ends, which delays other requests. */
const itemsMax = 1_000;
/** Items with the same lease end within this time, or within this part of their time if that is longer. */
const stepMinMs = 250;
const stepPart = 1 / 1024;
/**
 * Leases last for whole seconds, and for some seconds at least. This member ends those that should be shorter than a
 * minute in time, so that the difference is not noticed.
 */
const endedHereMaxSeconds = 60;
/** The time of day and the member's clock differ by so much more if the host was suspended. */
const suspensionMinMs = 1_000;

type SharedLease = {
  readonly id: Promise<bigint>;
  readonly owner: string;
  readonly endMs: number;
  items: number;
};

/**
 * Gives leases to items that should end at nearly the same time. A lease for each item would take a kilobyte of memory at
 * every member.
 *
 * An item never ends early. If this member fails, or the leader, items may end some seconds late.
 */
export class SharedLeases {
  readonly #member: Pick<Member, 'clock' | 'leases'>;
  readonly #timeoutMs: number;
  /** The leases that take more items, by their owner and end. */
  readonly #open = new Map<string, SharedLease>();
  readonly #timers = new Set<Timer>();
  #aheadMs: number;
  #isStopped = false;

  /** `timeoutMs` limits the time to end a lease. */
  constructor(member: Pick<Member, 'clock' | 'leases'>, timeoutMs: number) {
    this.#member = member;
    this.#timeoutMs = timeoutMs;
    this.#aheadMs = member.clock.wallMs() - member.clock.monotonicMs();
  }

  /**
   * Returns a lease for one item that lasts at least so many seconds. Users do not share leases, because whoever may
   * attach a key to a lease must be permitted to write all its keys. `grant` makes a lease.
   */
  async take(
    owner: string,
    seconds: number,
    grant: (ttlSeconds: number) => Promise<bigint>,
  ): Promise<bigint> {
    const { clock } = this.#member;
    const nowMs = clock.monotonicMs();
    this.#forgetAfterSuspension(clock.wallMs() - nowMs);
    // Powers of two, so that items with different times can share a lease, too.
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

  /** Somebody has revoked a lease of this owner, or the owner has lost a permission. */
  forget(owner: string): void {
    for (const [group, lease] of this.#open) if (lease.owner === owner) this.#open.delete(group);
  }

  /** Leaves it to the leader to end the leases. */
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
        // The leader ends it a little later.
        if (toApiError(error) === null) throw error;
      });
    });
    this.#timers.add(timer);
  }

  /** While the host is suspended, its clock stands still, but the leases go on and end earlier than it says. */
  #forgetAfterSuspension(aheadMs: number): void {
    if (Math.abs(aheadMs - this.#aheadMs) < suspensionMinMs) return;
    this.#open.clear();
    this.#aheadMs = aheadMs;
  }
}
