import { type Content, digits, type Status } from '../store/layout.ts';
import type { Job, JobTable, Slot } from './job-table.ts';

export type NewJob = Content & {
  readonly id: string;
  readonly relations?: Pick<Status, 'parent' | 'schedulerId' | 'deduplicationId'>;
  readonly waitsForChildren?: boolean | undefined;
};

/** Stores a new job in the state that its options ask for. */
export async function enqueue(queue: JobTable, job: NewJob): Promise<Job> {
  const { id, relations, waitsForChildren, ...content } = job;
  const { delay, priority, lifo } = content.opts;
  const fields = { ...relations, delay: delay || undefined, priority: priority || undefined };
  if (waitsForChildren) {
    const slot = waitingChildrenSlot(content.timestamp);
    const parent = queue.insert(id, content, { ...slot, ...fields, hasChildren: true });
    queue.emit('waiting-children', { jobId: id });
    return parent;
  }
  const dueAt = typeof delay === 'number' && delay > 0 ? content.timestamp + delay : null;
  const slot = await (dueAt === null ? queue.readySlot(priority, lifo) : queue.delayedSlot(dueAt));
  const added = queue.insert(id, content, { ...slot, ...fields });
  if (dueAt === null) queue.emit('waiting', { jobId: id });
  else queue.emit('delayed', { jobId: id, delay: dueAt });
  return added;
}

export function waitingChildrenSlot(time: number): Slot {
  return { state: 'waiting-children', order: digits(time) };
}

/** Moves a job to the delayed ones, due `delay` after the time `from`. */
export async function moveToDelayed(
  job: Job,
  { from, delay }: { readonly from: number; readonly delay: number },
  changes: Partial<Status> = {},
): Promise<void> {
  const dueAt = from + (delay > 0 ? delay : 0);
  job.queue.update(job, { ...changes, ...(await job.queue.delayedSlot(dueAt)), delay });
  job.queue.emit('delayed', { jobId: job.id, delay: dueAt });
}

/** Moves a job to a slot in which it can run. */
export function moveToReady(job: Job, slot: Slot, changes: Partial<Status> = {}): void {
  job.queue.update(job, { ...changes, ...slot, claim: undefined });
  job.queue.emit('waiting', { jobId: job.id, prev: job.status.state });
}

export async function promote(job: Job): Promise<void> {
  moveToReady(job, await job.queue.readySlot(job.status.priority, false), { delay: undefined });
}
