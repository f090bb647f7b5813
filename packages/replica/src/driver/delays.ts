import type { MonotonicMs } from '@quorate/raft';
import { Peak } from './peak.ts';

/** A disk or an event loop counts as slow only after it has been slow for a whole window of this length. */
const windowMs = 1500;
/** The fewest flushes in a window. */
const windowFlushesMin = 3;
/** After this time without a flush, earlier flushes say nothing about the disk. */
const flushMemoryMs = 10_000;

/** How long the log's disk takes. All times are in milliseconds. */
export class DiskDelay {
  readonly #longest: Peak;
  #last = { tookMs: 0, atMs: Number.NEGATIVE_INFINITY };
  #earlierShortestMs = 0;
  #window: { readonly sinceMs: MonotonicMs; flushes: number; shortestMs: number } | null = null;
  #writingSinceMs: MonotonicMs | null = null;
  #writingTicks = 0;

  constructor(nowMs: MonotonicMs) {
    this.#longest = new Peak(nowMs);
  }

  began(nowMs: MonotonicMs): void {
    this.#writingSinceMs = nowMs;
    this.#writingTicks = 0;
  }

  ended(nowMs: MonotonicMs, hasFlushed: boolean): void {
    const tookMs = this.writingMs(nowMs);
    this.#writingSinceMs = null;
    this.#writingTicks = 0;
    if (!hasFlushed) return;
    this.#last = { tookMs, atMs: nowMs };
    this.#longest.add(tookMs);
    const window = (this.#window ??= { sinceMs: nowMs, flushes: 0, shortestMs: tookMs });
    window.flushes += 1;
    window.shortestMs = Math.min(window.shortestMs, tookMs);
    if (window.flushes >= windowFlushesMin && nowMs - window.sinceMs >= windowMs) {
      this.#earlierShortestMs = window.shortestMs;
      this.#window = null;
    }
  }

  tick(nowMs: MonotonicMs): void {
    this.#longest.tick(nowMs);
    if (this.#writingSinceMs !== null) this.#writingTicks += 1;
  }

  /** For how long the running write has lasted. 0 if there is none. */
  writingMs(nowMs: MonotonicMs): number {
    return nowMs - (this.#writingSinceMs ?? nowMs);
  }

  /** `writingMs` in ticks. Ticks stop when the process does, so a stopped process is not mistaken for a hung disk. */
  get writingTicks(): number {
    return this.#writingTicks;
  }

  /** The longest flush of the last minutes. */
  get longestMs(): number {
    return this.#longest.value;
  }

  /** The duration of the last flush, or of the running write if that is longer. */
  recentMs(nowMs: MonotonicMs): number {
    const isKnown = nowMs - this.#last.atMs < flushMemoryMs;
    return Math.max(isKnown ? this.#last.tookMs : 0, this.writingMs(nowMs));
  }

  /** The sustained delay: the shortest flush of the last two windows. It expires sooner than the peers' `recentMs`. */
  lastingMs(nowMs: MonotonicMs): number {
    if (nowMs - this.#last.atMs > flushMemoryMs / 2) return 0;
    return Math.min(this.#earlierShortestMs, this.#window?.shortestMs ?? Infinity);
  }
}

/** How long a request waits for the event loop on average, in milliseconds, judged by how late the ticks come. */
export class LoopDelay {
  readonly #tickMs: number;
  #lastTickMs: MonotonicMs | null = null;
  #elapsedMs = 0;
  #waiting = 0;
  /** The results of the last two windows. */
  #windows: readonly [number, number] = [0, 0];

  constructor(tickMs: number) {
    this.#tickMs = tickMs;
  }

  tick(nowMs: MonotonicMs): void {
    const elapsedMs = nowMs - (this.#lastTickMs ?? nowMs);
    this.#lastTickMs = nowMs;
    // What arrives during a stall waits for half of it on average.
    this.#waiting += Math.max(0, elapsedMs - this.#tickMs) ** 2 / 2;
    this.#elapsedMs += elapsedMs;
    if (this.#elapsedMs < windowMs) return;
    this.#windows = [this.#windows[1], this.#waiting / this.#elapsedMs];
    this.#elapsedMs = 0;
    this.#waiting = 0;
  }

  get recentMs(): number {
    return Math.max(...this.#windows, this.#waiting / windowMs);
  }

  /** A single stall does not count here, however long it is. */
  get lastingMs(): number {
    return Math.min(...this.#windows);
  }
}
