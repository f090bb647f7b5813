import { clockToleranceMs } from '@quorate/backup/internal';
import type { MonotonicMs } from '@quorate/raft';
import type { Driver } from '../../driver/driver.ts';
import type { ClusterClock, ClockOffsets } from '../cluster-clock.ts';
import { keptMs, probationMs } from '../clock-policies.ts';
import type { Timestamps } from '../timestamps.ts';

/**
 * The wall-clock time for the marks of a backup below cluster version 6. After a jump in either direction, both times may be
 * right until the probation ends.
 * Small steps within one probation add up to a jump.
 */
export class BackupClock {
  readonly #driver: Driver;
  readonly #wallClock: ClusterClock;
  readonly #timestamps: Pick<Timestamps, 'isOn' | 'nowMs'>;
  readonly #startedWithMs: number;
  #answer: ClockOffsets | null = null;
  #believedMs: number | null = null;
  #believedSinceMs: MonotonicMs = -Infinity;
  #uncertainSinceMs: MonotonicMs | null = null;

  constructor(driver: Driver, wallClock: ClusterClock, timestamps: Pick<Timestamps, 'isOn' | 'nowMs'>) {
    this.#timestamps = timestamps;
    this.#driver = driver;
    this.#wallClock = wallClock;
    this.#startedWithMs = wallClock.ownMs();
  }

  /**
   * This member's own offset until the voters have answered. After the raise to cluster version 6, the offset of the
   * clock that timestamps the log.
   */
  get offsets(): ClockOffsets {
    if (this.#timestamps.isOn) {
      const offsetMs = this.#timestamps.nowMs() - this.#driver.clock.monotonicMs();
      return { lowMs: offsetMs, highMs: offsetMs };
    }
    const ownMs = this.#wallClock.ownMs();
    const { lowMs, highMs } = this.#answer ?? { lowMs: ownMs, highMs: ownMs };
    const believedMs = this.#believedMs ?? highMs;
    if (Math.max(lowMs - believedMs, believedMs - highMs) <= clockToleranceMs) return { lowMs, highMs };
    return { lowMs: Math.min(lowMs, believedMs), highMs: Math.max(highMs, believedMs) };
  }

  /** The latest that the wall-clock time may be now. */
  get latestMs(): number {
    return Math.floor(this.#driver.clock.monotonicMs() + this.offsets.highMs);
  }

  /** For the status. Null if the wall-clock time is certain. */
  get problem(): string | null {
    const { lowMs, highMs } = this.offsets;
    if (highMs - lowMs <= clockToleranceMs) return null;
    return `the date is uncertain by ${Math.round((highMs - lowMs) / 1000)} s, so a restore of new writes may need their revision: check the clocks of the members`;
  }

  /** Asks the voters, unless their last answer still holds. Without a majority, that answer stays. */
  async refresh(): Promise<void> {
    // A step back can hide in a period without writes. A step forward is usual after a boot, and shows once it is undone.
    if (this.#startedWithMs - this.#wallClock.ownMs() > clockToleranceMs)
      this.#believedMs ??= this.#startedWithMs;
    if (this.#driver.core.leader === null || this.#timestamps.isOn) return;
    const measurement = await this.#wallClock.measure(this.#uncertainSinceMs === null ? keptMs : 0);
    if (measurement === null) return;
    const { lowMs, highMs, atMs } = measurement;
    this.#answer = measurement;
    this.#uncertainSinceMs ??= atMs;
    if (highMs - lowMs > clockToleranceMs) return;
    const hasJumped = Math.abs(highMs - (this.#believedMs ?? highMs)) > clockToleranceMs;
    if (hasJumped && atMs - this.#uncertainSinceMs < probationMs) return;
    this.#uncertainSinceMs = null;
    if (!hasJumped && atMs - this.#believedSinceMs < probationMs) return;
    this.#believedMs = highMs;
    this.#believedSinceMs = atMs;
  }
}

/** Keeps wall-clock times in order across clocks that differ a little. A larger step back stays visible, so that a restore notices it. */
export function timestampAfter(previousMs: number, wallMs: number): number {
  return Math.max(0, wallMs, previousMs - wallMs <= clockToleranceMs ? previousMs : 0);
}
