// Changes to a job for which the caller need not hold the job's lock.
import type { RetryOptions } from 'bullmq';
import {
  type FinishedState,
  numberIn,
  positionOfDelayed,
  type QueueKeys,
  type Status,
} from '../store/layout.ts';
import { checkSize } from '../store/limits.ts';
import { bulkWeight, type QueueOperation } from '../store/queue-transaction.ts';
import { moveToDelayed, moveToReady, promote } from './enqueue.ts';
import { type Job, JobTable, parentKeyOf } from './job-table.ts';
import { detach, parentOf, reportRetry } from './parents.ts';
import { Refusal } from './refusals.ts';
import { type Sweep, sweep, type Swept } from './removal.ts';

/** The most lines that one commit removes from a log. */
const logRemovalsMax = 90;

export type JobName = { readonly queue: QueueKeys; readonly id: string };

function onJob<Result>(
  { queue, id }: JobName,
  command: string,
  run: (job: Job) => Promise<Result>,
): QueueOperation<Result> {
  return {
    prefetch: async (tx) => new JobTable(tx, queue).load(id),
    run: async (tx) => run(await new JobTable(tx, queue).require(id, command)),
  };
}

export function updateData(name: JobName, data: unknown): QueueOperation<void> {
  return onJob(name, 'updateData', async ({ queue, id }) => {
    const record = JSON.stringify({ ...(await queue.content(id)), data });
    checkSize('name, data and options', record);
    queue.tx.put(queue.keys.job(id), record);
  });
}

export function updateProgress(name: JobName, text: string): QueueOperation<void> {
  checkSize('progress', text);
  return onJob(name, 'updateProgress', async (job) => {
    job.queue.update(job, { progress: JSON.parse(text) });
    job.queue.emit('progress', { jobId: job.id, data: text });
  });
}

/**
 * Removes the oldest lines of a job's log until `keep` are left, but at most `logRemovalsMax`. Returns how many lines
 * are left.
 */
function trimLog(job: Job, log: NonNullable<Status['log']>, keep: number): number {
  const { queue, id } = job;
  const start = Math.min(Math.max(log.start, log.end - keep), log.start + logRemovalsMax);
  for (let line = log.start; line < start; line += 1) queue.tx.delete(queue.keys.log(id, line));
  queue.update(job, { log: start === log.end ? undefined : { start, end: log.end } });
  return log.end - start;
}

/**
 * Appends a line to a job's log, removes some lines beyond `keep`, and resolves to the number of lines left. If that is
 * above `keep`, the caller must run `shortenLog`.
 */
export function addLog(name: JobName, line: string, keep: number): QueueOperation<number> {
  checkSize('log line', line);
  return onJob(name, 'addLog', async (job) => {
    const { start, end } = job.status.log ?? { start: 0, end: 0 };
    job.queue.tx.create(job.queue.keys.log(job.id, end), line);
    return trimLog(job, { start, end: end + 1 }, keep);
  });
}

/**
 * Removes old lines of a job's log, as many as fit into one commit. Resolves to the number of lines left, which may
 * still be above `keep`.
 */
export function shortenLog({ queue, id }: JobName, keep: number): QueueOperation<number> {
  return {
    run: async (tx) => {
      const job = await new JobTable(tx, queue).load(id);
      return job?.status.log === undefined ? 0 : trimLog(job, job.status.log, keep);
    },
  };
}

export function changeDelay(name: JobName, delay: number): QueueOperation<void> {
  const command = 'changeDelay';
  return onJob(name, command, async (job) => {
    if (job.status.state !== 'delayed')
      throw new Refusal('wrongState', { command, job: job.id, state: 'delayed' });
    await moveToDelayed(job, { from: job.queue.tx.now, delay });
  });
}

export function changePriority(name: JobName, priority: number, isFirst: boolean): QueueOperation<void> {
  return onJob(name, 'changePriority', async (job) => {
    const { queue, status } = job;
    const isReady = status.state === 'waiting' || status.state === 'prioritized';
    const slot = isReady && (await (isFirst ? queue.frontSlot(priority) : queue.readySlot(priority, false)));
    queue.update(job, { ...slot, priority });
  });
}

export function promoteJob({ queue, id }: JobName): QueueOperation<void> {
  return {
    prefetch: async (tx) => new JobTable(tx, queue).prefetch(id),
    run: async (tx) => {
      const job = await new JobTable(tx, queue).load(id);
      if (job?.status.state !== 'delayed')
        throw new Refusal('wrongState', { command: 'promote', job: id, state: 'delayed' });
      await promote(job);
    },
  };
}

/** Returns the changes that clear a finished job's outcome and times, so that it can be retried. */
function unfinished({ state }: Status): Partial<Status> {
  const outcome = state === 'failed' ? { failedReason: undefined } : { returnvalue: undefined };
  return { ...outcome, finishedOn: undefined, processedOn: undefined };
}

export function retryFinished(
  name: JobName,
  state: FinishedState,
  isFirst: boolean,
  options: RetryOptions,
): QueueOperation<void> {
  const command = 'reprocessJob';
  return onJob(name, command, async (job) => {
    if (job.status.state !== state) throw new Refusal('wrongState', { command, job: job.id, state });
    await reportRetry(job);
    moveToReady(job, await job.queue.readySlot(job.status.priority, isFirst), {
      ...unfinished(job.status),
      ...(options.resetAttemptsMade && { attemptsMade: undefined }),
      ...(options.resetAttemptsStarted && { attemptsStarted: undefined }),
    });
  });
}

/**
 * One commit of `retryJobs` or `promoteJobs`. `last` is the finish time or position of the last job to take, so that a
 * job which has run and returned meanwhile is not taken twice.
 */
export function requeueStep(keys: QueueKeys, position: Sweep, last: number): QueueOperation<Swept> {
  const requeue = async (job: Job): Promise<void> => {
    const isFinished = job.status.state !== 'delayed';
    if (isFinished) await reportRetry(job);
    const slot = await job.queue.readySlot(job.status.priority, false);
    moveToReady(job, slot, isFinished ? unfinished(job.status) : {});
  };
  const choose = ({ status }: Job, entry: string): boolean | 'end' =>
    status.state === 'delayed' ? positionOfDelayed(status) <= last : numberIn(entry) <= last || 'end';
  return { weight: bulkWeight, run: async (tx) => sweep(new JobTable(tx, keys), position, choose, requeue) };
}

/** Implements `removeChildDependency`. Resolves to false if the parent was not waiting for this child. */
export function leaveParent(name: JobName, parentKey: string | undefined): QueueOperation<boolean> {
  const command = 'removeChildDependency';
  return onJob(name, command, async (job) => {
    // `parentKey` comes from the caller's `Job` object, which may still name a parent that the job has left.
    if (parentKey && parentKeyOf(job.status) !== parentKey) return false;
    if ((await parentOf(job)) === null) throw new Refusal('missingParent', { command, job: `${parentKey}` });
    if (!(await detach(job, null))) return false;
    // Load the job again. A flow can make a job its own parent, and `detach` has then changed it.
    job.queue.update(await job.queue.require(job.id, command), { parent: undefined });
    return true;
  });
}
