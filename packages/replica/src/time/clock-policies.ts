// What each user of the wall-clock time believes when the measurement is a range, or the clock has jumped. Each takes the side on which
// an error destroys nothing.
//
//   Key expiry         writes the latest time, and judges by the earliest: a key may end late, but never early.
//   History retention  goes by the earliest time, and distrusts a jump ahead: what is compacted does not come back.
//   Backup retention   goes by the earliest time. It need not distrust a jump, because it limits its own speed.
import type { MonotonicMs } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { AppliedBatch, Feature } from '../driver/feature.ts';
import { type ClusterClock, type Measurement, pingToleranceMs } from './cluster-clock.ts';

/** A lease's wall-clock time that is off by less than this is not worth a correcting log entry. */
export const wallTimeToleranceMs = 2_000;
/** How long a measurement is used for leases, which need the wall-clock time with every write. */
const keptMs = 60_000;
/** One lost answer can split the wall-clock time. So the voters are asked again for so many election timeouts before a split counts. */
const splitTimeouts = 2;
/** A jump of the clock is distrusted for so long. */
const probationMs = 3_600_000;

/** The earliest and the latest time that a majority allows, in milliseconds since 1970. They are usually the same. */
export type WallTimeRange = { readonly earliestMs: number; readonly latestMs: number };

/** Whether the voters that have answered disagree, so that the majority's time is not known yet. */
export function isSplit(wallTime: WallTimeRange | null): boolean {
  return wallTime !== null && wallTime.latestMs - wallTime.earliestMs > wallTimeToleranceMs;
}

function isWithin(inner: WallTimeRange, { earliestMs, latestMs }: WallTimeRange): boolean {
  return inner.earliestMs >= earliestMs - pingToleranceMs && inner.latestMs <= latestMs + pingToleranceMs;
}

/** What leases need to know about the wall-clock time. */
export type LeaseWallClock = Pick<ExpiryClock, 'now' | 'changes' | 'refresh' | 'suspendedMs'>;

/**
 * The wall-clock time by which keys expire. It is available without waiting, because every write with a TTL needs it.
 * It follows a jump as soon as the voters confirm it: a running leader times leases by its monotonic clock, and only
 * corrects the wall-clock times in the log.
 *
 * A member measures only while wall-clock leases are in use. Followers do, too, so that a new leader need not wait for
 * that.
 */
export class ExpiryClock implements Feature {
  readonly #driver: Driver;
  readonly #wallClock: ClusterClock;
  #measurement: Measurement | null = null;
  #askedMs: MonotonicMs = -Infinity;
  #isAsking = false;
  #isWanted = false;
  #changes = 0;
  /** Since when every measurement has been split. Null if the last one was not. */
  #splitSinceMs: MonotonicMs | null = null;

  constructor(driver: Driver, wallClock: ClusterClock) {
    this.#driver = driver;
    this.#wallClock = wallClock;
  }

  /** Whether this member has seen a wall-clock lease. */
  get isInUse(): boolean {
    return this.#askedMs !== -Infinity;
  }

  /** How often the wall-clock time has become known, or was found to have jumped. */
  get changes(): number {
    return this.#changes;
  }

  /** Whether the wall-clock time has only just been found split, so that the answer of one more voter may still decide it. */
  get awaitsVoter(): boolean {
    return this.#isSplitRecent && isSplit(this.now());
  }

  get #isSplitRecent(): boolean {
    const { clock, electionTimeoutMs } = this.#driver;
    return (
      this.#splitSinceMs !== null &&
      clock.monotonicMs() - this.#splitSinceMs < splitTimeouts * electionTimeoutMs
    );
  }

  /** See `ClusterClock.suspendedMs`. */
  suspendedMs(): number {
    return this.#wallClock.suspendedMs();
  }

  /** See `ClusterClock.elapsedMs`. */
  elapsedMs(): number {
    return this.#wallClock.elapsedMs();
  }

  /** Null until a majority has answered after `refresh`. */
  now(): WallTimeRange | null {
    const measurement = this.#measurement;
    if (measurement === null) return null;
    const elapsedMs = this.#wallClock.elapsedMs() - measurement.suspendedMs;
    const hostMs = this.#driver.clock.wallMs();
    // This host's clock may drift, but a jump counts only when the voters have been asked again.
    const hasJumped = Math.abs(hostMs - elapsedMs - measurement.ownMs) > pingToleranceMs;
    this.#isWanted ||= hasJumped;
    const { lowMs, highMs, ownMs } = measurement;
    const wallMs = hasJumped ? elapsedMs + ownMs : hostMs;
    return { earliestMs: wallMs + (lowMs - ownMs), latestMs: wallMs + (highMs - ownMs) };
  }

  /** Compares the clocks unless that was done recently. A new measurement wakes the driver. */
  refresh(): void {
    if (this.#driver.clock.monotonicMs() - this.#askedMs >= keptMs) void this.#ask();
  }

  applied({ results }: AppliedBatch): void {
    const dateMs = results.findLast(({ command }) => command.dateMs !== undefined)?.command.dateMs;
    if (dateMs === undefined) return;
    this.refresh();
    // The clocks of other members may have been set.
    if (Math.abs(dateMs - (this.now()?.latestMs ?? dateMs)) > wallTimeToleranceMs) this.#isWanted = true;
  }

  ticked(nowMs: MonotonicMs): void {
    const { core, store, electionTimeoutMs } = this.#driver;
    // Keys may be overdue, and a voter that returns or a clock that is corrected would show it.
    const awaitsMajority = isSplit(this.now()) && store.sizes.leases > 0;
    const isDue = this.#isWanted || (awaitsMajority && nowMs - this.#askedMs >= electionTimeoutMs);
    if (isDue && core.leader !== null) void this.#ask();
  }

  async #ask(): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    this.#askedMs = this.#driver.clock.monotonicMs();
    const measurement = await this.#wallClock.measure();
    const before = this.now() ?? { earliestMs: Infinity, latestMs: Infinity };
    this.#isAsking = false;
    this.#isWanted = measurement === null;
    if (measurement === null) return;
    const { lowMs, highMs, atMs } = measurement;
    const range = { earliestMs: atMs + lowMs, latestMs: atMs + highMs };
    this.#splitSinceMs = isSplit(range) ? (this.#splitSinceMs ?? atMs) : null;
    this.#isWanted = this.#isSplitRecent;
    // The log keeps the latest time of a key for good, so a missing answer must not replace a wall-clock time that may still be right.
    if (this.#isSplitRecent && isWithin(before, range)) return;
    this.#measurement = measurement;
    const { earliestMs, latestMs } = this.now() ?? before;
    const changeMs = Math.max(Math.abs(earliestMs - before.earliestMs), Math.abs(latestMs - before.latestMs));
    if (changeMs > wallTimeToleranceMs) this.#changes += 1;
    this.#driver.wake();
  }
}

/**
 * By how much history may be younger than its marks say. A jump ahead is trusted only when it has lasted for one to two
 * times `probationMs`: the host may have slept, but its clock may also be wrong. The wall-clock time at the start is
 * trusted, or a program that runs for a second would never compact.
 */
export class ClockUncertainty {
  /** The lowest offset of this host's wall-clock time, in the previous and in the present period. */
  #previousMs = Infinity;
  #presentMs = Infinity;
  #periodEndMs = -Infinity;

  /** Call it regularly, also on a follower, which may lead soon after a jump. */
  observe(ownMs: number, nowMs: MonotonicMs): void {
    if (nowMs >= this.#periodEndMs) {
      this.#previousMs = this.#presentMs;
      this.#presentMs = Infinity;
      this.#periodEndMs = nowMs + probationMs;
    }
    this.#presentMs = Math.min(this.#presentMs, ownMs);
  }

  uncertaintyMs({ lowMs, highMs, ownMs, atMs }: Measurement): number {
    this.observe(ownMs, atMs);
    return ownMs - Math.min(this.#previousMs, this.#presentMs) + (highMs - lowMs);
  }
}

/** The wall-clock time by which old backups are removed. Without a measurement, nothing is old. */
export function removalTimeMs(measurement: Measurement | null): number {
  return measurement === null ? 0 : measurement.atMs + measurement.lowMs;
}
