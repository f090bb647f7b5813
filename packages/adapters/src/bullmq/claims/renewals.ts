import { setTimeout as sleep } from 'node:timers/promises';
import { noToken } from '../store/given.ts';
import type { Conflicts } from '../runner/starvation.ts';
import type { Renewal } from './renew-claims.ts';

/** A program that fetches jobs by hand may never end some of them, so a worker remembers only this many claims beyond its concurrency. */
const spareClaimsMax = 10_000;
/** A renewal that has waited through an outage is repeated, but a store that is always slow must not hold a worker for ever. */
const lateRenewalsMax = 3;
/**
 * A job's end is the call that completes, fails or moves it. An end that has conflicted for this many times `lockDuration` may
 * never commit, so its job is left to stall.
 */
const conflictingLocksMax = 10;
/**
 * A renewal makes the worker's own commit for that job conflict, and a commit takes as long as three renewals. So if renewals are
 * slow, as in a process that computes, a claim lasts this many times as long as a renewal takes. Several commits then fit between two renewals.
 */
const renewalsPerClaim = 24;
const slowRenewalMs = 100;
const defaultLockDurationMs = 30_000;
/** A dead worker's jobs wait for its claims to end, so only a `lockDuration` below BullMQ's default is ever stretched. */
const stretchedMaxMs = defaultLockDurationMs;

/** Renews claims, and resolves to whether each is still held. */
export type Renewer = { renew(renewals: readonly Renewal[]): Promise<boolean[]> };

/** Without `durationMs`, a renewal is for `claimMs`. */
type Wish = Omit<Renewal, 'durationMs'> & { readonly durationMs?: number };

export type RenewalSettings = {
  readonly lockDuration?: number | undefined;
  readonly concurrency?: number | undefined;
  readonly skipLockRenewal?: boolean | undefined;
};

/** `sinceMs` is when the claim was requested, by `performance.now()`. */
export type ClaimRequest = {
  readonly token: string;
  readonly lockDuration: number;
  readonly sinceMs: number;
};

type Claim = {
  readonly id: string;
  readonly token: string;
  /** Counts the worker's claims. */
  readonly number: number;
  /** When the claim or its last renewal was requested, by `performance.now()`, and for how long. */
  sinceMs: number;
  durationMs: number;
  /** The conflicts of the operation that ends the claim. Null before that operation, and after it has failed. */
  end: Readonly<Conflicts> | null;
};

/**
 * Keeps the claims of one worker. BullMQ renews a claim only while its processor runs, so this class renews:
 *
 * - a job whose end has not committed yet;
 * - the jobs that BullMQ has not started, while it waits for further claims;
 * - all jobs while one call holds BullMQ up for long, and once after any late call.
 *
 * It renews nothing else, because a job that the program has abandoned must stall.
 */
export class Renewals {
  readonly #renewer: Renewer;
  readonly #settings: RenewalSettings;
  readonly #closed: AbortSignal;
  readonly #claims = new Map<string, Claim>();
  #claimCount = 0;
  /** BullMQ starts jobs in the order of their claims, and has started those up to this number. */
  #started = 0;
  /** The calls that hold BullMQ up, oldest first. */
  readonly #holdUps = new Set<{ readonly sinceMs: number }>();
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

  /** For how long the worker claims and renews jobs now. */
  get claimMs(): number {
    const latencyMs = Math.min(...this.#latenciesMs);
    if (latencyMs < slowRenewalMs || this.#settings.skipLockRenewal) return this.lockDuration;
    return Math.max(this.lockDuration, Math.min(Math.ceil(renewalsPerClaim * latencyMs), stretchedMaxMs));
  }

  /**
   * Takes on a new claim. If its answer has waited through an outage, its deadline is old, so with
   * `mayWait` this renews it first. Resolves to false if the job has been lost meanwhile.
   */
  async add(
    id: string,
    { token, lockDuration: durationMs, sinceMs }: ClaimRequest,
    mayWait: boolean,
  ): Promise<boolean> {
    this.#claims.delete(id);
    this.#claims.set(id, { id, token, number: ++this.#claimCount, sinceMs, durationMs, end: null });
    if (this.#claims.size > spareClaimsMax + (this.#settings.concurrency ?? 1))
      this.#claims.delete(this.#claims.keys().next().value as string);
    // Short jobs are never renewed, so only a quick claim can show that the process is quick again.
    if (performance.now() - sinceMs < slowRenewalMs) this.#latenciesMs[1] = 0;
    if (!this.#isWatching && !this.#settings.skipLockRenewal) void this.#watch();
    if (!mayWait || !isLate(sinceMs, durationMs)) return true;
    return (await this.#renew([{ id, token, keepsLater: false }]))[0] === true;
  }

  /** When a claim finds no job, BullMQ starts all jobs that it has. */
  noteAllStarted(): void {
    this.#started = this.#claimCount;
  }

  /** BullMQ's next renewal after an outage could come later than the check for stalled jobs, so a late call is followed by renewals. */
  noteCall(startMs: number): void {
    if (!this.#isWatching || !isLate(startMs, this.claimMs)) return;
    this.#followsLateCall = true;
    void this.#renewDue();
  }

  /** For a call during which BullMQ starts no job, or renews none. */
  async holdUp<Result>(call: Promise<Result>): Promise<Result> {
    const holdUp = { sinceMs: performance.now() };
    this.#holdUps.add(holdUp);
    try {
      return await call;
    } finally {
      this.#holdUps.delete(holdUp);
    }
  }

  /** The renewals that BullMQ or the program asks for. Resolves to the ids of the jobs that have been lost. */
  async extend(ids: readonly string[], tokens: readonly string[], durationMs: number): Promise<string[]> {
    const claims = ids.map((id, index) => this.#noteStarted(id, tokens[index]));
    const isUsual = durationMs === this.lockDuration;
    const isStretched = (claim: Claim | undefined): boolean =>
      claim !== undefined &&
      this.claimMs > durationMs &&
      !this.#isLate(claim) &&
      claim.sinceMs + claim.durationMs >= performance.now() + durationMs;
    if (isUsual && claims.every(isStretched)) return [];
    const wishes = ids.map((id, index) => ({
      id,
      token: tokens[index] ?? '',
      keepsLater: false,
      ...(!isUsual && { durationMs }),
    }));
    const held = await this.holdUp(this.#renew(wishes));
    // A job's own end can overtake its renewal, and that is no loss.
    return ids.filter((_, index) => !held[index] && !claims[index]?.end);
  }

  /** Keeps a claim until the operation that ends it has committed. That operation resolves to false if the job stays active. */
  async end<Result>(
    { id, token }: Pick<Claim, 'id' | 'token'>,
    result: Promise<Result>,
    conflicts: Readonly<Conflicts>,
  ): Promise<Result> {
    const claim = this.#noteStarted(id, token === noToken ? this.#claims.get(id)?.token : token);
    if (claim === undefined) return result;
    claim.end = conflicts;
    let hasEnded = false;
    try {
      hasEnded = (await result) !== false;
      return await result;
    } finally {
      if (hasEnded) this.#forget(claim);
      else claim.end = null;
    }
  }

  /** Whether the job's end is under way, and its claim is still renewed. */
  isEnding(id: string): boolean {
    return (this.#claims.get(id)?.end?.lostMs ?? Infinity) < conflictingLocksMax * this.lockDuration;
  }

  #find(id: string, token: string | undefined): Claim | undefined {
    const claim = this.#claims.get(id);
    return claim?.token === token ? claim : undefined;
  }

  #noteStarted(id: string, token: string | undefined): Claim | undefined {
    const claim = this.#find(id, token);
    this.#started = Math.max(this.#started, claim?.number ?? 0);
    return claim;
  }

  #forget(claim: Claim | undefined): void {
    if (claim !== undefined && this.#claims.get(claim.id) === claim) this.#claims.delete(claim.id);
  }

  async #watch(): Promise<void> {
    this.#isWatching = true;
    while (this.#claims.size > 0 && !this.#closed.aborted) {
      await sleep(Math.min(Math.max(this.lockDuration / 8, 100), 5_000), undefined, { ref: false });
      // BullMQ makes its claims back to back, so no timer fires between them.
      if (this.#holdUps.size === 0) this.noteAllStarted();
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

  #due(): Wish[] {
    const { lockDuration } = this;
    const [holdUp] = this.#holdUps;
    const heldUpMs = holdUp === undefined ? 0 : performance.now() - holdUp.sinceMs;
    const wantsAll = this.#followsLateCall || heldUpMs > lockDuration / 8;
    const wanted = [...this.#claims.values()].filter(({ id, number, end }) =>
      end === null ? wantsAll || (holdUp !== undefined && number > this.#started) : this.isEnding(id),
    );
    // A renewal makes the worker's own commit for that job conflict. If all are renewed together, only one commit does.
    const due = wanted.some((claim) => this.#isLate(claim)) ? wanted : [];
    return due.map(({ id, token }) => ({ id, token, keepsLater: true }));
  }

  #isLate({ sinceMs, durationMs }: Claim): boolean {
    return isLate(sinceMs, Math.min(durationMs, this.claimMs));
  }

  async #renew(wishes: readonly Wish[], attempt = 1): Promise<boolean[]> {
    if (wishes.length === 0) return [];
    const sinceMs = performance.now();
    const renewals = wishes.map((wish) => ({ durationMs: this.claimMs, ...wish }));
    const claims = renewals.map(({ id, token, durationMs }) => {
      const claim = this.#find(id, token);
      return claim && Object.assign(claim, { sinceMs, durationMs });
    });
    const held = await this.#renewer.renew(renewals);
    if (sinceMs >= this.#measuredMs) {
      this.#measuredMs = performance.now();
      this.#latenciesMs = [...this.#latenciesMs.slice(1), this.#measuredMs - sinceMs];
    }
    for (const [index, claim] of claims.entries()) if (!held[index]) this.#forget(claim);
    const late = wishes.filter(
      (_, index) => held[index] && isLate(sinceMs, (renewals[index] as Renewal).durationMs),
    );
    // If only the repeated renewal fails, the job's own end has usually come in between.
    if (attempt < lateRenewalsMax) await this.#renew(late, attempt + 1);
    return held;
  }
}

/** Whether half of a claim's time has passed since `sinceMs`. With a short claim, BullMQ renews soon enough. */
function isLate(sinceMs: number, durationMs: number): boolean {
  return performance.now() - sinceMs > Math.max(durationMs / 2, 1_000);
}
