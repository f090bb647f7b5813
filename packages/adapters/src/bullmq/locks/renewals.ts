import { setTimeout as sleep } from 'node:timers/promises';
import { noToken } from '../store/given.ts';
import { workerDefaults } from '../store/options.ts';
import type { Conflicts } from '../runner/starvation.ts';
import type { Renewal } from './renew-locks.ts';

/**
 * A worker tracks at most this many locks beyond its concurrency, because a program that calls `getNextJob` itself may
 * never finish some jobs.
 */
const spareLocksMax = 10_000;
/**
 * A renewal that has waited through an outage stores an outdated deadline, so it is repeated. The attempts are limited,
 * because a store that is always slow would otherwise block the worker for ever.
 */
const lateRenewalsMax = 3;
/**
 * If the call that finishes a job has conflicted for this many times `lockDuration`, it may never commit. The job's
 * lock is then no longer renewed, so the job stalls and runs again.
 */
const conflictingLockDurationsMax = 10;
/** A commit needs several round trips, and takes about as long as this many renewals. */
const renewalsPerCommit = 3;
const commitsBetweenRenewals = 4;
/**
 * Renewing a job's lock makes the worker's own pending commit for that job conflict. So a worker with slow renewals, as
 * in a process that computes, *stretches* its locks: they last this many times as long as a renewal takes. A lock is
 * renewed after half of its duration, so `commitsBetweenRenewals` commits then fit between two renewals.
 */
const renewalsPerLock = 2 * commitsBetweenRenewals * renewalsPerCommit;
/** Locks are stretched only if a renewal takes at least this long. */
const slowRenewalMs = 100;
/**
 * Locks are never stretched beyond BullMQ's default `lockDuration`, because a dead worker's jobs wait until their locks
 * expire.
 */
const stretchedMaxMs = workerDefaults.lockDuration;

/** Renews locks in the store, and resolves to whether the worker still holds each lock. */
export type Renewer = { renew(renewals: readonly Renewal[]): Promise<boolean[]> };

/** Without `durationMs`, the lock is renewed for `Renewals.lockMs`. */
type RenewalRequest = Omit<Renewal, 'durationMs'> & { readonly durationMs?: number };

export type RenewalSettings = {
  readonly lockDuration?: number | undefined;
  readonly concurrency?: number | undefined;
  readonly skipLockRenewal?: boolean | undefined;
};

/** The lock that a fetch has asked for. `sinceMs` is when the fetch began, by `performance.now()`. */
export type LockRequest = {
  readonly token: string;
  readonly lockDuration: number;
  readonly sinceMs: number;
};

type HeldLock = {
  readonly id: string;
  readonly token: string;
  /** Numbers the jobs in the order in which this worker has fetched them. */
  readonly number: number;
  /**
   * When the lock or its last renewal was requested, by `performance.now()`. The lock lasts for `durationMs` from then.
   */
  sinceMs: number;
  durationMs: number;
  /** The conflicts that the call which finishes the job has met so far. Null while no such call is pending. */
  finishConflicts: (() => Readonly<Conflicts>) | null;
};

/**
 * Renews the locks of one worker's jobs. BullMQ itself renews a lock only while the job's processor runs, so this class
 * renews:
 *
 * - a job whose *finish* has not committed yet, which is the call that completes, fails, delays or otherwise moves it;
 * - the jobs that BullMQ has fetched but not started, while BullMQ waits for further fetches;
 * - all jobs while BullMQ is waiting long for one call, and once after any call that took half of a lock's duration.
 *
 * It renews nothing else, because a job that the program has abandoned must stall.
 */
export class Renewals {
  readonly #renewer: Renewer;
  readonly #settings: RenewalSettings;
  readonly #closed: AbortSignal;
  readonly #locks = new Map<string, HeldLock>();
  #fetchCount = 0;
  /** BullMQ starts jobs in the order in which it has fetched them. It has started all jobs up to this `number`. */
  #started = 0;
  /** The pending calls of `renewDuring`, oldest first. */
  readonly #awaitedCalls = new Set<{ readonly sinceMs: number }>();
  #followsLateCall = false;
  #isWatching = false;
  #isRenewing = false;
  /**
   * How long two recent renewals took, of which the second began after the first had ended. Slow renewals make the
   * worker take longer locks. The shorter time decides, so that a single outage does not.
   */
  #latenciesMs = [0, 0];
  #measuredMs = -Infinity;

  /** Aborting `closed` stops the automatic renewals. `extend` still works afterwards. */
  constructor(renewer: Renewer, settings: RenewalSettings, closed: AbortSignal) {
    this.#renewer = renewer;
    this.#settings = settings;
    this.#closed = closed;
  }

  get holdsLocks(): boolean {
    return this.#locks.size > 0;
  }

  get lockDuration(): number {
    return this.#settings.lockDuration ?? workerDefaults.lockDuration;
  }

  /** The duration of new and renewed locks. It is `lockDuration`, or longer while renewals are slow. */
  get lockMs(): number {
    const latencyMs = Math.min(...this.#latenciesMs);
    if (latencyMs < slowRenewalMs || this.#settings.skipLockRenewal) return this.lockDuration;
    return Math.max(this.lockDuration, Math.min(Math.ceil(renewalsPerLock * latencyMs), stretchedMaxMs));
  }

  /**
   * Starts to track the lock of a job that was just fetched. If the fetch has waited through an outage, the lock may be
   * about to expire. With `mayWait`, this renews such a lock first, and resolves to false if the worker has already
   * lost it.
   */
  async add(
    id: string,
    { token, lockDuration: durationMs, sinceMs }: LockRequest,
    mayWait: boolean,
  ): Promise<boolean> {
    this.#locks.delete(id);
    this.#locks.set(id, {
      id,
      token,
      number: ++this.#fetchCount,
      sinceMs,
      durationMs,
      finishConflicts: null,
    });
    if (this.#locks.size > spareLocksMax + (this.#settings.concurrency ?? 1))
      this.#locks.delete(this.#locks.keys().next().value as string);
    // A quick fetch shows that the store answers quickly again, so locks can return to their usual duration. Renewals
    // cannot show that if all jobs are too short to need one.
    if (performance.now() - sinceMs < slowRenewalMs) this.#latenciesMs[1] = 0;
    if (!this.#isWatching && !this.#settings.skipLockRenewal) void this.#watch();
    if (!mayWait || !isLate(sinceMs, durationMs)) return true;
    return (await this.#renew([{ id, token, keepsLater: false }]))[0] === true;
  }

  /** Call this when a fetch has found no job. BullMQ then starts all jobs that it has fetched so far. */
  noteAllStarted(): void {
    this.#started = this.#fetchCount;
  }

  /**
   * Call this after each call of the worker. If the call took long, as in an outage, the locks are renewed at once.
   * BullMQ's own next renewal could come after another worker's check for stalled jobs.
   */
  noteCall(startMs: number): void {
    if (!this.#isWatching || !isLate(startMs, this.lockMs)) return;
    this.#followsLateCall = true;
    void this.#renewDue();
  }

  /** Awaits a call during which BullMQ starts no job, or renews no lock. This class renews the locks meanwhile. */
  async renewDuring<Result>(call: Promise<Result>): Promise<Result> {
    const awaited = { sinceMs: performance.now() };
    this.#awaitedCalls.add(awaited);
    try {
      return await call;
    } finally {
      this.#awaitedCalls.delete(awaited);
    }
  }

  /** Renews locks at the request of BullMQ or the program. Resolves to the ids of the jobs whose locks are lost. */
  async extend(ids: readonly string[], tokens: readonly string[], durationMs: number): Promise<string[]> {
    const locks = ids.map((id, index) => this.#noteStarted(id, tokens[index]));
    const isUsual = durationMs === this.lockDuration;
    const isStretched = (lock: HeldLock | undefined): boolean =>
      lock !== undefined &&
      this.lockMs > durationMs &&
      !this.#isLate(lock) &&
      lock.sinceMs + lock.durationMs >= performance.now() + durationMs;
    if (isUsual && locks.every(isStretched)) return [];
    const requests = ids.map((id, index) => ({
      id,
      token: tokens[index] ?? '',
      keepsLater: false,
      ...(!isUsual && { durationMs }),
    }));
    const held = await this.renewDuring(this.#renew(requests));
    // If the worker has finished a job during the renewal, the lock is gone, but must not be reported as lost.
    return ids.filter((_, index) => !held[index] && !locks[index]?.finishConflicts);
  }

  /**
   * Keeps renewing a job's lock until `result`, the call that finishes the job, has settled. A result of false means
   * that the job stays active.
   */
  async renewUntilFinished<Result>(
    { id, token }: Pick<HeldLock, 'id' | 'token'>,
    result: Promise<Result>,
    conflicts: () => Readonly<Conflicts>,
  ): Promise<Result> {
    const lock = this.#noteStarted(id, token === noToken ? this.#locks.get(id)?.token : token);
    if (lock === undefined) return result;
    lock.finishConflicts = conflicts;
    let isReleased = false;
    try {
      isReleased = (await result) !== false;
      return await result;
    } finally {
      if (isReleased) this.#forget(lock);
      else lock.finishConflicts = null;
    }
  }

  /**
   * Whether a call that finishes the job is pending, and has not conflicted for so long that the job is left to stall.
   */
  isFinishing(id: string): boolean {
    return (
      (this.#locks.get(id)?.finishConflicts?.().lostMs ?? Infinity) <
      conflictingLockDurationsMax * this.lockDuration
    );
  }

  #find(id: string, token: string | undefined): HeldLock | undefined {
    const lock = this.#locks.get(id);
    return lock?.token === token ? lock : undefined;
  }

  #noteStarted(id: string, token: string | undefined): HeldLock | undefined {
    const lock = this.#find(id, token);
    this.#started = Math.max(this.#started, lock?.number ?? 0);
    return lock;
  }

  #forget(lock: HeldLock | undefined): void {
    if (lock !== undefined && this.#locks.get(lock.id) === lock) this.#locks.delete(lock.id);
  }

  async #watch(): Promise<void> {
    this.#isWatching = true;
    while (this.#locks.size > 0 && !this.#closed.aborted) {
      await sleep(Math.min(Math.max(this.lockDuration / 8, 100), 5_000), undefined, { ref: false });
      // BullMQ fetches jobs back to back, with no timer in between. So if no fetch is pending now, it has started all
      // jobs.
      if (this.#awaitedCalls.size === 0) this.noteAllStarted();
      await this.#renewDue();
    }
    this.#isWatching = false;
  }

  /**
   * Renews the locks that are due. Only one round runs at a time, so that renewals do not pile up if the store is slow.
   */
  async #renewDue(): Promise<void> {
    if (this.#isRenewing) return;
    this.#isRenewing = true;
    do {
      const due = this.#closed.aborted ? [] : this.#due();
      this.#followsLateCall = false;
      // Ignore failures here. The worker's next call meets the lost lock or the lasting error again, and reports it.
      await Promise.allSettled([this.#renew(due)]);
    } while (this.#followsLateCall);
    this.#isRenewing = false;
  }

  #due(): RenewalRequest[] {
    const { lockDuration } = this;
    const [oldestCall] = this.#awaitedCalls;
    const waitedMs = oldestCall === undefined ? 0 : performance.now() - oldestCall.sinceMs;
    const wantsAll = this.#followsLateCall || waitedMs > lockDuration / 8;
    const wanted = [...this.#locks.values()].filter(({ id, number, finishConflicts }) =>
      finishConflicts === null
        ? wantsAll || (oldestCall !== undefined && number > this.#started)
        : this.isFinishing(id),
    );
    // A renewal makes the worker's pending commit for that job conflict. So renew all locks as soon as one is due: that
    // spoils one commit, and not one for each job.
    const due = wanted.some((lock) => this.#isLate(lock)) ? wanted : [];
    return due.map(({ id, token }) => ({ id, token, keepsLater: true }));
  }

  #isLate({ sinceMs, durationMs }: HeldLock): boolean {
    return isLate(sinceMs, Math.min(durationMs, this.lockMs));
  }

  async #renew(requests: readonly RenewalRequest[], attempt = 1): Promise<boolean[]> {
    if (requests.length === 0) return [];
    const sinceMs = performance.now();
    const renewals = requests.map((request) => ({ durationMs: this.lockMs, ...request }));
    const locks = renewals.map(({ id, token, durationMs }) => {
      const lock = this.#find(id, token);
      return lock && Object.assign(lock, { sinceMs, durationMs });
    });
    const held = await this.#renewer.renew(renewals);
    if (sinceMs >= this.#measuredMs) {
      this.#measuredMs = performance.now();
      this.#latenciesMs = [...this.#latenciesMs.slice(1), this.#measuredMs - sinceMs];
    }
    for (const [index, lock] of locks.entries()) if (!held[index]) this.#forget(lock);
    const late = requests.filter(
      (_, index) => held[index] && isLate(sinceMs, (renewals[index] as Renewal).durationMs),
    );
    // Ignore the result of the repeated renewal. If it finds no lock, the worker has usually finished the job
    // meanwhile.
    if (attempt < lateRenewalsMax) await this.#renew(late, attempt + 1);
    return held;
  }
}

/**
 * Whether half of a lock's duration has passed since `sinceMs`, and at least a second. BullMQ itself renews shorter
 * locks soon enough.
 */
function isLate(sinceMs: number, durationMs: number): boolean {
  return performance.now() - sinceMs > Math.max(durationMs / 2, 1_000);
}
