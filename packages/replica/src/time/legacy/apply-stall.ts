import type { MonotonicMs } from '@quorate/raft';
import type { Driver } from '../../driver/driver.ts';
import type { Feature } from '../../driver/feature.ts';

/** Up to this wait, the time of an entry is still within the precision of a restore by time. */
const waitMaxMs = 100;

/**
 * Notices that a member's disk or process stands still. Other members may apply entries and answer clients meanwhile,
 * even if this member leads, so the time at which it applies those entries is not the time at which they took effect.
 */
export class ApplyStall implements Feature {
  readonly #driver: Driver;
  #appliedIndex = 0;
  /** Since when committed entries have waited without any being applied. */
  #waitingSinceMs: MonotonicMs = Infinity;
  #observedMs: MonotonicMs = Infinity;
  #lateThrough = 0;
  #dueMs: MonotonicMs = 0;

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  /**
   * Since when the last applied entries had been waiting to be applied. Other members may have applied them from then
   * on.
   */
  get dueMs(): MonotonicMs {
    return this.#dueMs;
  }

  /** Until when this member knew of no committed entry beyond those that it has applied. */
  get upToDateMs(): MonotonicMs {
    return Math.min(this.#waitingSinceMs, this.#observedMs);
  }

  stepped(): void {
    this.observe();
  }

  /** Call it after each step of the core and each apply. Returns the last entry that may have taken effect long before it is applied. */
  observe(): number {
    const { core, store, clock, electionTimeoutMs } = this.#driver;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#waitingSinceMs > waitMaxMs)
      this.#lateThrough = Math.max(this.#lateThrough, core.commit);
    // Another leader may have committed the rest of the log.
    if (nowMs - this.#observedMs > electionTimeoutMs) this.#lateThrough = core.state.log.lastIndex;
    if (store.appliedIndex !== this.#appliedIndex) {
      this.#dueMs = Math.min(this.#waitingSinceMs, nowMs);
      this.#waitingSinceMs = Infinity;
    }
    if (store.appliedIndex < core.commit) this.#waitingSinceMs = Math.min(this.#waitingSinceMs, nowMs);
    this.#appliedIndex = store.appliedIndex;
    this.#observedMs = nowMs;
    return this.#lateThrough;
  }
}
