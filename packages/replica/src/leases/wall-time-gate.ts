import { type CommandBody, givesTtl, needsWallTime, wallClockLeasesVersion } from '@quorate/kv';
import { needsOf } from '@quorate/protocol';
import type { MonotonicMs } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';
import { PendingReads } from '../driver/pending-reads.ts';
import type { ExpiryClock } from '../time/clock-policies.ts';

/** A member that reaches its leader but no majority uses its own wall clock after this many election timeouts. */
const waitTimeouts = 2;

/**
 * Stamps writes that have a TTL with the wall-clock time. The first such write, and those behind it, wait until the
 * voters' clocks are compared. If this member's clock is behind, and the leader fails before it corrects the key's end,
 * the next leader deletes the key at once. If the clock is ahead, its time stays in the log as the key's former end,
 * and could hide a downtime. So a comparison that is split by one missing answer is retried first.
 */
export class WallTimeGate implements Feature {
  readonly #driver: Driver;
  readonly #wallClock: ExpiryClock;
  readonly #waiting: PendingReads;
  #isOpen = false;
  /** Since when the wall-clock time is wanted and a leader is known. Null before the first write that needs it. */
  #sinceMs: MonotonicMs | null = null;

  constructor(driver: Driver, wallClock: ExpiryClock) {
    this.#driver = driver;
    this.#wallClock = wallClock;
    this.#waiting = new PendingReads({
      maxCount: driver.options.limits.pendingProposalsMax,
      retryMs: Infinity,
    });
  }

  prepares(body: CommandBody, call: Call): Promise<void> | null {
    if (this.#isOpen || (this.#waiting.size === 0 && !this.#lacksWallTime(body)) || !needsOf(body).wallTime)
      return null;
    this.#driver.checkCall(call);
    this.#sinceMs ??= this.#driver.clock.monotonicMs();
    this.#wallClock.refresh();
    return this.#waiting.add(call);
  }

  /** Falls back to this host's wall clock if the clocks could not be compared. The leader corrects a wrong time. */
  wallTimeOf(body: CommandBody): number | undefined {
    const { store, clock } = this.#driver;
    // The time is added after `ClusterVersion` has checked the command, so its version is checked here.
    if (!needsWallTime(body, store) || store.versions.clusterVersion < wallClockLeasesVersion)
      return undefined;
    // A command that sets no end only judges whether an emptied lease has expired, and no key may end early.
    const setsEnd = body.$case === 'leaseCheckpoint' || givesTtl(body, store);
    const wallTime = this.#wallClock.now();
    return Math.max(0, Math.ceil((setsEnd ? wallTime?.latestMs : wallTime?.earliestMs) ?? clock.wallMs()));
  }

  turn(): void {
    if (this.#waiting.size > 0 && this.#hasWallTime()) this.#open();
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

  #hasWallTime(): boolean {
    return this.#wallClock.now() !== null && !this.#wallClock.awaitsVoter;
  }

  #lacksWallTime(body: CommandBody): boolean {
    if (this.wallTimeOf(body) === undefined || this.#hasWallTime()) return false;
    const { core, memberId } = this.#driver;
    return core.configuration.voters.some((id) => id !== memberId);
  }

  #open(): void {
    this.#isOpen = true;
    this.#waiting.releaseAll();
  }
}
