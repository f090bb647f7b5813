import { setMaxListeners } from 'node:events';
import type {
  JobProgress,
  MinimalJob,
  MoveToDelayedOpts,
  MoveToWaitingChildrenOpts,
  RetryJobOpts,
} from 'bullmq';
import { renewLocks } from './locks/renew-locks.ts';
import { type LockRequest, Renewals } from './locks/renewals.ts';
import { StalledCheck } from './locks/stalled-check.ts';
import { waitForJob, type WakeUp } from './waits/wait-for-job.ts';
import { waitBriefly, shutdownWaitMs, type TrackedCall } from './base-backend.ts';
import { updateProgress } from './operations/changes.ts';
import { type Fetcher, fetchJob, type Fetched, promotionsMax } from './operations/fetch.ts';
import {
  awaitChildren,
  delayJob,
  type Finish,
  finishJob,
  type NextFetch,
  type Held,
  type NextFetcher,
  retryJob,
  returnJob,
} from './operations/finish.ts';
import { ReadingBackend } from './reading-backend.ts';
import type { Call } from './runner/lane.ts';
import { connectionClosed, fullPauseMs, lacksSpace, pause, reportedRefusal } from './runner/outages.ts';
import { noToken, optionOf, textOf } from './store/given.ts';
import type { Status } from './store/layout.ts';
import { checkSize, cutFailure, cutStacktrace } from './store/limits.ts';
import { type Keep, metricsMinutesOf, retentionOf, workerDefaults } from './store/options.ts';
import { inReserve, type QueueOperation } from './store/queue-transaction.ts';

/**
 * Before a fetch chooses a job by its priority, it promotes the delayed jobs that are due. It spends at most this many
 * commits on that, which promote about as many jobs as Redis does. It then takes the best job so far.
 */
const promotionStepsMax = 1_024 / promotionsMax;
/**
 * Returned by `moveToCompleted`, `moveToFailed` or `moveToDelayed` if it did not try to fetch the next job.
 *
 * A real empty array would make BullMQ's worker emit `drained`. `Array.isArray` is false for this object, so the worker
 * just fetches again. A program that destructures the result still finds it empty.
 */
const notFetched = Object.freeze(Object.create([])) as [];

type Request = Fetcher & LockRequest;
type Moved = { result: Fetched | []; finishedOn: number };
type FailureFields = { readonly failedReason?: unknown; readonly stacktrace?: string };

/**
 * The methods of BullMQ's backend that fetch, lock and finish jobs. BullMQ's interface `IQueueBackend` documents them.
 */
export abstract class WorkingBackend extends ReadingBackend {
  protected readonly renewals: Renewals = new Renewals(
    { renew: async (renewals) => this.outsideLane(async (reader) => renewLocks(reader, renewals)) },
    this.settings,
    this.ended,
  );
  #blocking = newBlocking();
  #started: Promise<void> | null = null;
  #stalledCheck: StalledCheck | null = null;
  /** How often a fetch has found no room while this worker had no job, since the last fetch that succeeded. */
  #fetchRefusals = 0;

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
    const wakeUp = await this.readThroughOutages(signal, async (reader) =>
      waitForJob(reader, seconds * 1_000),
    );
    // If the worker has begun to close, reject. After a normal return, BullMQ would fetch one more job.
    signal.throwIfAborted();
    return wakeUp;
  }

  async moveToActive(token: string, name?: string): Promise<Fetched> {
    const { signal } = this.#blocking;
    // As with Redis, a worker appears in `getWorkers` before it fetches its first job.
    await (this.#started ??= waitBriefly(this.waitUntilReady()));
    const fetching = async (): Promise<Fetched> => {
      if (this.queues.fetchPause.isRequested) await this.queues.fetchPause.wait();
      for (let step = 1; ; step += 1) {
        const next = await this.#fetchStep(this.#fetcher(token, name), step >= promotionStepsMax, signal);
        if (next !== null || signal.aborted) return next ?? [null, 0, 0, 0];
      }
    };
    const next = await this.renewals.renewDuring(fetching());
    if (next[0] === null) this.renewals.noteAllStarted();
    return next;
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
    return this.#finish(job, finish, keep, token, fetchesNext);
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
    return this.#finish(job, finish, keep, token, fetchesNext);
  }

  async moveToDelayed(
    id: string,
    from: number,
    delay: number,
    token = noToken,
    options: MoveToDelayedOpts = {},
  ): Promise<Fetched | []> {
    const changes = failureOf(options.fieldsToUpdate);
    const request = options.fetchNext ? this.#fetcher(token) : null;
    const nextFetch = await this.#commitFinish(id, token, (held, refusals) =>
      delayJob(
        held,
        { from, delay },
        {
          changes,
          countsAttempt: !options.skipAttempt,
          next: this.#nextFetcher(request, refusals),
        },
      ),
    );
    return this.#nextJobAfter(nextFetch, request);
  }

  async retryJob(id: string, isFirst: boolean, token = noToken, options: RetryJobOpts = {}): Promise<void> {
    await this.#commitFinish(id, token, (held) => retryJob(held, isFirst, failureOf(options.fieldsToUpdate)));
  }

  async moveToWaitingChildren(
    id: string,
    token: string,
    { child }: MoveToWaitingChildrenOpts = {},
  ): Promise<boolean> {
    return this.#commitFinish(id, token, (held) =>
      awaitChildren(held, child && `${child.queue}:${child.id}`),
    );
  }

  async moveJobFromActiveToWait(id: string, token = noToken): Promise<number> {
    return this.#commitFinish(id, token, returnJob);
  }

  async extendLock(id: string, token: string, durationMs: number): Promise<number> {
    return Number((await this.extendLocks([id], [token], durationMs)).length === 0);
  }

  async extendLocks(ids: string[], tokens: string[], duration: number): Promise<string[]> {
    const durationMs = optionOf(duration) ?? this.renewals.lockDuration;
    return this.track({ result: this.renewals.extend(ids.map(textOf), tokens, durationMs) });
  }

  async updateProgress(id: string, progress: JobProgress): Promise<void> {
    await this.submit(updateProgress({ queue: this.queue, id }, JSON.stringify(progress) ?? '0'));
  }

  async moveStalledJobsToWait(): Promise<string[]> {
    const { queues, queue } = this;
    const {
      stalledInterval = workerDefaults.stalledInterval,
      maxStalledCount = workerDefaults.maxStalledCount,
    } = this.settings;
    this.#stalledCheck ??= new StalledCheck(
      {
        read: async (query) => queues.readInBackground(queue, query),
        submit: async (operation) => queues.submit(queue, 'producer', inReserve(operation)).result,
        isFinishing: (id) => this.renewals.isFinishing(id),
        fetchPause: queues.fetchPause,
      },
      { stalledInterval, maxStalledCount },
    );
    return this.#stalledCheck.run(this.ended);
  }

  protected override async track<Result>(call: TrackedCall<Result>): Promise<Result> {
    const startMs = performance.now();
    const result = await super.track(call);
    this.renewals.noteCall(startMs);
    return result;
  }

  /** Tries to fetch a job in one commit, and tracks the job's lock. Resolves to null if the fetch must be repeated. */
  async #fetchStep(fetcher: Request, mustDecide: boolean, signal: AbortSignal): Promise<Fetched | null> {
    const next = await this.#fetch(fetcher, mustDecide, signal);
    // A closing worker does not wait for the renewal of the new lock, because another outage could hang that renewal.
    return next && this.#trackLock(next, fetcher, !signal.aborted);
  }

  /**
   * Commits one fetch. If the signal is aborted, resolves to null within `shutdownWaitMs`. If the fetch still succeeds
   * after that, its job is moved back to the waiting jobs.
   */
  async #fetch(fetcher: Fetcher, mustDecide: boolean, signal: AbortSignal): Promise<Fetched | null> {
    const call = this.queues.submit(this.queue, this.role, fetchJob(this.queue, fetcher, mustDecide));
    const { promise, resolve, reject } = Promise.withResolvers<Fetched | null>();
    let waiting: AbortController | undefined;
    const giveUp = async (): Promise<void> => {
      await pause(shutdownWaitMs, (waiting = new AbortController()).signal);
      if (waiting.signal.aborted) return;
      call.withdraw(connectionClosed());
      resolve(null);
      const [job] = (await call.result) ?? [];
      if (!job) return;
      const returning = inReserve(returnJob(this.#held(job.id, fetcher.token)));
      await this.queues.submit(this.queue, 'producer', returning).result;
    };
    // If the job cannot be put back, the check for stalled jobs finds it.
    const onAbort = (): void => void Promise.allSettled([giveUp()]);
    if (signal.aborted) onAbort();
    else signal.addEventListener('abort', onAbort);
    this.track(call).then(resolve, reject);
    try {
      const fetched = await promise;
      this.#fetchRefusals = 0;
      return fetched;
    } catch (error) {
      if (!lacksSpace(error)) throw error;
      if (!this.renewals.holdsLocks && ++this.#fetchRefusals === reportedRefusal)
        this.reportNoRoom('starting a job', error);
      // Report a rate limit instead of waiting here. BullMQ starts the jobs that it has fetched only when a fetch ends
      // without one, and those jobs may free space.
      return [null, 0, fullPauseMs, 0];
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
    const ofWorker = this.settings[outcome.state === 'failed' ? 'removeOnFail' : 'removeOnComplete'];
    const retention = retentionOf(keep, ofWorker);
    const request = fetchesNext ? this.#fetcher(token) : null;
    const { next, finishedOn, hasExcess } = await this.#commitFinish(job.id ?? '', token, (held, refusals) =>
      finishJob({
        ...held,
        ...outcome,
        retention,
        attemptsMax: job.opts.attempts ?? 0,
        metricsMinutes: metricsMinutesOf(this.settings.metrics),
        next: this.#nextFetcher(request, refusals),
      }),
    );
    if (hasExcess) this.queues.finishRetention(this.queue, outcome.state, retention, this.ended);
    return { result: await this.#nextJobAfter(next, request), finishedOn };
  }

  /**
   * Commits an operation that moves a job out of `active`. The job's lock is renewed until the operation has committed.
   * Without room, the operation is repeated behind the worker's other writes, which may make some. The job's earlier writes
   * stay ahead of it.
   */
  async #commitFinish<Result>(
    id: string,
    token: string,
    operationOf: (held: Held, refusals: number) => QueueOperation<Result>,
  ): Promise<Result> {
    const held = this.#held(id, token);
    let call: Call<Result>;
    const commit = async (): Promise<Result> => {
      for (let refusals = 0; ; ) {
        call = this.queues.submit(this.queue, this.role, operationOf(held, refusals));
        try {
          return await this.track(call);
        } catch (error) {
          if (this.role === 'producer' || !lacksSpace(error)) throw error;
          if (++refusals === reportedRefusal) this.reportNoRoom(`finishing the job ${held.id}`, error);
        }
        await pause(fullPauseMs, this.ended);
        this.ended.throwIfAborted();
      }
    };
    return this.renewals.renewUntilFinished(held, commit(), () => call.conflicts);
  }

  /**
   * After a worker has finished a job, returns the next job in the form that BullMQ expects. Fetches it separately if
   * necessary.
   */
  async #nextJobAfter(nextFetch: NextFetch, request: Request | null): Promise<Fetched | []> {
    const { signal } = this.#blocking;
    if (request === null) return [];
    if (nextFetch === 'not-asked') return signal.aborted ? [] : notFetched;
    if (nextFetch !== 'undecided' && nextFetch.length === 0) return nextFetch;
    // The finish has committed, so this call must not reject. If an error lasts, the worker's next fetch reports it.
    const [next] = await Promise.allSettled([
      nextFetch === 'undecided'
        ? this.#fetchStep(this.#fetcher(request.token), false, signal)
        : this.#trackLock(nextFetch, request, true),
    ]);
    return (next.status === 'fulfilled' && next.value) || notFetched;
  }

  /** Passes the lock of a fetched job to `Renewals`. Resolves to null if the worker has already lost that lock. */
  async #trackLock(next: Fetched, request: Request, mayWait: boolean): Promise<Fetched | null> {
    if (next[0] === null || request.token === noToken) return next;
    return (await this.renewals.add(next[0].id, request, mayWait)) ? next : null;
  }

  #held(id: string, token: string): Held {
    return { queue: this.queue, id: textOf(id), token };
  }

  #fetcher(token: string, name = this.settings.name): Request {
    return {
      token,
      name,
      lockDuration: this.renewals.lockMs,
      limiter: this.settings.limiter,
      sinceMs: performance.now(),
    };
  }

  #nextFetcher(request: Request | null, refusals: number): NextFetcher {
    // A finish that was refused for lack of space may fit without the fetch.
    if (refusals > 0) return () => null;
    const { signal } = this.#blocking;
    const { fetchPause } = this.queues;
    return (tx) => (signal.aborted || tx.isStarving || fetchPause.isRequested ? null : request);
  }
}

/**
 * Stands for BullMQ's blocking connection to Redis. Aborting it cancels the worker's wait for a job, and its fetches.
 */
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
