// Removals. Those without a bound go in steps, each of which leaves a valid queue.
import { childKinds, nameIn, numberIn, type QueueKeys, type State, states } from '../store/layout.ts';
import { bulkWeight, type QueueOperation } from '../store/queue-transaction.ts';
import { releaseAtRemoval } from './deduplication.ts';
import { isLocked, type Job, JobTable, keyOf } from './job-table.ts';
import { detach, loadChild, purge } from './parents.ts';
import { Refusal } from './refusals.ts';
import { isLatestScheduled } from './schedulers.ts';

/** The most jobs that one step looks at. */
const stepJobs = 30;
/** The children of one parent that are loaded at once. Each takes three reads. */
const treeJobs = 8;

/** Where a sweep is. It visits the entries from the key `from` on, and ends after `left` of them. */
export type Sweep = { readonly state: State; readonly from?: string | undefined; readonly left: number };

/** `next` is null if the sweep is over. */
export type Swept = { readonly ids: readonly string[]; readonly next: Sweep | null };

/** Resolves to whether to change a job, or to `end` if no later job is wanted either. */
type Choice = (job: Job, entry: string) => Promise<boolean | 'end'> | boolean | 'end';

/** One step of a change to the jobs of a state, in the order of its index. */
export async function sweep(
  queue: JobTable,
  { state, from, left }: Sweep,
  choose: Choice,
  change: (job: Job) => Promise<void>,
): Promise<Swept> {
  const limit = Math.min(stepJobs, left);
  const entries = await queue.first(state, limit, from);
  await Promise.allSettled(entries.map(async (entry) => queue.load(nameIn(entry))));
  const ids: string[] = [];
  for (const [index, entry] of entries.entries()) {
    if (index > 0 && !queue.tx.hasRoom) return { ids, next: { state, from: entry, left: left - index } };
    const job = await queue.loadEntry(entry);
    const choice = job !== null && (await choose(job, entry));
    if (choice === 'end') return { ids, next: null };
    if (job !== null && choice && (await queue.tx.tryPart(async () => change(job)))) ids.push(job.id);
  }
  const isOver = entries.length < limit || entries.length === left;
  return { ids, next: isOver ? null : { state, from: `${entries.at(-1)}\0`, left: left - entries.length } };
}

function cleanup<Result>(keys: QueueKeys, run: (queue: JobTable) => Promise<Result>): QueueOperation<Result> {
  return { weight: bulkWeight, freesSpace: true, run: async (tx) => run(new JobTable(tx, keys)) };
}

export function drainStep(keys: QueueKeys, position: Sweep): QueueOperation<Swept> {
  return cleanup(keys, async (queue) =>
    sweep(queue, position, async (job) => !(await isLatestScheduled(job)), purge),
  );
}

/** Removes jobs that are not newer than `time`. `before` have been removed by earlier steps. */
export function cleanStep(
  keys: QueueKeys,
  position: Sweep,
  time: number,
  before: number,
): QueueOperation<Swept> {
  const choose: Choice = async (job, entry) => {
    const { queue, id, status } = job;
    if (['completed', 'failed', 'waiting-children'].includes(status.state))
      return numberIn(entry) <= time || 'end';
    if (isLocked(job.status, queue.tx.now) || (await isLatestScheduled(job))) return false;
    const lastUse = status.state === 'prioritized' ? undefined : status.processedOn;
    return (lastUse ?? (await queue.content(id))?.timestamp ?? 0) <= time;
  };
  return cleanup(keys, async (queue) => {
    const swept = await sweep(queue, position, choose, purge);
    if (swept.next === null) queue.emit('cleaned', { count: before + swept.ids.length });
    return swept;
  });
}

/** Resolves to true while more is left. As with Redis, a parent stays if it waits for children in another queue. */
export function obliterateStep(keys: QueueKeys, force: boolean): QueueOperation<boolean> {
  return cleanup(keys, async (queue) => {
    const { tx } = queue;
    const removable = states.filter((state) => state !== 'waiting-children');
    const [{ fields }, ...heads] = await Promise.all([
      queue.meta(),
      ...removable.map(async (state) => queue.first(state, 1)),
    ]);
    if (fields['paused'] === undefined) throw new Error('Cannot obliterate non-paused queue');
    const state = removable.find((_, index) => heads[index]?.length);
    if (state === 'active' && !force) throw new Error('Cannot obliterate queue with active jobs');
    if (state !== undefined) {
      await sweep(queue, { state, left: Infinity }, () => true, purge);
      if ((await queue.first(state, 1))[0] !== heads[removable.indexOf(state)]?.[0]) return true;
      throw new Error(
        `cannot obliterate the queue ${keys.name} while the store is full, because a parent must move`,
      );
    }
    const prefixes = [keys.scheduler(), keys.schedule(), keys.metrics(), keys.events];
    const hasParents = (await queue.first('waiting-children', 1)).length > 0;
    // A parent that stays keeps its id, so the counter must not start again.
    if (!hasParents) prefixes.push(keys.deduplication(), keys.successor());
    for (const prefix of prefixes) await tx.deleteAll(prefix);
    for (const key of [keys.meta, keys.limiter, ...(hasParents ? [] : [keys.counters])]) tx.delete(key);
    return false;
  });
}

/** Removes a job and reports that, without its children. */
async function removeOne(child: Job): Promise<void> {
  await detach(child, null);
  // A flow can make a job its own parent, which has then just moved.
  const job = (await child.queue.load(child.id)) ?? child;
  await releaseAtRemoval(job);
  await job.queue.delete(job);
  job.queue.emit('removed', {
    jobId: job.id,
    prev: job.status.state === 'waiting' ? 'wait' : job.status.state,
  });
}

/** Removes a job, or the next part of its tree. Resolves to `more` until the job itself is gone. */
export function removeStep(
  keys: QueueKeys,
  id: string,
  extent: 'alone' | 'if-childless' | 'tree',
): QueueOperation<'removed' | 'locked' | 'more'> {
  const removing = cleanup(keys, async (queue) => {
    const job = await queue.load(id);
    if (job === null) return 'removed';
    if (await isLatestScheduled(job)) throw new Refusal('scheduledJob', { command: 'removeJob', job: id });
    if (isLocked(job.status, queue.tx.now)) return 'locked';
    if (extent === 'tree') return (await removeTree(job, new Set())) ? 'removed' : 'more';
    if (extent === 'if-childless' && job.status.hasChildren) return 'more';
    await removeOne(job);
    return 'removed';
  });
  return { ...removing, weight: 3, prefetch: async (tx) => new JobTable(tx, keys).prefetch(id) };
}

/**
 * Removes children before their parents, and resolves to false if the step is full. A parent goes in the same commit as
 * the last child that it waits for, so it never becomes ready to run without its children.
 */
async function removeTree(root: Job, ancestors: Set<string>): Promise<boolean> {
  const { queue, id } = root;
  ancestors.add(keyOf(root));
  for (const kind of root.status.hasChildren ? childKinds : []) {
    for (let keys; (keys = await queue.tx.first(queue.keys.child(id, kind), treeJobs)).length > 0; ) {
      await Promise.allSettled(keys.map(async (key) => loadChild(root, key)));
      for (const key of keys) {
        if (!queue.tx.hasRoom) return false;
        const child = await loadChild(root, key);
        if (child !== null && !ancestors.has(keyOf(child)) && !(await removeTree(child, ancestors)))
          return false;
        queue.tx.delete(key);
      }
    }
  }
  // The removal of its last child may have moved the job.
  const job = await queue.load(id);
  if (job !== null) await removeOne(job);
  return true;
}

/** Removes an unprocessed child whose own such children are gone, unless it is locked or has failed. */
export function removeUnprocessed(keys: QueueKeys, id: string): QueueOperation<void> {
  const removing = cleanup(keys, async (queue) => {
    const job = await queue.load(id);
    if (job !== null && !isLocked(job.status, queue.tx.now) && job.status.state !== 'failed')
      await removeOne(job);
  });
  return { ...removing, weight: 4, prefetch: async (tx) => new JobTable(tx, keys).prefetch(id) };
}
