// The operations with which a worker finishes an active job: it completes, fails, delays or retries the job, or lets it
// wait again.
import { noToken } from '../store/given.ts';
import { digits, type FinishedState, type Limiter, type QueueKeys, type Status } from '../store/layout.ts';
import { getJson, type QueueOperation, type QueueTransaction } from '../store/queue-transaction.ts';
import { fetchNext, type Fetcher, type Fetched, prefetchNextJob, promoteDue } from './fetch.ts';
import { releaseAtFinish } from './deduplication.ts';
import { moveToDelayed, moveToReady, waitingChildrenSlot } from './enqueue.ts';
import { type Job, JobTable } from './job-table.ts';
import { countFinished } from './metrics.ts';
import { childKey, detach, hasChildren, parentOf, reportCompletion, reportFailure } from './parents.ts';
import { Refusal } from './refusals.ts';
import { prefetchRetention, removeExcess, type Retention } from './retention.ts';

/** A job, and the token of the lock that a worker holds on it. */
export type Held = { readonly queue: QueueKeys; readonly id: string; readonly token: string };

/**
 * Returns the worker's options if the commit that finishes a job should also fetch the next one, and otherwise null. It
 * is called for each attempt, because the worker may begin to close meanwhile, or the commit may keep conflicting.
 */
export type NextFetcher = (tx: QueueTransaction) => Fetcher | null;

/**
 * The result of fetching the next job in the commit that finishes a job. `not-asked` means that no fetch was tried.
 * `undecided` means that the fetch must be repeated in a commit of its own.
 */
export type NextFetch = Fetched | [] | 'not-asked' | 'undecided';

export type Finish = Held & {
  readonly state: FinishedState;
  /** The job's return value, or the reason and stack trace of its failure. */
  readonly changes: Partial<Status>;
  readonly attemptsMax: number;
  readonly retention: Retention;
  /** For how many minutes the metrics are kept. 0 turns metrics off. */
  readonly metricsMinutes: number;
  readonly next: NextFetcher;
};

export type Finished = {
  readonly next: NextFetch;
  readonly finishedOn: number;
  readonly hasExcess: boolean;
};

/**
 * Refuses the call unless the job is active and locked with this token. An expired lock counts until a check for
 * stalled jobs removes it.
 */
function checkHeld({ id, status }: Job, token: string, command: string): void {
  const subject = { command, job: id, state: 'active' };
  if (token !== noToken && status.claim === undefined) throw new Refusal('missingLock', subject);
  if (token !== noToken && status.claim?.token !== token) throw new Refusal('otherLock', subject);
  if (status.state !== 'active') throw new Refusal('wrongState', subject);
}

/** Makes an operation that loads a worker's job and passes it to `run`. The call is refused if the job is missing. */
function onHeld<Result>(
  { queue, id }: Held,
  command: string,
  run: (job: Job) => Promise<Result>,
): QueueOperation<Result> {
  return {
    expectedReads: 2,
    prefetch: async (tx) => Promise.allSettled([tx.get(queue.status(id)), tx.get(queue.counters)]),
    run: async (tx) => run(await new JobTable(tx, queue).require(id, command)),
  };
}

export function finishJob(finish: Finish): QueueOperation<Finished> {
  const { id, state, retention, metricsMinutes } = finish;
  return {
    // Finishing a job and fetching the next takes six writes, so a commit reaches its limit of writes before its limit
    // of reads. The weight reflects that, or a batch would take more operations than it can commit.
    weight: (retention.count ?? 0) > 0 || retention.age !== undefined ? 7 : 5,
    prefetch: async (tx, nextRank) => {
      const queue = new JobTable(tx, finish.queue);
      const fetcher = finish.next(tx);
      await Promise.allSettled([
        queue.load(id).then(async (job) => job && prefetchParent(job)),
        fetcher && prefetchNextJob(queue, fetcher, nextRank),
        prefetchRetention(queue, state, retention, nextRank),
        metricsMinutes !== 0 && tx.get(queue.keys.metrics(state)),
      ]);
    },
    run: async (tx) => {
      const queue = new JobTable(tx, finish.queue);
      const hasExcess = await moveToFinished(await queue.require(id, 'moveToFinished'), finish);
      if (metricsMinutes !== 0) await countFinished(queue, state, metricsMinutes);
      const fetcher = finish.next(tx);
      const next = fetcher && (await fetchNext(queue, fetcher, false));
      const isIdle = fetcher === null || (next?.[0] === null && next[2] + next[3] === 0);
      if (isIdle && (await isDrained(queue, fetcher !== null))) queue.emit('drained');
      return { next: fetcher ? (next ?? 'undecided') : 'not-asked', finishedOn: tx.now, hasExcess };
    },
  };
}

async function prefetchParent(child: Job): Promise<void> {
  const parent = await parentOf(child);
  if (parent !== null) await child.queue.tx.get(childKey(parent, 'unprocessed', child));
}

/**
 * Completes or fails a job, and applies `removeOnComplete` or `removeOnFail`. Resolves to true if more old jobs may
 * have to be removed than this commit has removed.
 */
async function moveToFinished(
  job: Job,
  { state, token, changes, retention, attemptsMax }: Finish,
): Promise<boolean> {
  const { queue, id } = job;
  const subject = { command: 'moveToFinished', job: id };
  if (state === 'completed') {
    if (await hasChildren(job, 'unprocessed')) throw new Refusal('pendingChildren', subject);
    if (await hasChildren(job, 'failed')) throw new Refusal('failedChildren', subject);
  }
  checkHeld(job, token, subject.command);
  await releaseAtFinish(job);
  const { returnvalue, failedReason = '' } = changes;
  await (state === 'completed' ? reportCompletion(job, returnvalue) : reportFailure(job, failedReason));
  const attemptsMade = (job.status.attemptsMade ?? 0) + 1;
  let hasExcess = false;
  if (retention.count === 0) {
    await queue.delete(job);
    await detach(job, null);
  } else {
    const finishedOn = queue.tx.now;
    const cleared = { claim: undefined, ...(state === 'failed' && { deferredFailure: undefined }) };
    queue.update(job, { ...changes, ...cleared, state, order: digits(finishedOn), finishedOn, attemptsMade });
    hasExcess = await removeExcess(queue, state, retention);
  }
  const detail = state === 'completed' ? { returnvalue: [returnvalue] as const } : { failedReason };
  queue.emit(state, { jobId: id, ...detail, prev: 'active' });
  if (state === 'failed' && attemptsMade >= attemptsMax)
    queue.emit('retries-exhausted', { jobId: id, attemptsMade });
  return hasExcess;
}

async function isDrained(queue: JobTable, hasFetched: boolean): Promise<boolean> {
  if (hasFetched && (await queue.meta()).fields['paused'] !== undefined) return false;
  const unfinished = ['waiting', 'active', 'prioritized'] as const;
  // If the batch keeps conflicting, count the jobs first, and read their keys only if there are none. The commit does
  // not check a count, but it does check the keys, which other workers change all the time.
  for (const state of queue.tx.isStarving ? unfinished : [])
    if ((await queue.tx.count(queue.keys.index(state))) > 0) return false;
  for (const state of unfinished) if ((await queue.first(state, 1)).length > 0) return false;
  return true;
}

/** Moves an active job to `delayed`. With `countsAttempt`, this is a retry with a backoff. */
export function delayJob(
  held: Held,
  time: { readonly from: number; readonly delay: number },
  { changes, countsAttempt, next }: { changes: Partial<Status>; countsAttempt: boolean; next: NextFetcher },
): QueueOperation<NextFetch> {
  const delaying = onHeld(held, 'moveToDelayed', async (job): Promise<NextFetch> => {
    checkHeld(job, held.token, 'moveToDelayed');
    const attemptsMade = (job.status.attemptsMade ?? 0) + Number(countsAttempt);
    await moveToDelayed(job, time, { ...changes, attemptsMade, claim: undefined });
    const fetcher = next(job.queue.tx);
    if (fetcher === null) return 'not-asked';
    const fetched = await fetchNext(job.queue, fetcher, false);
    return fetched?.[0] === null ? [] : (fetched ?? 'undecided');
  });
  return {
    ...delaying,
    expectedReads: 4,
    prefetch: async (tx, nextRank) => {
      const fetcher = next(tx);
      const fetching = fetcher && prefetchNextJob(new JobTable(tx, held.queue), fetcher, nextRank);
      await Promise.allSettled([delaying.prefetch?.(tx, nextRank), fetching]);
    },
  };
}

/** Retries an active job without a backoff. */
export function retryJob(held: Held, isFirst: boolean, changes: Partial<Status>): QueueOperation<void> {
  return onHeld(held, 'retryJob', async (job) => {
    const { queue, status } = job;
    checkHeld(job, held.token, 'retryJob');
    await promoteDue(queue);
    const attemptsMade = (status.attemptsMade ?? 0) + 1;
    moveToReady(job, await queue.readySlot(status.priority, isFirst), { ...changes, attemptsMade });
  });
}

/**
 * Moves an active job back to the front of the queue. Resolves to the milliseconds that are left of the rate limit's
 * window.
 */
export function returnJob(held: Held): QueueOperation<number> {
  return onHeld(held, 'moveJobFromActiveToWait', async (job) => {
    const { queue, status } = job;
    if (held.token !== noToken || status.state === 'active') {
      checkHeld(job, held.token, 'moveJobFromActiveToWait');
      moveToReady(job, await queue.frontSlot(status.priority));
    }
    const window = await getJson<Limiter>(queue.tx, queue.keys.limiter);
    return Math.max(0, (window?.until ?? 0) - queue.tx.now);
  });
}

/**
 * Moves an active job to `waiting-children`. Resolves to false, and leaves the job active, if no child is pending. With
 * `child`, only the child with that key counts.
 */
export function awaitChildren(held: Held, child: string | undefined): QueueOperation<boolean> {
  const command = 'moveToWaitingChildren';
  const awaiting = onHeld(held, command, async (job) => {
    const { queue, id } = job;
    if (await hasChildren(job, 'failed')) throw new Refusal('failedChildren', { command, job: id });
    const isPending =
      child === undefined
        ? await hasChildren(job, 'unprocessed')
        : (await queue.tx.get(queue.keys.child(id, 'unprocessed', child))) !== null;
    if (!isPending) return false;
    checkHeld(job, held.token, command);
    queue.update(job, { ...waitingChildrenSlot(queue.tx.now), claim: undefined });
    queue.emit('waiting-children', { jobId: id, prev: 'active' });
    return true;
  });
  // Skip the usual prefetch of the queue's `counters`. Adding a job changes that key, so reading it would make this
  // commit conflict with every new job.
  return { ...awaiting, prefetch: async (tx) => tx.get(held.queue.status(held.id)) };
}
