import { StoreError, thisMember } from '@quorate/kv';
import { CompactionRequest } from '@quorate/protocol';
import type { MonotonicMs } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';
import type { DefaultRetention, RetentionPolicy } from '../options/history-options.ts';
import { ReplicaError } from '../replica-error.ts';
import type { ClusterClock } from '../time/cluster-clock.ts';
import { ClockUncertainty } from '../time/clock-policies.ts';
import { revisionOfAge } from './read-time-marks.ts';

/** As in etcd: the longest interval between compactions by age, and the interval between compactions by number. */
const periodicIntervalMaxMs = 3_600_000;
const revisionIntervalMs = 5 * 60_000;
const checkIntervalMaxMs = 2_000;
/** A compaction visits every key. So the default retention waits until it frees this part of the history: an hour of a day. */
const worthwhileShare = 1 / 24;
const proposalTimeoutMs = 10_000;

/**
 * Compacts history by its age or by the number of revisions. The leader decides from the replicated state, and checks
 * as soon as it is elected. So retention also works in a program that runs for only a second.
 */
export class HistoryRetention implements Feature {
  readonly #driver: Driver;
  readonly #policy: RetentionPolicy;
  readonly #wallClock: ClusterClock;
  readonly #uncertainty = new ClockUncertainty();
  #nextCheckMs = Number.NEGATIVE_INFINITY;

  constructor(driver: Driver, wallClock: ClusterClock, policy: RetentionPolicy) {
    this.#driver = driver;
    this.#wallClock = wallClock;
    this.#policy = policy;
  }

  applied(): void {
    if (this.#nextCheckMs === Number.NEGATIVE_INFINITY && this.#leads) void this.#compactIfDue();
  }

  ticked(nowMs: MonotonicMs): void {
    this.#uncertainty.observe(this.#wallClock.ownMs(), nowMs);
    if (nowMs >= this.#nextCheckMs && this.#leads) void this.#compactIfDue();
  }

  get #leads(): boolean {
    const { core, store } = this.#driver;
    return core.role === 'leader' && store.appliedTerm === core.term && !store.isInstalling;
  }

  async #compactIfDue(): Promise<void> {
    const driver = this.#driver;
    this.#nextCheckMs = Infinity;
    let hasCompacted = false;
    try {
      hasCompacted = await this.#compact(await this.#dueRevision());
    } catch (error) {
      if (driver.isStopped) return;
      if (!(error instanceof ReplicaError || error instanceof StoreError)) return driver.fail(error);
      // With `compacted`, another member or a client has compacted first.
      const level = error.code === 'compacted' ? 'debug' : 'warn';
      driver.logger[level]({ err: error }, 'could not compact old revisions, will try again later');
    }
    this.#nextCheckMs = driver.clock.monotonicMs() + pauseMs(this.#policy, hasCompacted);
  }

  async #dueRevision(): Promise<number> {
    const { store } = this.#driver;
    const policy = this.#policy;
    switch (policy.mode) {
      case 'revision':
        return store.revision - policy.revisions;
      case 'periodic':
        return this.#revisionOfAge(policy.retentionMs);
      case 'default':
        return store.times.hasDefaultRetention ? this.#dueByDefault(policy) : 0;
    }
  }

  async #dueByDefault({ retentionMs, minVersions }: DefaultRetention): Promise<number> {
    const { store } = this.#driver;
    if (store.nextPosition <= minVersions) return 0;
    const byNumber = store.history.revisionThatKeeps(minVersions * (1 + worthwhileShare), minVersions);
    if (byNumber === 0) return 0;
    const byAge = await this.#revisionOfAge(retentionMs);
    if (byAge >= byNumber) return byNumber;
    const { revision, compactedRevision } = store;
    return byAge - compactedRevision >= (revision - compactedRevision) * worthwhileShare ? byAge : 0;
  }

  /** The newest revision that is at least `ageMs` old. 0 if the voters' wall-clock time cannot be measured. */
  async #revisionOfAge(ageMs: number): Promise<number> {
    const { store } = this.#driver;
    if (store.revision <= Math.max(store.compactedRevision, 1)) return 0;
    const measurement = await this.#wallClock.measure();
    if (measurement === null || this.#driver.isStopped) return 0;
    const uncertaintyMs = this.#uncertainty.uncertaintyMs(measurement);
    const nowMs = measurement.atMs + measurement.highMs;
    return revisionOfAge(store.times.marks, store.compactedRevision, nowMs, ageMs + uncertaintyMs);
  }

  /** Resolves with whether there was something to compact. */
  async #compact(revision: number): Promise<boolean> {
    const { clock, store, logger } = this.#driver;
    if (revision <= Math.max(store.compactedRevision, 1) || !this.#leads) return false;
    const call = { deadlineMs: clock.monotonicMs() + proposalTimeoutMs, author: thisMember };
    this.#driver.checkCall(call);
    const compaction = CompactionRequest.create({ revision });
    await this.#driver.propose({ $case: 'compaction', compaction }, call);
    const why = this.#policy.mode === 'default' ? 'by the default retention' : 'as configured';
    logger.info({ revision }, `compacted revisions before ${revision}, ${why}`);
    return true;
  }
}

function pauseMs(policy: RetentionPolicy, hasCompacted: boolean): number {
  if (policy.mode === 'revision') return revisionIntervalMs;
  if (policy.mode === 'periodic' && hasCompacted) return Math.min(policy.retentionMs, periodicIntervalMaxMs);
  return Math.min(policy.retentionMs / 10, checkIntervalMaxMs);
}
