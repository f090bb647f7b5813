import { setTimeout as sleep } from 'node:timers/promises';
import { noToken } from '../store/given.ts';
import type { Conflicts } from '../runner/starvation.ts';
import type { Renewal } from './renew-locks.ts';

/** A program that fetches jobs by hand may never end some of them, so a worker remembers only this many locks beyond its concurrency. */
const spareLocksMax = 10_000;
/** A renewal that has waited through an outage is repeated, but a store that is always slow must not hold a worker for ever. */
const lateRenewalsMax = 3;
/**
 * A job's end is the call that completes, fails or moves it. An end that has conflicted for this many times `lockDuration` may
 * never commit, so its job is left to stall.
 */
const conflictingLockDurationsMax = 10;
/**
 * A renewal makes the worker's own commit for that job conflict, and a commit takes as long as three renewals. So if renewals are
 * slow, as in a process that computes, a lock lasts this many times as long as a renewal takes. Several commits then fit between two renewals.
 */
const renewalsPerLock = 24;
const slowRenewalMs = 100;
const defaultLockDurationMs = 30_000;
/** A dead worker's jobs wait for its locks to end, so only a `lockDuration` below BullMQ's default is ever stretched. */
const stretchedMaxMs = defaultLockDurationMs;

/** Renews locks, and resolves to whether each is still held. */
export type Renewer = { renew(renewals: readonly Renewal[]): Promise<boolean[]> };

/** Without `durationMs`, a renewal is for `lockMs`. */
type RenewalRequest = Omit<Renewal, 'durationMs'> & { readonly durationMs?: number };

export type RenewalSettings = {
  readonly lockDuration?: number | undefined;
  readonly concurrency?: number | undefined;
  readonly skipLockRenewal?: boolean | undefined;
};

/** `sinceMs` is when the lock was requested, by `performance.now()`. */
export type LockRequest = {
  readonly token: string;
  readonly lockDuration: number;
  readonly sinceMs: number;
};

type HeldLock = {
  readonly id: string;
  readonly token: string;
  /** Counts the worker's locks. */
  readonly number: number;
  /** When the lock or its last renewal was requested, by `performance.now()`, and for how long. */
  sinceMs: number;
  durationMs: number;
  /** The conflicts of the operation that ends the lock. Null before that operation, and after it has failed. */
  finishConflicts: Readonly<Conflicts> | null;
};

/**
 * Keeps the locks of one worker. BullMQ renews a lock only while its processor runs, so this class renews:
 *
 * - a job whose end has not committed yet;
 * - the jobs that BullMQ has not started, while it waits for further locks;
 * - all jobs while one call holds BullMQ up for long, and once after any late call.
 *
 * It renews nothing else, because a job that the program has abandoned must stall.
 */
export class Renewals {
  readonly #renewer: Renewer;
  readonly #settings: RenewalSettings;
  readonly #closed: AbortSignal;
  readonly #locks = new Map<string, HeldLock>();
  #fetchCount = 0;
  /** BullMQ starts jobs in the order of their locks, and has started those up to this number. */
  #started = 0;
  /** The calls that hold BullMQ up, oldest first. */
  readonly #awaitedCalls = new Set<{ readonly sinceMs: number }>();
  #followsLateCall = false;
  #isWatching = false;
  #isRenewing = false;
  /** How long the last two renewals have taken that did not overlap. An outage delays only one of them, so the shorter time counts. */
  #latenciesMs = [0, 0];
  #measuredMs = -Infinity;

  /** `closed` ends the renewals that nobody has asked for. */
  constructor(renewer: Renewer, settings: RenewalSettings, closed: AbortSignal) {
    this.#renewer = renewer;
    this.#settings = settings;
    this.#closed = closed;
  }

  get lockDuration(): number {
    return this.#settings.lockDuration ?? defaultLockDurationMs;
  }

  /** For how long the worker locks and renews jobs now. */
  get lockMs(): number {
    const latencyMs = Math.min(...this.#latenciesMs);
    if (latencyMs < slowRenewalMs || this.#settings.skipLockRenewal) return this.lockDuration;
    return Math.max(this.lockDuration, Math.min(Math.ceil(renewalsPerLock * latencyMs), stretchedMaxMs));
  }

  /**
   * Takes on a new lock. If its answer has waited through an outage, its deadline is old, so with
   * `mayWait` this renews it first. Resolves to false if the job has been lost meanwhile.
   */
  async add(
    id: string,
    { token, lockDuration: durationMs, sinceMs }: LockRequest,
    mayWait: boolean,
  ): Promise<boolean> {
    this.#locks.delete(id);
    this.#locks.set(id, { id, token, number: ++this.#fetchCount, sinceMs, durationMs, finishConflicts: null });
    if (this.#locks.size > spareLocksMax + (this.#settings.concurrency ?? 1))
      this.#locks.delete(this.#locks.keys().next().value as string);
    // Short jobs are never renewed, so only a quick lock can show that the process is quick again.
    if (performance.now() - sinceMs < slowRenewalMs) this.#latenciesMs[1] = 0;
    if (!this.#isWatching && !this.#settings.skipLockRenewal) void this.#watch();
    if (!mayWait || !isLate(sinceMs, durationMs)) return true;
    return (await this.#renew([{ id, token, keepsLater: false }]))[0] === true;
  }

  /** When a lock finds no job, BullMQ starts all jobs that it has. */
  noteAllStarted(): void {
    this.#started = this.#fetchCount;
  }

  /** BullMQ's next renewal after an outage could come later than the check for stalled jobs, so a late call is followed by renewals. */
  noteCall(startMs: number): void {
    if (!this.#isWatching || !isLate(startMs, this.lockMs)) return;
    this.#followsLateCall = true;
    void this.#renewDue();
  }

  /** For a call during which BullMQ starts no job, or renews none. */
  async renewDuring<Result>(call: Promise<Result>): Promise<Result> {
    const awaited = { sinceMs: performance.now() };
    this.#awaitedCalls.add(awaited);
    try {
      return await call;
    } finally {
      this.#awaitedCalls.delete(awaited);
    }
  }

  /** The renewals that BullMQ or the program asks for. Resolves to the ids of the jobs that have been lost. */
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
    // A job's own end can overtake its renewal, and that is no loss.
    return ids.filter((_, index) => !held[index] && !locks[index]?.finishConflicts);
  }

  /** Keeps a lock until the operation that ends it has committed. That operation resolves to false if the job stays active. */
  async renewUntilFinished<Result>(
    { id, token }: Pick<HeldLock, 'id' | 'token'>,
    result: Promise<Result>,
    conflicts: Readonly<Conflicts>,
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

  /** Whether the job's end is under way, and its lock is still renewed. */
  isFinishing(id: string): boolean {
    return (this.#locks.get(id)?.finishConflicts?.lostMs ?? Infinity) < conflictingLockDurationsMax * this.lockDuration;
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
      // BullMQ makes its locks back to back, so no timer fires between them.
      if (this.#awaitedCalls.size === 0) this.noteAllStarted();
      await this.#renewDue();
    }
    this.#isWatching = false;
  }

  /** Runs one round at a time, so that renewals do not pile up in a slow store. */
  async #renewDue(): Promise<void> {
    if (this.#isRenewing) return;
    this.#isRenewing = true;
    do {
      const due = this.#closed.aborted ? [] : this.#due();
      this.#followsLateCall = false;
      // The worker's next call meets a lost job or a lasting error again, and reports it.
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
      finishConflicts === null ? wantsAll || (oldestCall !== undefined && number > this.#started) : this.isFinishing(id),
    );
    // A renewal makes the worker's own commit for that job conflict. If all are renewed together, only one commit does.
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
    // If only the repeated renewal fails, the job's own end has usually come in between.
    if (attempt < lateRenewalsMax) await this.#renew(late, attempt + 1);
    return held;
  }
}

/** Whether half of a lock's time has passed since `sinceMs`. With a short lock, BullMQ renews soon enough. */
function isLate(sinceMs: number, durationMs: number): boolean {
  return performance.now() - sinceMs > Math.max(durationMs / 2, 1_000);
}
