import type { CommandBody } from '@quorate/kv';
import { datedLeasesVersion, givesTtl, needsDate } from '@quorate/kv/internal';
import { needsOf } from '@quorate/protocol/internal';
import type { MonotonicMs } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';
import { PendingReads } from '../driver/pending-reads.ts';
import type { ExpiryDate } from '../time/date-policies.ts';

/** A member may reach its leader but no majority. After so many election timeouts of that it uses its own date. */
const waitTimeouts = 2;

/**
 * Dates the writes with a TTL. It holds the first, and those behind it, until the clocks are compared. This member's date may be
 * behind. If the leader fails before it has corrected that, the next one deletes the key at once. A date that is ahead stays in the
 * log as the key's former end, and could hide a downtime. So a comparison that one missing answer has split is repeated first.
 */
export class DateGate implements Feature {
  readonly #driver: Driver;
  readonly #date: ExpiryDate;
  readonly #waiting: PendingReads;
  #isOpen = false;
  /** Since when the date is wanted and a leader is known. Null before the first write that needs it. */
  #sinceMs: MonotonicMs | null = null;

  constructor(driver: Driver, date: ExpiryDate) {
    this.#driver = driver;
    this.#date = date;
    this.#waiting = new PendingReads({
      maxCount: driver.options.limits.pendingProposalsMax,
      retryMs: Infinity,
    });
  }

  prepares(body: CommandBody, call: Call): Promise<void> | null {
    if (this.#isOpen || (this.#waiting.size === 0 && !this.#lacksDate(body)) || !needsOf(body).date)
      return null;
    this.#driver.checkCall(call);
    this.#sinceMs ??= this.#driver.clock.monotonicMs();
    this.#date.refresh();
    return this.#waiting.add(call);
  }

  /** This host's own date if the clocks could not be compared. The leader corrects a wrong one. */
  dateOf(body: CommandBody): number | undefined {
    const { store, clock } = this.#driver;
    if (!needsDate(body, store) || store.versions.clusterVersion < datedLeasesVersion) return undefined;
    // A command that sets no end only judges whether an emptied lease has expired, and no key may end early.
    const setsEnd = body.$case === 'leaseCheckpoint' || givesTtl(body, store);
    const date = this.#date.now();
    return Math.max(0, Math.ceil((setsEnd ? date?.latestMs : date?.earliestMs) ?? clock.wallMs()));
  }

  turn(): void {
    if (this.#waiting.size > 0 && this.#hasDate()) this.#open();
  }

  ticked(nowMs: MonotonicMs): void {
    if (this.#isOpen || this.#sinceMs === null) return;
    const { core, electionTimeoutMs } = this.#driver;
    this.#waiting.expire(nowMs, core.leader !== null);
    if (core.leader === null) this.#sinceMs = nowMs;
    if (nowMs - this.#sinceMs > waitTimeouts * electionTimeoutMs) this.#open();
  }

  stop(): void {
    this.#waiting.failAll('stopped', 'the member is stopping');
  }

  #hasDate(): boolean {
    return this.#date.now() !== null && !this.#date.awaitsVoter;
  }

  #lacksDate(body: CommandBody): boolean {
    if (this.dateOf(body) === undefined || this.#hasDate()) return false;
    const { core, memberId } = this.#driver;
    return core.configuration.voters.some((id) => id !== memberId);
  }

  #open(): void {
    this.#isOpen = true;
    this.#waiting.releaseAll();
  }
}
