import { isTokenKey } from '@quorate/backup';
import { logClockOf, timestampsVersion, withTimestamp } from '@quorate/kv';
import type { MonotonicMs, Proposal } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { Feature, Timestamper } from '../driver/feature.ts';
import { type ClusterClock, type Measurement, pingToleranceMs } from './cluster-clock.ts';

/**
 * While the log grows, the leader compares the clocks this often, because the other voters' clocks may be set
 * meanwhile.
 */
const measureEveryMs = 1_000;

/**
 * Keeps the cluster's clock, and logs it with each batch of commands (DESIGN.md, "History and its times"). Followers
 * keep it too, so that a new leader need not wait for it. When this host's clock is set, the cluster's clock follows
 * only if the voters confirm that.
 */
export class Timestamps implements Feature, Timestamper {
  readonly #driver: Driver;
  readonly #wallClock: ClusterClock;
  /** The cluster's clock minus this host's. */
  #skewMs = 0;
  /** This host's clock minus its monotonic clock, and its suspensions, at the last reading. */
  #ownMs: number;
  #suspendedMs = 0;
  #hasAsked = false;
  #isAsking = false;
  #hasMeasured = false;
  #dueMs: MonotonicMs = -Infinity;
  /** By how much the cluster's clock was set since the last timestamp. */
  #stepMs = 0;
  /**
   * The last timestamp. If the core has refused its command, the next timestamp carries over `stepMs` and `isFirst`.
   */
  #last = { term: 0, index: 0, wallMs: 0, stepMs: 0, isFirst: false };

  constructor(driver: Driver, wallClock: ClusterClock) {
    this.#driver = driver;
    this.#wallClock = wallClock;
    this.#ownMs = wallClock.ownMs();
  }

  /**
   * Whether the cluster version has timestamps. A new leader appends nothing while its log has an unapplied raise: see
   * `NilextMode.decidingIndex`.
   */
  get #isOn(): boolean {
    return this.#driver.store.versions.clusterVersion >= timestampsVersion;
  }

  /** Writes wait only for the first attempt to measure the time, so that failing pings do not block them. */
  get isReady(): boolean {
    if (this.#hasAsked || !this.#isOn || this.#driver.core.role !== 'leader') return true;
    void this.#measure();
    return false;
  }

  /** The cluster's clock, in milliseconds since 1970. */
  nowMs(): number {
    const { clock } = this.#driver;
    const wallMs = clock.wallMs();
    const ownMs = wallMs - clock.monotonicMs();
    if (Math.abs(ownMs - this.#ownMs) > pingToleranceMs) {
      const suspendedMs = this.#wallClock.suspendedMs();
      this.#skewMs -= ownMs - this.#ownMs - (suspendedMs - this.#suspendedMs);
      this.#suspendedMs = suspendedMs;
      this.#dueMs = -Infinity;
    }
    this.#ownMs = ownMs;
    return wallMs + this.#skewMs;
  }

  stamp(proposals: readonly Proposal[]): readonly Proposal[] {
    const { core, store } = this.#driver;
    const { role, term, log } = core.state;
    if (role.kind !== 'leader' || !this.#isOn) return proposals;
    // Never stamp the token key's command: a backup leaves it out, and would lose the timestamp with it.
    const at = proposals.findIndex(({ data }) => !isTokenKey(data));
    const first = proposals[at];
    if (first === undefined) return proposals;
    const last = this.#last;
    const isNewTerm = term !== last.term;
    const wasRefused = last.index > log.lastIndex;
    this.#last = {
      term,
      index: log.lastIndex + 1 + at,
      wallMs: Math.max(0, Math.floor(this.nowMs())) + 1,
      // A new term drops the step, because another leader may have logged it meanwhile.
      stepMs: isNewTerm ? 0 : this.#stepMs + (wasRefused ? last.stepMs : 0),
      isFirst: isNewTerm ? logClockOf(store) === null : wasRefused && last.isFirst,
    };
    this.#stepMs = 0;
    if (this.#dueMs === Infinity) this.#dueMs = this.#driver.clock.monotonicMs() + measureEveryMs;
    return proposals.with(at, { id: first.id, data: withTimestamp(first.data, this.#last) });
  }

  ticked(nowMs: MonotonicMs): void {
    this.nowMs();
    if (nowMs >= this.#dueMs && this.#driver.core.leader !== null && this.#isOn) void this.#measure();
  }

  async #measure(): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    this.#dueMs = Infinity;
    const measurement = await this.#wallClock.measure();
    this.#isAsking = false;
    this.#hasAsked = true;
    if (measurement !== null) this.#adopt(measurement);
    if (measurement === null || measurement.highMs - measurement.lowMs > pingToleranceMs)
      this.#dueMs = this.#driver.clock.monotonicMs() + measureEveryMs;
    this.#driver.wake();
  }

  /**
   * Moves the cluster's clock into the measured range. While the voters disagree, a clock within the range stays. The
   * first measurement takes the earliest time, or the latest if the log's last timestamp is past the earliest.
   */
  #adopt({ lowMs, highMs, ownMs, atMs }: Measurement): void {
    this.nowMs();
    const isLowPassed = atMs + lowMs + pingToleranceMs < (logClockOf(this.#driver.store)?.wallMs ?? 0);
    const wantedMs = this.#hasMeasured ? this.#skewMs : isLowPassed ? Infinity : -Infinity;
    const skewMs = Math.min(Math.max(wantedMs, lowMs - ownMs), highMs - ownMs);
    const isStep = Math.abs(skewMs - this.#skewMs) > pingToleranceMs;
    if (isStep) this.#stepMs += Math.round(skewMs - this.#skewMs);
    // A smaller difference is the noise of the pings.
    if (isStep || skewMs === 0) this.#skewMs = skewMs;
    this.#hasMeasured = true;
  }
}
