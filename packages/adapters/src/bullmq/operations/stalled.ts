import type { QueueKeys } from '../store/layout.ts';
import type { QueueOperation } from '../store/queue-transaction.ts';
import { moveToReady } from './enqueue.ts';
import { JobTable } from './job-table.ts';
import { schedulerOf } from './schedulers.ts';

/**
 * An active job that may have stalled. `version` is the text of its status when the check first read it, and `deadline`
 * is when its lock expires.
 */
export type Suspect = { readonly id: string; readonly version: string; readonly deadline: number };

/**
 * Rewrites the queue's `meta` key with its present value, to test that the store accepts writes. If it does, living
 * workers can renew their locks.
 */
export function proveWritable(keys: QueueKeys): QueueOperation<void> {
  return { run: async (tx) => tx.put(keys.meta, JSON.stringify(await new JobTable(tx, keys).meta())) };
}

/**
 * Moves a stalled job back to `waiting`. Resolves to false, and does nothing, if the job's status has changed since the
 * check read it.
 */
export function takeStalled(
  keys: QueueKeys,
  { id, version }: Suspect,
  stallsMax: number,
): QueueOperation<boolean> {
  return {
    prefetch: async (tx) => tx.get(keys.status(id)),
    run: async (tx) => {
      const queue = new JobTable(tx, keys);
      const job = (await tx.get(keys.status(id))) === version ? await queue.load(id) : null;
      if (job === null) return false;
      const stalledCounter = (job.status.stalledCounter ?? 0) + 1;
      // A scheduler's job never fails for stalling too often. It must start, because only then does the scheduler add
      // its next job.
      const isOver =
        stalledCounter > stallsMax && (await schedulerOf(queue, job.status.schedulerId)) === null;
      const failure = isOver && { deferredFailure: 'job stalled more than allowable limit' };
      moveToReady(job, await queue.readySlot(0, true), { stalledCounter, ...failure });
      queue.emit('stalled', { jobId: id });
      return true;
    },
  };
}
