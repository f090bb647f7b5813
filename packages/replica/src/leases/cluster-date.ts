import type { CommandBody, Lease } from '@quorate/kv';
import { datedLeasesVersion, needsDate } from '@quorate/kv/internal';
import { askClockSkew, type ClockSkew, type SkewDriver } from '../clock-skew.ts';
import type { Driver } from '../driver/driver.ts';
import type { AppliedBatch, Feature } from '../driver/feature.ts';

/** A date that is off by less is not worth a log entry. */
export const dateToleranceMs = 2_000;
/** How long a comparison of the clocks is used. */
const keptMs = 60_000;

/** The earliest and the latest date that a majority allows, in milliseconds since 1970. They are usually the same. */
export type DateRange = { readonly earliestMs: number; readonly latestMs: number };

/** What leases need to know about the date. */
export type LeaseDate = Pick<ClusterDate, 'now' | 'changes' | 'refresh' | 'suspendedMs'>;

/**
 * The date at which a lease ends, as judged at `dateMs`. If the date was set back and has returned, the end from before
 * that counts again. Infinity if the lease is not dated.
 */
export function endDateAt(
  { endDateMs = Infinity, formerEndDateMs, ttlSeconds }: Lease,
  dateMs: number,
): number {
  if (formerEndDateMs === undefined) return endDateMs;
  const hasReturned = dateMs >= formerEndDateMs - ttlSeconds * 1000 - dateToleranceMs;
  return hasReturned ? formerEndDateMs : endDateMs;
}

type DateDriver = SkewDriver & Pick<Driver, 'store' | 'wake' | 'fail' | 'isStopped'>;

/**
 * The date by which keys expire: the median of the voters' dates, so that one wrong clock decides nothing. A member compares
 * the clocks only while dated leases are in use. Followers do, too, so that a new leader need not wait for that.
 */
export class ClusterDate implements Feature {
  readonly #driver: DateDriver;
  #skew: ClockSkew | null = null;
  /** This host's date minus its monotonic clock, at the last reading. */
  #originMs = 0;
  #askAgainMs = -Infinity;
  #asking: Promise<void> | null = null;
  #isWanted = false;
  #changes = 0;
  /** This host's uptime minus its monotonic clock, at the last jump of its date. */
  #uptimeLeadMs: number | null = null;
  #suspendedMs = 0;

  constructor(driver: DateDriver) {
    this.#driver = driver;
  }

  /** How often the date has become known, or was found to have jumped. */
  get changes(): number {
    return this.#changes;
  }

  /** For how long this host has been suspended, which its monotonic clock has missed. */
  suspendedMs(): number {
    this.#readClock();
    return this.#suspendedMs;
  }

  /** Null until a majority has answered after `refresh`. */
  now(): DateRange | null {
    const wallMs = this.#readClock();
    return this.#skew && { earliestMs: wallMs + this.#skew.lowMs, latestMs: wallMs + this.#skew.highMs };
  }

  /** Compares the clocks unless that was done lately. A turn follows. */
  refresh(): void {
    if (this.#driver.clock.monotonicMs() >= this.#askAgainMs) this.#asking ??= this.#ask();
  }

  /** This host's own date if the clocks are not compared yet: see `DateGate`. The leader corrects a wrong one. */
  dateOf(body: CommandBody): number | undefined {
    const { store, clock } = this.#driver;
    if (!needsDate(body, store) || store.versions.clusterVersion < datedLeasesVersion) return undefined;
    return Math.max(0, Math.ceil(this.now()?.latestMs ?? clock.wallMs()));
  }

  applied({ results }: AppliedBatch): void {
    const dateMs = results.findLast(({ command }) => command.dateMs !== undefined)?.command.dateMs;
    if (dateMs === undefined) return;
    this.refresh();
    // The clocks of other members may have been set.
    if (Math.abs(dateMs - (this.now()?.latestMs ?? dateMs)) > dateToleranceMs) this.#isWanted = true;
  }

  ticked(): void {
    this.#readClock();
    if (this.#isWanted && this.#driver.core.leader !== null) this.#asking ??= this.#ask();
  }

  async close(): Promise<void> {
    await this.#asking;
  }

  /** A jump of this host's date counts only when the voters have been asked again. */
  #readClock(): number {
    const { clock } = this.#driver;
    const wallMs = clock.wallMs();
    let jumpMs = wallMs - clock.monotonicMs() - this.#originMs;
    this.#originMs += jumpMs;
    if (this.#uptimeLeadMs === null || jumpMs > dateToleranceMs) jumpMs -= this.#noteSuspension(jumpMs);
    if (this.#skew !== null && Math.abs(jumpMs) > dateToleranceMs / 2) {
      this.#skew = { lowMs: this.#skew.lowMs - jumpMs, highMs: this.#skew.highMs - jumpMs };
      this.#isWanted = true;
    }
    return wallMs;
  }

  /** Returns how much of a jump of the date has really passed. */
  #noteSuspension(jumpMs: number): number {
    const { clock } = this.#driver;
    const leadMs = clock.uptimeMs === undefined ? 0 : clock.uptimeMs() - clock.monotonicMs();
    const passedMs = Math.min(jumpMs, leadMs - (this.#uptimeLeadMs ?? leadMs));
    this.#uptimeLeadMs = leadMs;
    if (passedMs < dateToleranceMs) return 0;
    this.#suspendedMs += passedMs;
    return passedMs;
  }

  async #ask(): Promise<void> {
    this.#askAgainMs = this.#driver.clock.monotonicMs() + keptMs;
    try {
      const skew = await askClockSkew(this.#driver);
      this.#readClock();
      this.#isWanted = skew === null;
      if (skew === null) return;
      const { lowMs, highMs } = this.#skew ?? { lowMs: Infinity, highMs: Infinity };
      const changeMs = Math.max(Math.abs(skew.lowMs - lowMs), Math.abs(skew.highMs - highMs));
      if (changeMs > dateToleranceMs) this.#changes += 1;
      this.#skew = skew;
      this.#driver.wake();
    } catch (error) {
      if (!this.#driver.isStopped) this.#driver.fail(error);
    } finally {
      this.#asking = null;
    }
  }
}
