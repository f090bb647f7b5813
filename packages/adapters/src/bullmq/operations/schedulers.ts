import { isDeepStrictEqual } from 'node:util';
import type { JobsOptions, RepeatableOptions } from 'bullmq';
import { optionOf, textOf } from '../store/given.ts';
import { type QueueKeys, scheduledJobId, type Scheduler } from '../store/layout.ts';
import { copyOf } from '../store/options.ts';
import { getJson, type QueueOperation } from '../store/queue-transaction.ts';
import { convertScheduler, dropNulls } from '../store/records.ts';
import { enqueue } from './enqueue.ts';
import { type Job, JobTable } from './job-table.ts';
import { purge } from './parents.ts';
import { Refusal } from './refusals.ts';

/**
 * If a job with the next id of an `every` scheduler exists already, up to this many later times are tried, as with
 * Redis.
 */
const slotsMax = 32;
/**
 * A due time after this one, in the year 2286, comes from a bug in release 0.9.0: it concatenated the time with an
 * `offset` that was text.
 */
const plausibleMaxMs = 1e13;
const ruleNames = ['name', 'pattern', 'tz', 'every', 'offset', 'limit', 'startDate', 'endDate'] as const;

/** BullMQ's options for a scheduler's job. */
export type ScheduledOptions = JobsOptions & { readonly repeat?: { every?: number; offset?: number | null } };

export type Upsert = {
  readonly id: string;
  /**
   * The next due time of a scheduler with a cron `pattern`, as BullMQ has computed it. For `every`, the backend
   * computes the time.
   */
  readonly nextOfPattern: number;
  readonly rules: RepeatableOptions;
  readonly template: Pick<Scheduler, 'data' | 'opts'>;
  readonly jobOptions: ScheduledOptions;
};

type Iteration = Pick<Upsert, 'id' | 'nextOfPattern' | 'jobOptions'>;

export function iterationOf(id: string, nextOfPattern: number, options: JobsOptions): Iteration {
  // For a scheduler with `every`, BullMQ passes a `delay` of NaN. The delay is replaced later, so set it to 0 to avoid
  // the warning about NaN.
  return { id: textOf(id), nextOfPattern, jobOptions: copyOf({ ...options, delay: 0 }) };
}

export async function schedulerOf({ tx, keys }: JobTable, id: string | undefined): Promise<Scheduler | null> {
  const stored = id === undefined ? null : await getJson<Scheduler>(tx, keys.scheduler(id));
  return stored && convertScheduler(stored);
}

/**
 * Whether a job is the latest of its scheduler. Such a job must not be removed, because the scheduler adds its next job
 * only when this one starts.
 */
export async function isLatestScheduled({ queue, id, status }: Job): Promise<boolean> {
  const scheduler = await schedulerOf(queue, status.schedulerId);
  return scheduler !== null && id === scheduledJobId(status.schedulerId as string, scheduler.next);
}

/** The first time after `now` that is `offset` past a multiple of `every`. */
function nextAligned(now: number, every: number, offset: number): number {
  const aligned = Math.floor(now / every) * every + offset;
  return aligned > now ? aligned : aligned + every;
}

function isPlausible(dueAt: number, every: number): boolean {
  return dueAt - every < plausibleMaxMs;
}

/** Returns the next due time of a scheduler with `every`. Times that have already passed are skipped. */
function nextOfInterval(previous: number, now: number, every: number, offset: number): number {
  const isInTime = previous + every >= now && isPlausible(previous, every);
  return Math.floor(isInTime ? previous + every : nextAligned(now, every, offset));
}

function firstOfInterval(now: number, every: number, offset: number, startDate: number | undefined): number {
  if (startDate) return Math.max(Math.floor(startDate), now);
  return offset > 0 ? Math.floor(nextAligned(now, every, offset)) : now;
}

/**
 * Whether an upsert may replace a scheduler's pending job. As with Redis, a waiting job is not replaced while its queue
 * is paused.
 */
async function isReplaceable({ queue, status: { state } }: Job): Promise<boolean> {
  if (state === 'waiting') return (await queue.meta()).fields['paused'] === undefined;
  return state === 'delayed' || state === 'prioritized';
}

/** Creates or changes a scheduler, and replaces its next job. Resolves to that job's id and delay. */
export function upsertScheduler(keys: QueueKeys, upsert: Upsert): QueueOperation<[string, number]> {
  const { id, rules, template, jobOptions } = upsert;
  const { name, pattern, tz, limit, startDate, endDate } = rules;
  const [every, givenOffset] = [rules.every, rules.offset].map(optionOf);
  return {
    expectedReads: 6,
    prefetch: async (tx) => Promise.allSettled([tx.get(keys.scheduler(id)), tx.get(keys.counters)]),
    run: async (tx) => {
      const queue = new JobTable(tx, keys);
      const before = await schedulerOf(queue, id);
      const pending = before && (await queue.load(scheduledJobId(id, before.next)));
      const isReplaced = pending !== null && (await isReplaceable(pending));
      if (isReplaced) await purge(pending);
      let next = upsert.nextOfPattern;
      let offset = givenOffset ?? 0;
      if (every) {
        if (before?.every !== every || !isPlausible(before.next, every))
          next = firstOfInterval(tx.now, every, offset, startDate);
        else next = isReplaced ? before.next : nextOfInterval(before.next, tx.now, every, offset);
        offset = Math.floor(offset || next - Math.floor(next / every) * every);
      }
      // If an earlier job of this scheduler was promoted, it can have the id that the next job needs. As with Redis,
      // the new job replaces it.
      const taken = isReplaced && !every ? await queue.load(scheduledJobId(id, next)) : null;
      if (taken !== null) await purge(taken);
      for (let slots = 0; (await queue.content(scheduledJobId(id, next))) !== null; slots += 1) {
        if (!every) throw new Refusal('scheduledIdTaken', { command: 'addJobScheduler' });
        if (slots === slotsMax) throw new Refusal('scheduledSlotsTaken', { command: 'addJobScheduler' });
        next += every;
      }
      const fields = { name, pattern, tz, every, limit, startDate, endDate, ...template, next };
      const keptOffset = isReplaced ? (givenOffset ?? before?.offset) : offset;
      const scheduler = { ...fields, offset: keptOffset, iterations: before?.iterations ?? 1 };
      return schedule(queue, id, before, scheduler, jobOptions);
    },
  };
}

/**
 * Compares an upsert with the stored scheduler, and writes nothing. If the scheduler is unchanged, resolves to the id and
 * delay of its next job, or to `needs-job` if that job is gone, or is due later than the upsert asks.
 */
export function compareScheduler(
  keys: QueueKeys,
  upsert: Upsert,
): QueueOperation<[string, number] | 'changed' | 'needs-job'> {
  const { id, rules, template } = upsert;
  return {
    expectedReads: 3,
    run: async (tx) => {
      const queue = new JobTable(tx, keys);
      const stored = await schedulerOf(queue, id);
      if (stored === null) return 'changed';
      const given = {
        ...rules,
        every: optionOf(rules.every),
        offset: optionOf(rules.offset) || stored.offset,
      };
      const isSame =
        ruleNames.every((name) => (given[name] ?? null) === (stored[name] ?? null)) &&
        isDeepStrictEqual([template.data, dropNulls(copyOf(template.opts))], [stored.data, stored.opts]);
      if (!isSame) return 'changed';
      const job = await queue.load(scheduledJobId(id, stored.next));
      if (job === null || job.status.finishedOn !== undefined) return 'needs-job';
      return !given.every && upsert.nextOfPattern < stored.next
        ? 'needs-job'
        : [job.id, Math.max(0, stored.next - tx.now)];
    },
  };
}

/**
 * Adds a scheduler's next job when the job `producerId` starts. Resolves to the new job's id, or to null if
 * `producerId` is not the scheduler's latest job or the next job exists already.
 */
export function advanceScheduler(
  keys: QueueKeys,
  { id, nextOfPattern, jobOptions }: Iteration,
  producerId: string | undefined,
): QueueOperation<string | null> {
  return {
    prefetch: async (tx) => Promise.allSettled([tx.get(keys.scheduler(id)), tx.get(keys.counters)]),
    run: async (tx) => {
      const queue = new JobTable(tx, keys);
      const before = await schedulerOf(queue, id);
      if (before === null || producerId !== scheduledJobId(id, before.next)) return null;
      const every = before.every ?? optionOf(jobOptions.repeat?.every);
      const offset = before.offset ?? optionOf(jobOptions.repeat?.offset) ?? 0;
      const next = every ? nextOfInterval(before.next, tx.now, every, offset) : nextOfPattern;
      if ((await queue.content(scheduledJobId(id, next))) !== null) {
        queue.emit('duplicated', { jobId: scheduledJobId(id, next) });
        return null;
      }
      const scheduler = { ...before, next, iterations: before.iterations + 1 };
      return (await schedule(queue, id, before, scheduler, jobOptions))[0];
    },
  };
}

/** Stores a scheduler and its next job. */
async function schedule(
  queue: JobTable,
  id: string,
  before: Scheduler | null,
  scheduler: Scheduler,
  options: ScheduledOptions,
): Promise<[string, number]> {
  const { tx, keys } = queue;
  const { next, name, data } = scheduler;
  if (before !== null) tx.delete(keys.schedule({ id, next: before.next }));
  tx.put(keys.schedule({ id, next }), '');
  tx.put(keys.scheduler(id), JSON.stringify(scheduler));
  await queue.nextId();
  const [jobId, delay] = [scheduledJobId(id, next), Math.max(0, next - tx.now)];
  const opts = { ...options, jobId, delay };
  const relations = { schedulerId: id, deduplicationId: opts.deduplication?.id };
  await enqueue(queue, { id: jobId, name, data, opts, timestamp: tx.now, relations }, true);
  return [jobId, delay];
}

/** Removes a scheduler, and its next job if that is still delayed. Resolves to false if there is no such scheduler. */
export function removeScheduler(keys: QueueKeys, id: string): QueueOperation<boolean> {
  return {
    freesSpace: true,
    run: async (tx) => {
      const queue = new JobTable(tx, keys);
      const scheduler = await schedulerOf(queue, id);
      if (scheduler === null) return false;
      const job = await queue.load(scheduledJobId(id, scheduler.next));
      if (job?.status.state === 'delayed') {
        await queue.delete(job);
        queue.emit('removed', { jobId: job.id, prev: 'delayed' });
      }
      tx.delete(keys.scheduler(id));
      tx.delete(keys.schedule({ id, next: scheduler.next }));
      return true;
    },
  };
}
