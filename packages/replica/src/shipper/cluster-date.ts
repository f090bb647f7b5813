import { clockToleranceMs } from '@quorate/backup/internal';
import type { MonotonicMs } from '@quorate/raft';
import { askClockSkew, type SkewDriver } from '../clock-skew.ts';

/** What to add to a monotonic time to get its date: at least `lowMs`, and at most `highMs`. */
export type DateOffsets = { readonly lowMs: number; readonly highMs: number };

/** After a jump of the date, both the old and the new one may be right for so long. */
const probationMs = 3_600_000;
const answerMaxAgeMs = 60_000;

/** The date for marks: that of most voters. Where they disagree, or the date has jumped, it is a range. */
export class ClusterDate {
  readonly #driver: SkewDriver;
  readonly #startedWithMs: number;
  #answer: (DateOffsets & { readonly ownMs: number; readonly atMs: MonotonicMs }) | null = null;
  #believedMs: number | null = null;
  #doubtedSinceMs: MonotonicMs | null = null;

  constructor(driver: SkewDriver) {
    this.#driver = driver;
    this.#startedWithMs = this.#ownMs;
  }

  /** This member's own, until the voters have answered. */
  get offsets(): DateOffsets {
    const ownMs = this.#ownMs;
    const { lowMs, highMs } = this.#answer ?? { lowMs: ownMs, highMs: ownMs };
    return {
      lowMs: Math.min(lowMs, this.#believedMs ?? lowMs),
      highMs: Math.max(highMs, this.#believedMs ?? highMs),
    };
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
    const { clock, core } = this.#driver;
    // A step back can hide in a period without writes. A step forward is usual after a boot, and shows once it is undone.
    if (this.#startedWithMs - this.#ownMs > clockToleranceMs) this.#believedMs ??= this.#startedWithMs;
    const last = this.#answer;
    const holds =
      last !== null &&
      this.#doubtedSinceMs === null &&
      Math.abs(this.#ownMs - last.ownMs) < 10 &&
      clock.monotonicMs() - last.atMs < answerMaxAgeMs;
    const skew = holds || core.leader === null ? null : await askClockSkew(this.#driver);
    if (skew === null) return;
    const [ownMs, atMs] = [this.#ownMs, clock.monotonicMs()];
    const [lowMs, highMs] = [ownMs + skew.lowMs, ownMs + skew.highMs];
    this.#answer = { lowMs, highMs, ownMs, atMs };
    this.#doubtedSinceMs ??= atMs;
    if (highMs - lowMs > clockToleranceMs) return;
    const hasJumped = Math.abs(highMs - (this.#believedMs ?? highMs)) > clockToleranceMs;
    if (hasJumped && atMs - this.#doubtedSinceMs < probationMs) return;
    this.#believedMs = highMs;
    this.#doubtedSinceMs = null;
  }

  get #ownMs(): number {
    return this.#driver.clock.wallMs() - this.#driver.clock.monotonicMs();
  }
}

/** Keeps dates in order across clocks that differ a little. A larger step back stays visible, so that a restore notices it. */
export function dateAfter(previousMs: number, wallMs: number): number {
  return Math.max(0, wallMs, previousMs - wallMs <= clockToleranceMs ? previousMs : 0);
}
