import { clockToleranceMs } from '@quorate/backup/internal';
import type { MonotonicMs } from '@quorate/raft';
import type { Driver } from '../../driver/driver.ts';
import type { ClusterDate, DateOffsets } from '../cluster-date.ts';
import { keptMs, probationMs } from '../date-policies.ts';
import type { Timestamps } from '../timestamps.ts';

/**
 * The date for the marks of a backup below cluster version 6. After a jump in either direction, both dates may be right until the probation ends.
 * Small steps within one probation add up to a jump.
 */
export class BackupDate {
  readonly #driver: Driver;
  readonly #date: ClusterDate;
  readonly #timestamps: Pick<Timestamps, 'isOn' | 'nowMs'>;
  readonly #startedWithMs: number;
  #answer: DateOffsets | null = null;
  #believedMs: number | null = null;
  #believedSinceMs: MonotonicMs = -Infinity;
  #doubtedSinceMs: MonotonicMs | null = null;

  constructor(driver: Driver, date: ClusterDate, timestamps: Pick<Timestamps, 'isOn' | 'nowMs'>) {
    this.#timestamps = timestamps;
    this.#driver = driver;
    this.#date = date;
    this.#startedWithMs = date.ownMs();
  }

  /** This member's own, until the voters have answered. After the raise, it is the clock of the timestamps. */
  get offsets(): DateOffsets {
    if (this.#timestamps.isOn) {
      const offsetMs = this.#timestamps.nowMs() - this.#driver.clock.monotonicMs();
      return { lowMs: offsetMs, highMs: offsetMs };
    }
    const ownMs = this.#date.ownMs();
    const { lowMs, highMs } = this.#answer ?? { lowMs: ownMs, highMs: ownMs };
    const believedMs = this.#believedMs ?? highMs;
    if (Math.max(lowMs - believedMs, believedMs - highMs) <= clockToleranceMs) return { lowMs, highMs };
    return { lowMs: Math.min(lowMs, believedMs), highMs: Math.max(highMs, believedMs) };
  }

  /** The latest that the date may be now. */
  get latestMs(): number {
    return Math.floor(this.#driver.clock.monotonicMs() + this.offsets.highMs);
  }

  /** For the status. Null if the date is beyond doubt. */
  get problem(): string | null {
    const { lowMs, highMs } = this.offsets;
    if (highMs - lowMs <= clockToleranceMs) return null;
    return `the date is uncertain by ${Math.round((highMs - lowMs) / 1000)} s, so a restore of new writes may need their revision: check the clocks of the members`;
  }

  /** Asks the voters, unless their last answer still holds. Without a majority, that answer stays. */
  async refresh(): Promise<void> {
    // A step back can hide in a period without writes. A step forward is usual after a boot, and shows once it is undone.
    if (this.#startedWithMs - this.#date.ownMs() > clockToleranceMs) this.#believedMs ??= this.#startedWithMs;
    if (this.#driver.core.leader === null || this.#timestamps.isOn) return;
    const measurement = await this.#date.measure(this.#doubtedSinceMs === null ? keptMs : 0);
    if (measurement === null) return;
    const { lowMs, highMs, atMs } = measurement;
    this.#answer = measurement;
    this.#doubtedSinceMs ??= atMs;
    if (highMs - lowMs > clockToleranceMs) return;
    const hasJumped = Math.abs(highMs - (this.#believedMs ?? highMs)) > clockToleranceMs;
    if (hasJumped && atMs - this.#doubtedSinceMs < probationMs) return;
    this.#doubtedSinceMs = null;
    if (!hasJumped && atMs - this.#believedSinceMs < probationMs) return;
    this.#believedMs = highMs;
    this.#believedSinceMs = atMs;
  }
}

/** Keeps dates in order across clocks that differ a little. A larger step back stays visible, so that a restore notices it. */
export function dateAfter(previousMs: number, wallMs: number): number {
  return Math.max(0, wallMs, previousMs - wallMs <= clockToleranceMs ? previousMs : 0);
}
