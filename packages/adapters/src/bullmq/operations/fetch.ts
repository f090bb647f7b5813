import type { JobJson, RateLimiterOptions } from 'bullmq';
import { noLimit, noToken, numberOf, optionOf } from '../store/given.ts';
import { digits, type Limiter, type Meta, nameIn, numberIn, type QueueKeys } from '../store/layout.ts';
import { getJson, type NextRank, type QueueOperation } from '../store/queue-transaction.ts';
import { promote } from './enqueue.ts';
import { type Job, JobTable, toJobJson } from './job-table.ts';

/** One operation promotes at most this many delayed jobs that are due. Later operations promote the rest. */
export const promotionsMax = 16;

/** The token and the options of a worker that fetches a job. */
export type Fetcher = {
  readonly token: string;
  readonly name: string | undefined;
  readonly lockDuration: number;
  readonly limiter: RateLimiterOptions | undefined;
};

/**
 * The result of a fetch, as BullMQ expects it. Without a job, it can say how long the rate limit lasts, or when the
 * next delayed job is due.
 */
export type Fetched = [job: JobJson | null, id: string | 0, limitedMs: number, dueAt: number];

/** Orders the active jobs that this process fetches within one millisecond. */
let fetchCount = 0;

/**
 * Fetches the next job, and locks it. Resolves to null if the caller must fetch again:
 *
 * - More due jobs must be promoted before the highest priority is known. `mustDecide` takes the best job so far
 *   instead.
 * - The batch keeps conflicting. The fetch then gives way, so that the completions behind it in the lane can commit.
 * - The commit has no room for the job, or the first entry of the index had no job.
 */
export function fetchJob(
  keys: QueueKeys,
  fetcher: Fetcher,
  mustDecide: boolean,
): QueueOperation<Fetched | null> {
  return {
    expectedReads: 2,
    prefetch: async (tx, nextRank) =>
      tx.isStarving || prefetchNextJob(new JobTable(tx, keys), fetcher, nextRank),
    run: async (tx) => (tx.isStarving ? null : fetchNext(new JobTable(tx, keys), fetcher, mustDecide)),
  };
}

export async function prefetchNextJob(
  queue: JobTable,
  { limiter }: Fetcher,
  nextRank: NextRank,
): Promise<void> {
  const rank = nextRank('fetch');
  const load = async (): Promise<void> => {
    const [{ fields }, waiting] = await Promise.all([queue.meta(), queue.first('waiting', rank + 1)]);
    if (fields['paused'] !== undefined) return;
    const isLimited = limiter !== undefined || fields['max'] !== undefined;
    const entry =
      waiting[rank] ?? (await queue.first('prioritized', rank + 1 - waiting.length))[rank - waiting.length];
    await Promise.allSettled([
      entry !== undefined && queue.prefetch(nameIn(entry)),
      isLimited && queue.tx.get(queue.keys.limiter),
    ]);
  };
  await Promise.allSettled([load(), queue.first('delayed', 1)]);
}

export async function fetchNext(
  queue: JobTable,
  fetcher: Fetcher,
  mustDecide: boolean,
): Promise<Fetched | null> {
  const { tx } = queue;
  const meta = await queue.meta();
  const dueAt = await promoteDue(queue);
  const max = meta.fields['max'] ?? fetcher.limiter?.max ?? NaN;
  const limit = {
    max: optionOf(max) === undefined ? NaN : numberOf(max),
    duration: numberOf(meta.fields['duration'] ?? fetcher.limiter?.duration ?? 0),
  };
  const window = Number.isNaN(limit.max) ? null : await getJson<Limiter>(tx, queue.keys.limiter);
  const limitedMs = limitedFor(window, limit.max, tx.now);
  if (limitedMs > 0) return [null, 0, limitedMs, 0];
  if (meta.fields['paused'] !== undefined || (await isMaxed(queue, meta))) return [null, 0, 0, 0];
  const [waiting] = await queue.first('waiting', 1);
  // A due job that has not been promoted yet may have the highest priority. That does not matter if a job without a
  // priority waits, because such a job always runs first.
  if (waiting === undefined && dueAt <= tx.now && !mustDecide) return null;
  const entry = waiting ?? (await queue.first('prioritized', 1))[0];
  if (entry === undefined) return [null, 0, 0, dueAt === Infinity ? 0 : dueAt];
  if (!tx.isSmall) return null;
  const job = await queue.loadEntry(entry);
  const content = job && (await queue.content(job.id));
  if (job === null || content === null) {
    tx.delete(entry);
    return null;
  }
  if (!Number.isNaN(limit.max) && job.status.deferredFailure === undefined) {
    const isOpen = window !== null && window.until > tx.now;
    const until = isOpen ? window.until : tx.now + Math.floor(Math.abs(limit.duration));
    tx.put(
      queue.keys.limiter,
      JSON.stringify({ count: isOpen ? window.count + 1 : 1, until } satisfies Limiter),
    );
  }
  return [toJobJson(job.id, content, activate(job, fetcher).status), job.id, 0, 0];
}

function activate(job: Job, { token, name, lockDuration }: Fetcher): Job {
  const { queue, status } = job;
  const { now } = queue.tx;
  fetchCount = (fetchCount + 1) % 1e6;
  queue.emit('active', { jobId: job.id, prev: 'waiting' });
  return queue.update(job, {
    state: 'active',
    order: `${digits(now)}-${digits(fetchCount, 6)}`,
    claim: token === noToken ? undefined : { token, deadline: now + lockDuration },
    processedOn: now,
    processedBy: name || status.processedBy,
    attemptsStarted: (status.attemptsStarted ?? 0) + 1,
  });
}

/**
 * Promotes up to `promotionsMax` delayed jobs that are due. Resolves to the due time of the first job that stays
 * delayed, or to Infinity.
 */
export async function promoteDue(queue: JobTable): Promise<number> {
  const due: string[] = [];
  for (;;) {
    const next = (await queue.first('delayed', due.length + 1))[due.length];
    const dueAt = next === undefined ? Infinity : numberIn(next);
    if (next !== undefined && dueAt <= queue.tx.now && due.length < promotionsMax) {
      due.push(next);
      continue;
    }
    if (due.length === 0) return dueAt;
    await Promise.all(due.map(async (entry) => queue.prefetch(nameIn(entry))));
    for (const entry of due) {
      if (!queue.tx.isSmall) return numberIn(entry);
      const job = await queue.loadEntry(entry);
      if (job !== null) await promote(job);
    }
    return dueAt;
  }
}

/** Returns for how many more milliseconds the rate limit of `max` jobs in each window keeps jobs from starting. */
export function limitedFor(window: Limiter | null, max: number, now: number): number {
  return window !== null && window.count >= max ? Math.max(0, window.until - now) : 0;
}

export function concurrencyOf({ fields }: Meta): number {
  const concurrency = optionOf(fields['concurrency']) ?? noLimit;
  return concurrency === noLimit ? Infinity : Math.max(0, Math.ceil(concurrency));
}

async function isMaxed(queue: JobTable, meta: Meta): Promise<boolean> {
  const concurrency = concurrencyOf(meta);
  return concurrency < Infinity && (await queue.first('active', concurrency)).length >= concurrency;
}
