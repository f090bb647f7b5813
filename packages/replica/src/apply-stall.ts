import type { MonotonicMs } from '@quorate/raft';
import type { Driver } from './driver/driver.ts';

/**
 * Notices that a member's disk or process stands still. Others may apply entries and answer clients meanwhile, even if this
 * member leads, so the time at which it applies those entries is not the time at which they took effect.
 */
export class ApplyStall {
  readonly #driver: Driver;
  /** The applied index at the last tick, if committed entries were waiting then. */
  #waitingAt: number | null = null;
  #tickedMs: MonotonicMs = Infinity;
  #lateThrough = 0;

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  ticked(nowMs: MonotonicMs): void {
    const { core, store } = this.#driver;
    const isStalled = store.appliedIndex === this.#waitingAt;
    this.#lateThrough = Math.max(this.lateThrough(nowMs), isStalled ? core.commit : 0);
    this.#waitingAt = store.appliedIndex < core.commit ? store.appliedIndex : null;
    this.#tickedMs = nowMs;
  }

  /** The last entry that may have taken effect long before this member applies it. */
  lateThrough(nowMs: MonotonicMs): number {
    const { core, electionTimeoutMs } = this.#driver;
    return nowMs - this.#tickedMs > electionTimeoutMs ? core.state.log.lastIndex : this.#lateThrough;
  }
}
