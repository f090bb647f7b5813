import type { ChildKind } from '../store/layout.ts';
import { releaseAtRemoval } from './deduplication.ts';
import { moveToDelayed, moveToReady } from './enqueue.ts';
import { type Job, type JobTable, keyOf } from './job-table.ts';

/**
 * What a parent stores about a child. It has the queue and the id separately, because BullMQ's key joins them with
 * colons, which both can contain.
 */
export type ChildRecord = { readonly queue: string; readonly id: string; readonly value?: unknown };

export async function parentOf({ queue, status }: Job, read: 'get' | 'peek' = 'get'): Promise<Job | null> {
  return status.parent === undefined
    ? null
    : (await queue.other(status.parent.queueKey)).load(status.parent.id, read);
}

export async function hasChildren({ queue, id, status }: Job, kind: ChildKind): Promise<boolean> {
  return status.hasChildren === true && (await queue.tx.first(queue.keys.child(id, kind), 1)).length > 0;
}

export function childKey(parent: Job, kind: ChildKind, child: Pick<Job, 'queue' | 'id'>): string {
  return parent.queue.keys.child(parent.id, kind, keyOf(child));
}

/**
 * Records a child in its parent. `value` is the return value of a processed child, or the failure reason of an ignored
 * one.
 */
export function putChild(parent: Job, kind: ChildKind, child: Job, value?: unknown): void {
  const record: ChildRecord = { queue: child.queue.keys.name, id: child.id, value };
  parent.queue.tx.put(childKey(parent, kind, child), JSON.stringify(record));
}

/** Deletes a parent's record of a child. Resolves to false if the parent has no record of that kind for the child. */
export async function takeChild(parent: Job, kind: ChildKind, child: Job): Promise<boolean> {
  const { tx } = parent.queue;
  if ((await tx.get(childKey(parent, kind, child))) === null) return false;
  tx.delete(childKey(parent, kind, child));
  return true;
}

/** Loads the child job that a parent's record at `key` names. Resolves to null if the child has been removed. */
export async function loadChild(parent: Job, key: string): Promise<Job | null> {
  const text = await parent.queue.tx.get(key);
  if (text === null) return null;
  const { queue, id } = JSON.parse(text) as ChildRecord;
  return (await parent.queue.other(queue)).load(id);
}

/**
 * Moves a parent out of `waiting-children`: to `delayed` if it has a delay, and otherwise to the jobs that are ready to
 * run.
 */
async function release(parent: Job): Promise<void> {
  const { queue, status } = parent;
  const { delay = 0, priority } = status;
  if (delay > 0) return moveToDelayed(parent, { from: queue.tx.now, delay });
  queue.update(parent, await queue.readySlot(priority, true));
  queue.emit('waiting', { jobId: parent.id, prev: 'waiting-children' });
}

export async function releaseIfReady(parent: Job): Promise<void> {
  if (await isReady(parent)) await release(parent);
}

async function isReady(parent: Job): Promise<boolean> {
  return parent.status.state === 'waiting-children' && !(await hasChildren(parent, 'unprocessed'));
}

export async function reportCompletion(child: Job, result: unknown): Promise<void> {
  const parent = await parentOf(child);
  if (parent === null || !(await takeChild(parent, 'unprocessed', child))) return;
  putChild(parent, 'processed', child, result);
  await releaseIfReady(parent);
}

/**
 * Tells the parent that a child has failed, as the child's option such as `failParentOnFailure` asks. Without such an
 * option, the parent keeps waiting.
 */
export async function reportFailure(child: Job, reason: string): Promise<void> {
  const {
    fpof: failsParent,
    cpof: continuesParent,
    idof: isIgnored,
    rdof: isRemoved,
  } = child.status.parent ?? {};
  const parent = failsParent || continuesParent || isIgnored || isRemoved ? await parentOf(child) : null;
  if (parent === null || !(await takeChild(parent, 'unprocessed', child))) return;
  const { state, delay } = parent.status;
  if (failsParent) {
    putChild(parent, 'failed', child);
    if (state === 'failed') return;
    const changes = {
      deferredFailure: `child ${keyOf(child)} failed`,
      delay: state === 'delayed' ? 0 : delay,
    };
    const doomed = parent.queue.update(parent, changes);
    if (state === 'waiting-children' || state === 'delayed') await release(doomed);
    return;
  }
  if (continuesParent || isIgnored) putChild(parent, 'ignored', child, reason);
  if (continuesParent && state === 'waiting-children') await release(parent);
  else await releaseIfReady(parent);
}

/** Makes the parent wait again for a finished child that is retried. */
export async function reportRetry(child: Job): Promise<void> {
  const parent = await parentOf(child);
  if (parent === null) return;
  for (const kind of child.status.state === 'failed'
    ? (['failed', 'ignored'] as const)
    : (['processed'] as const))
    if (await takeChild(parent, kind, child)) return putChild(parent, 'unprocessed', child);
}

/**
 * Removes a child from those that its parent waits for. Resolves to false if the parent was not waiting for it.
 *
 * After its last child, the parent becomes ready to run. But if `purged`, the queue that is being drained or cleaned,
 * is the parent's own queue, the parent is removed too.
 */
export async function detach(child: Job, purged: JobTable | null): Promise<boolean> {
  const parent = await parentOf(child);
  if (parent === null || !(await takeChild(parent, 'unprocessed', child))) return false;
  if (!(await isReady(parent))) return true;
  if (parent.queue.keys.name === purged?.keys.name) await purge(parent);
  else if (purged === null) moveToReady(parent, await parent.queue.readySlot(0, true));
  else parent.queue.update(parent, await parent.queue.readySlot(0, true));
  return true;
}

/** Removes a job without an event, as `drain`, `clean` and `obliterate` do. */
export async function purge(job: Job): Promise<void> {
  await detach(job, job.queue);
  await releaseAtRemoval(job);
  await job.queue.delete(job);
}
