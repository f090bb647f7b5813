import type { MonotonicMs } from '@quorate/raft';
import type { Ticker } from './ticker.ts';
import type { Clock, Timer } from '../ports.ts';
import { periodMinMs, Periods } from './periods.ts';

/**
 * After this time without a request, the member's ticks replace the timer, so that an idle member has no extra wakeups.
 */
const idleAfterMs = 10_000;

/** Finds out when the event loop was blocked, by how late a timer fires. Call `stop` at the end. */
export class LoopStalls {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #ticker: Pick<Ticker, 'dueMs' | 'share'> | undefined;
  readonly #stalls = new Periods();
  /** The probe: either a dedicated timer or a callback on the member's ticks. */
  #timer: Timer | null = null;
  /** When the dedicated timer is due. Null while the ticks replace it. */
  #dueMs: MonotonicMs | null = null;
  #requestMs: MonotonicMs = Number.NEGATIVE_INFINITY;
  /** The end of the last stall. A stall can delay both the timer and the tick, and must count only once. */
  #countedMs: MonotonicMs = Number.NEGATIVE_INFINITY;
  /** The length of the last stall, until the sockets have been read once after it. */
  #unreadMs = 0;

  /** A stall is underestimated by up to `intervalMs`, or by up to a tick if the member was idle. */
  constructor(clock: Clock, intervalMs: number, ticker?: Pick<Ticker, 'dueMs' | 'share'>) {
    this.#clock = clock;
    this.#intervalMs = Math.max(intervalMs, periodMinMs);
    this.#ticker = ticker;
    this.#arm(clock.monotonicMs());
  }

  /**
   * Called for each request. Returns how long the request may have waited in its socket, because the loop was blocked
   * until now.
   */
  arrived(nowMs: MonotonicMs): number {
    this.#requestMs = nowMs;
    if (this.#dueMs === null) {
      this.#timer?.cancel();
      this.#detectStall(nowMs);
      this.#arm(nowMs);
    }
    return this.#unreadMs + this.#lateMs(nowMs);
  }

  /** For how long the loop was blocked between two moments. That includes a stall after which the timer has not fired yet. */
  withinMs(fromMs: MonotonicMs, toMs: MonotonicMs): number {
    return this.#stalls.withinMs(fromMs, toMs) + Math.min(this.#lateMs(toMs), toMs - fromMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#dueMs = Number.POSITIVE_INFINITY;
  }

  #lateMs(nowMs: MonotonicMs): number {
    const lateMs = nowMs - Math.max(this.#dueMs ?? this.#ticker?.dueMs ?? nowMs, this.#countedMs);
    return lateMs < periodMinMs ? 0 : lateMs;
  }

  #arm(nowMs: MonotonicMs): void {
    if (this.#ticker !== undefined && nowMs - this.#requestMs > idleAfterMs) {
      this.#dueMs = null;
      this.#timer = this.#ticker.share(() => this.#detectStall(this.#clock.monotonicMs()));
    } else {
      this.#dueMs = nowMs + this.#intervalMs;
      this.#timer = this.#clock.setTimer(this.#intervalMs, this.#fired);
    }
  }

  readonly #fired = (): void => {
    const nowMs = this.#clock.monotonicMs();
    this.#detectStall(nowMs);
    this.#arm(nowMs);
  };

  #detectStall(nowMs: MonotonicMs): void {
    const lateMs = this.#lateMs(nowMs);
    if (lateMs === 0) return;
    this.#stalls.add(nowMs - lateMs, nowMs);
    this.#countedMs = nowMs;
    this.#unreadMs = lateMs;
    this.#clock.defer(() => {
      this.#unreadMs = 0;
    });
  }
}
