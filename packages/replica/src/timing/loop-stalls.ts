import type { MonotonicMs } from '@quorate/raft';
import type { Clock, Timer } from '../ports.ts';
import { periodMinMs, Periods } from './periods.ts';

/** Without a request for so long, the timer runs less often by `idleFactor`, so that an idle member rarely wakes up. */
const idleAfterMs = 10_000;
const idleFactor = 5;

/** Finds out when the event loop was blocked, by how late a timer fires. Call `stop` at the end. */
export class LoopStalls {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #stalls = new Periods();
  #timer: Timer | null = null;
  #dueMs: MonotonicMs = Number.POSITIVE_INFINITY;
  #requestMs: MonotonicMs = Number.NEGATIVE_INFINITY;
  /** The last stall, until the sockets have been read once after it. */
  #unreadMs = 0;

  /** A stall is found too short by up to `intervalMs`. */
  constructor(clock: Clock, intervalMs: number) {
    this.#clock = clock;
    this.#intervalMs = Math.max(intervalMs, periodMinMs);
    this.#arm(clock.monotonicMs());
  }

  /** Called for each request. Returns for how long it may have waited in its socket, because the loop was blocked until now. */
  arrived(nowMs: MonotonicMs): number {
    const wasIdle = nowMs - this.#requestMs > idleAfterMs;
    this.#requestMs = nowMs;
    if (wasIdle && this.#timer !== null && this.#dueMs - nowMs > this.#intervalMs) {
      this.#timer.cancel();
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
    this.#timer = null;
    this.#dueMs = Number.POSITIVE_INFINITY;
  }

  #lateMs(nowMs: MonotonicMs): number {
    const lateMs = nowMs - this.#dueMs;
    return lateMs < periodMinMs ? 0 : lateMs;
  }

  #arm(nowMs: MonotonicMs): void {
    const delayMs = this.#intervalMs * (nowMs - this.#requestMs > idleAfterMs ? idleFactor : 1);
    this.#dueMs = nowMs + delayMs;
    this.#timer = this.#clock.setTimer(delayMs, this.#fired);
  }

  readonly #fired = (): void => {
    const nowMs = this.#clock.monotonicMs();
    this.#unreadMs = this.#lateMs(nowMs);
    if (this.#unreadMs > 0) {
      this.#stalls.add(this.#dueMs, nowMs);
      this.#clock.defer(() => {
        this.#unreadMs = 0;
      });
    }
    this.#arm(nowMs);
  };
}
