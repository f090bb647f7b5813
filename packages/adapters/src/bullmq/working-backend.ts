import { setMaxListeners } from 'node:events';
import type {
  JobProgress,
  KeepJobs,
  MinimalJob,
  MoveToDelayedOpts,
  MoveToWaitingChildrenOpts,
  RetryJobOpts,
} from 'bullmq';
import { HeldClaims, isLate } from './background/held-claims.ts';
import { StalledCheck } from './background/stalled-check.ts';
import { waitForJob, type WakeUp } from './background/wait-for-job.ts';
import { briefly, shutdownWaitMs } from './connection.ts';
import { updateProgress } from './operations/changes.ts';
import { type Claimant, claimJob, type Next } from './operations/claim.ts';
import {
  awaitChildren,
  delayJob,
  type Finish,
  finishJob,
  type Held,
  type LaterDeadline,
  type NextClaimant,
  renewClaim,
  retryJob,
  returnJob,
} from './operations/finish.ts';
import { ReadingBackend } from './reading-backend.ts';
import type { Call } from './runner/lane.ts';
import { connectionClosed, pause } from './runner/outages.ts';
import type { Status } from './store/layout.ts';
import { checkSize, cutFailure, cutStacktrace } from './store/limits.ts';

/** A claim promotes due jobs for so many commits, about as many as Redis does, before it takes the best one so far. */
const promotionStepsMax = 64;
/** A renewal that has waited through an outage is repeated, but a store that is always slow must not hold a worker for ever. */
const lateRenewalsMax = 3;

type Keep = boolean | number | KeepJobs | undefined;
type Moved = { result: Next | []; finishedOn: number };
type FailureFields = { readonly failedReason?: unknown; readonly stacktrace?: string };

/** The methods of BullMQ's backend that claim, hold and finish jobs. `IQueueBackend` has their contracts. */
export abstract class WorkingBackend extends ReadingBackend {
  readonly #claims = new HeldClaims();
  #isCatchingUp = false;
  #blocking = newBlocking();
  #started: Promise<void> | null = null;
  #stalledCheck: StalledCheck | null = null;

  override async close(force = false): Promise<void> {
    const closing = super.close(force);
    await this.disconnectBlocking();
    await closing;
  }

  async disconnectBlocking(): Promise<void> {
    this.#blocking.abort(connectionClosed());
  }

  async reconnectBlocking(): Promise<void> {
    if (this.#blocking.signal.aborted && this.closing === undefined) this.#blocking = newBlocking();
  }

  async waitForJob(seconds: number): Promise<WakeUp | null> {
    const { signal } = this.#blocking;
    const wakeUp = await this.readPatiently(signal, async (reader) => waitForJob(reader, seconds * 1_000));
    // Without an error, BullMQ would claim one more job.
    signal.throwIfAborted();
    return wakeUp;
  }

  async moveToActive(token: string, name?: string): Promise<Next> {
    const { signal } = this.#blocking;
    // As with Redis, a worker appears in `getWorkers` before it takes its first job.
    await (this.#started ??= briefly(this.waitUntilReady()));
    for (let step = 1; ; step += 1) {
      const startMs = performance.now();
      const claimed = await this.#claim(this.#claimant(token, name), step >= promotionStepsMax, signal);
      // During a shutdown, a renewal could wait through another outage.
      const next = await this.#confirm(claimed, token, startMs, !signal.aborted);
      if (next !== null || signal.aborted) return next ?? [null, 0, 0, 0];
    }
  }

  async moveToCompleted(
    job: MinimalJob,
    result: unknown,
    keep: Keep,
    token: string,
    fetchesNext: boolean,
  ): Promise<Moved> {
    const text = JSON.stringify(result) ?? 'null';
    checkSize('result', text);
    const finish = { state: 'completed', changes: { returnvalue: JSON.parse(text) } } as const;
    return this.#finish(job, finish, keep ?? this.settings.removeOnComplete, token, fetchesNext);
  }

  async moveToFailed(
    job: MinimalJob,
    reason: unknown,
    keep: Keep,
    token: string,
    fetchesNext: boolean,
    fields?: FailureFields,
  ): Promise<Moved> {
    const finish = {
      state: 'failed',
      changes: failureOf({ ...fields, failedReason: reason ?? 'null' }),
    } as const;
    return this.#finish(job, finish, keep ?? this.settings.removeOnFail, token, fetchesNext);
  }

  async moveToDelayed(
    id: string,
    from: number,
    delay: number,
    token = '0',
    options: MoveToDelayedOpts = {},
  ): Promise<Next | []> {
    const changes = failureOf(options.fieldsToUpdate);
    const next = this.#nextClaimant(token, options.fetchNext);
    const delaying = delayJob(
      this.#release(id, token),
      { from, delay },
      { changes, countsAttempt: !options.skipAttempt, next },
    );
    const startMs = performance.now();
    return (await this.#confirm(await this.submit(delaying), token, startMs)) ?? [];
  }

  async retryJob(id: string, isFirst: boolean, token = '0', options: RetryJobOpts = {}): Promise<void> {
    await this.submit(retryJob(this.#release(id, token), isFirst, failureOf(options.fieldsToUpdate)));
  }

  async moveToWaitingChildren(
    id: string,
    token: string,
    { child }: MoveToWaitingChildrenOpts = {},
  ): Promise<boolean> {
    const isMoved = await this.submit(
      awaitChildren(this.#held(id, token), child && `${child.queue}:${child.id}`),
    );
    if (isMoved) this.#claims.remove(id, token);
    return isMoved;
  }

  async moveJobFromActiveToWait(id: string, token = '0'): Promise<number> {
    return this.submit(returnJob(this.#release(id, token)));
  }

  async extendLock(id: string, token: string, durationMs: number): Promise<number> {
    for (let renewals = 1; ; renewals += 1) {
      const startMs = performance.now();
      // If only a repeated renewal fails, the job's own completion has usually come in between.
      if (!(await this.#renew(id, token, durationMs, 'replace'))) return renewals === 1 ? 0 : 1;
      if (renewals === lateRenewalsMax || !isLate(startMs, durationMs)) return 1;
    }
  }

  async extendLocks(ids: string[], tokens: string[], durationMs: number): Promise<string[]> {
    const renewed = await Promise.all(
      ids.map(async (id, index) => this.extendLock(id, tokens[index] ?? '', durationMs)),
    );
    return ids.filter((_, index) => renewed[index] === 0);
  }

  async updateProgress(id: string, progress: JobProgress): Promise<void> {
    await this.submit(updateProgress({ queue: this.queue, id }, JSON.stringify(progress) ?? '0'));
  }

  async moveStalledJobsToWait(): Promise<string[]> {
    const { queues, queue } = this;
    const { stalledInterval = 30_000, maxStalledCount = 1 } = this.settings;
    this.#stalledCheck ??= new StalledCheck(
      {
        read: async (query) => queues.readInBackground(queue, query),
        submit: async (operation) => queues.submit(queue, 'producer', operation).result,
      },
      { stalledInterval, maxStalledCount },
    );
    return this.#stalledCheck.run(this.ended);
  }

  /**
   * While a call of BullMQ waits through an outage, BullMQ neither renews its other jobs nor starts those that it has just
   * claimed. Its next renewal would come after the check for stalled jobs, so a late call is followed by renewals at once.
   */
  protected override async track<Result>(call: Call<Result>): Promise<Result> {
    const startMs = performance.now();
    const result = await super.track(call);
    const mayRenew = this.settings.skipLockRenewal !== true && !this.#isCatchingUp;
    if (mayRenew && isLate(startMs, this.#lockDuration)) void this.#catchUp();
    return result;
  }

  /** Renews the late claims, and does so again if another outage has delayed that. */
  async #catchUp(): Promise<void> {
    this.#isCatchingUp = true;
    const lockDuration = this.#lockDuration;
    for (let round = 1; round <= lateRenewalsMax && this.closing === undefined; round += 1) {
      const startMs = performance.now();
      const late = this.#claims.late(lockDuration);
      // BullMQ's next renewal meets a lost job or a lasting error again, and reports it.
      await Promise.allSettled(
        late.map(async ({ id, token }) => this.#renew(id, token, lockDuration, 'keep')),
      );
      if (!isLate(startMs, lockDuration)) break;
    }
    this.#isCatchingUp = false;
  }

  /** Resolves to false if the job has been lost. */
  async #renew(id: string, token: string, durationMs: number, later: LaterDeadline): Promise<boolean> {
    this.#claims.noteRenewal(id, token);
    const isHeld = await this.submit(renewClaim(this.#held(id, token), durationMs, later));
    if (!isHeld && token !== '0') this.#claims.remove(id, token);
    return isHeld;
  }

  /** Resolves to null soon after the signal is aborted. If the claim succeeds after that, its job is put back. */
  async #claim(claimant: Claimant, mustDecide: boolean, signal: AbortSignal): Promise<Next | null> {
    const call = this.queues.submit(this.queue, this.role, claimJob(this.queue, claimant, mustDecide));
    const { promise, resolve, reject } = Promise.withResolvers<Next | null>();
    let waiting: AbortController | undefined;
    const giveUp = async (): Promise<void> => {
      await pause(shutdownWaitMs, (waiting = new AbortController()).signal);
      if (waiting.signal.aborted) return;
      call.withdraw(connectionClosed());
      resolve(null);
      const [job] = (await call.result) ?? [];
      if (job)
        await this.queues.submit(this.queue, 'producer', returnJob(this.#held(job.id, claimant.token)))
          .result;
    };
    // If the job cannot be put back, the check for stalled jobs finds it.
    const onAbort = (): void => void Promise.allSettled([giveUp()]);
    if (signal.aborted) onAbort();
    else signal.addEventListener('abort', onAbort);
    this.track(call).then(resolve, reject);
    try {
      return await promise;
    } finally {
      signal.removeEventListener('abort', onAbort);
      waiting?.abort();
    }
  }

  async #finish(
    job: MinimalJob,
    outcome: Pick<Finish, 'state' | 'changes'>,
    keep: Keep,
    token: string,
    fetchesNext: boolean,
  ): Promise<Moved> {
    const retention =
      typeof keep === 'object' ? { ...keep } : { count: typeof keep === 'number' ? keep : keep ? 0 : -1 };
    const startMs = performance.now();
    const { next, finishedOn, hasExcess } = await this.submit(
      finishJob({
        ...this.#release(job.id ?? '', token),
        ...outcome,
        retention,
        attemptsMax: job.opts.attempts ?? 0,
        metricsMinutes: this.settings.metrics?.maxDataPoints ?? 0,
        next: this.#nextClaimant(token, fetchesNext),
      }),
    );
    if (hasExcess) this.queues.finishRetention(this.queue, outcome.state, retention, this.ended);
    return { result: (await this.#confirm(next, token, startMs)) ?? [], finishedOn };
  }

  /**
   * A claim whose answer has waited through an outage has an old deadline, and BullMQ would renew it only some seconds later.
   * So this renews it at once. Resolves to null if the job has been lost meanwhile.
   */
  async #confirm(next: Next | null, token: string, startMs: number, mayWait = true): Promise<Next | null> {
    if (!next?.[0] || token === '0') return next;
    this.#claims.add(next[0].id, token, startMs);
    if (!mayWait || !isLate(startMs, this.#lockDuration)) return next;
    return (await this.extendLock(next[0].id, token, this.#lockDuration)) === 1 ? next : null;
  }

  /** For an operation that ends the claim. */
  #release(id: string, token: string): Held {
    this.#claims.remove(id, token);
    return this.#held(id, token);
  }

  #held(id: string, token: string): Held {
    return { queue: this.queue, id, token };
  }

  get #lockDuration(): number {
    return this.settings.lockDuration ?? 30_000;
  }

  #claimant(token: string, name = this.settings.name): Claimant {
    return { token, name, lockDuration: this.#lockDuration, limiter: this.settings.limiter };
  }

  #nextClaimant(token: string, fetchesNext: boolean | undefined): NextClaimant {
    const { signal } = this.#blocking;
    return () => (fetchesNext && !signal.aborted ? this.#claimant(token) : null);
  }
}

/** Its signal ends a worker's wait for a job, and its claims. */
function newBlocking(): AbortController {
  const blocking = new AbortController();
  setMaxListeners(0, blocking.signal);
  return blocking;
}

function failureOf({ failedReason, stacktrace }: FailureFields = {}): Partial<Status> {
  return {
    // oxlint-disable-next-line typescript/no-base-to-string -- a program can throw anything, with any `message`
    ...(failedReason !== undefined && { failedReason: cutFailure(String(failedReason)) }),
    ...(stacktrace !== undefined && { stacktrace: cutStacktrace(JSON.parse(stacktrace) ?? []) }),
  };
}
