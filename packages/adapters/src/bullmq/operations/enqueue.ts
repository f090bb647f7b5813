import { optionOf } from '../store/given.ts';
import { type Content, digits, type Status } from '../store/layout.ts';
import { convertStatus } from '../store/records.ts';
import type { Job, JobTable, Slot } from './job-table.ts';

export type NewJob = Content & {
  readonly id: string;
  readonly relations?: Pick<Status, 'parent' | 'schedulerId' | 'deduplicationId'>;
  readonly waitsForChildren?: boolean | undefined;
};

/**
 * Stores a new job in the state that its options ask for.
 *
 * As with Redis, a delay that is text or negative is ignored, and a negative priority sorts first. `isDerived` marks a
 * job that a scheduler or `keepLastIfActive` adds. Redis treats those differently: any delay makes them `delayed`, and
 * a negative priority is ignored.
 */
export async function enqueue(queue: JobTable, job: NewJob, isDerived = false): Promise<Job> {
  const { id, relations, waitsForChildren, ...content } = job;
  const { delay, priority, lifo } = content.opts;
  const fields = convertStatus({ ...relations, delay: delay || undefined, priority: priority || undefined });
  if (waitsForChildren) {
    const slot = waitingChildrenSlot(content.timestamp);
    const parent = queue.insert(id, content, { ...slot, ...fields, hasChildren: true });
    queue.emit('waiting-children', { jobId: id });
    return parent;
  }
  const isDelayed = isDerived ? fields.delay !== undefined : typeof delay === 'number' && delay > 0;
  const dueAt = isDelayed ? content.timestamp + Math.max(0, fields.delay ?? 0) : null;
  const rank = isDerived ? Math.max(0, fields.priority ?? 0) : fields.priority;
  const slot = await (dueAt === null ? queue.readySlot(rank, lifo) : queue.delayedSlot(dueAt));
  const added = queue.insert(id, content, { ...slot, ...fields });
  if (dueAt === null) queue.emit('waiting', { jobId: id });
  else queue.emit('delayed', { jobId: id, delay: dueAt });
  return added;
}

export function waitingChildrenSlot(time: number): Slot {
  return { state: 'waiting-children', order: digits(time) };
}

/** Moves a job to the state `delayed`. It is due `delay` milliseconds after the time `from`. */
export async function moveToDelayed(
  job: Job,
  time: { readonly from: number; readonly delay: number },
  changes: Partial<Status> = {},
): Promise<void> {
  const delay = optionOf(time.delay) ?? 0;
  const dueAt = time.from + Math.max(0, delay);
  job.queue.update(job, { ...changes, ...(await job.queue.delayedSlot(dueAt)), delay });
  job.queue.emit('delayed', { jobId: job.id, delay: dueAt });
}

/** Moves a job to a position among the `waiting` or `prioritized` jobs, and releases its lock. */
export function moveToReady(job: Job, slot: Slot, changes: Partial<Status> = {}): void {
  job.queue.update(job, { ...changes, ...slot, claim: undefined });
  job.queue.emit('waiting', { jobId: job.id, prev: job.status.state });
}

export async function promote(job: Job): Promise<void> {
  moveToReady(job, await job.queue.readySlot(job.status.priority, false), { delay: undefined });
}
