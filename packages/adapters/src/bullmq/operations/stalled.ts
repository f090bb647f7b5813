import type { QueueKeys } from '../store/layout.ts';
import type { QueueOperation } from '../store/queue-transaction.ts';
import { moveToReady } from './enqueue.ts';
import { JobTable } from './job-table.ts';
import { schedulerOf } from './schedulers.ts';

/** An active job at the first look. `version` is its status as it was stored then. */
export type Suspect = { readonly id: string; readonly version: string; readonly deadline: number };

/** A write that changes nothing. It shows that the store would also take the renewal of a claim. */
export function proveWritable(keys: QueueKeys): QueueOperation<void> {
  return { run: async (tx) => tx.put(keys.meta, JSON.stringify(await new JobTable(tx, keys).meta())) };
}

/** Takes a job from its worker, unless that has written to it since. Resolves to false in that case. */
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
      // A scheduler adds its next job when this one starts, so this one must run.
      const isOver =
        stalledCounter > stallsMax && (await schedulerOf(queue, job.status.schedulerId)) === null;
      const failure = isOver && { deferredFailure: 'job stalled more than allowable limit' };
      moveToReady(job, await queue.readySlot(0, true), { stalledCounter, ...failure });
      queue.emit('stalled', { jobId: id });
      return true;
    },
  };
}
