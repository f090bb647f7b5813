// The operations that remove jobs. A removal of many jobs takes several commits, called steps, and each leaves the
// queue consistent.
import { childKinds, nameIn, numberIn, type QueueKeys, type State, states } from '../store/layout.ts';
import { bulkWeight, type QueueOperation } from '../store/queue-transaction.ts';
import { releaseAtRemoval } from './deduplication.ts';
import { isLocked, type Job, JobTable, keyOf } from './job-table.ts';
import { detach, loadChild, purge } from './parents.ts';
import { Refusal } from './refusals.ts';
import { isLatestScheduled } from './schedulers.ts';

/** The most jobs that one step examines. */
const stepJobs = 30;
/** `removeTree` loads this many children of a parent at once. Each child takes three reads. */
const treeJobs = 8;

/**
 * The progress of a *sweep*, which goes through the jobs of one state in several commits, as `clean` does. It continues
 * at the index key `from`, and visits at most `left` more jobs.
 */
export type Sweep = { readonly state: State; readonly from?: string | undefined; readonly left: number };

/** The result of one step: the ids of the changed jobs, and where to continue. `next` is null if the sweep is over. */
export type Swept = { readonly ids: readonly string[]; readonly next: Sweep | null };

/** Decides whether a sweep changes a job. `end` skips this job and all later ones. */
type Choice = (job: Job, entry: string) => Promise<boolean | 'end'> | boolean | 'end';

/**
 * Runs one step of a sweep: applies `change` to the next jobs that `choose` accepts, as many as fit into the commit.
 */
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

/**
 * One step of `clean`, which removes the jobs that are not newer than `time`. `before` is the number of jobs that
 * earlier steps have removed.
 */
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

/**
 * One step of `obliterate`. Resolves to true if another step is needed. As with Redis, a parent stays if it waits for
 * children in another queue.
 */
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
    // If a parent stays, keep the deduplication ids and `counters`. Otherwise a new job could get that parent's id.
    if (!hasParents) prefixes.push(keys.deduplication(), keys.successor());
    for (const prefix of prefixes) await tx.deleteAll(prefix);
    for (const key of [keys.meta, keys.limiter, ...(hasParents ? [] : [keys.counters])]) tx.delete(key);
    return false;
  });
}

/** Removes one job, but not its children, and emits `removed`. */
async function removeOne(child: Job): Promise<void> {
  await detach(child, null);
  // Load the job again. A flow can make a job its own parent, and `detach` has then changed it.
  const job = (await child.queue.load(child.id)) ?? child;
  await releaseAtRemoval(job);
  await job.queue.delete(job);
  job.queue.emit('removed', {
    jobId: job.id,
    prev: job.status.state === 'waiting' ? 'wait' : job.status.state,
  });
}

/**
 * Removes a job, or as many of its descendants as fit into one commit. Resolves to `more` if another step is needed.
 */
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
 * Removes a job and its descendants, children first. Resolves to false if the commit is full before that is done. A
 * parent is removed in the same commit as the last child that it waits for, so it never becomes ready to run without
 * its children.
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
  // Load the job again, because the removal of its last child may have changed its state.
  const job = await queue.load(id);
  if (job !== null) await removeOne(job);
  return true;
}

/**
 * Removes one child for `removeUnprocessedChildren`, unless it is locked or has failed. The caller has already removed
 * that child's own unprocessed children.
 */
export function removeUnprocessed(keys: QueueKeys, id: string): QueueOperation<void> {
  const removing = cleanup(keys, async (queue) => {
    const job = await queue.load(id);
    if (job !== null && !isLocked(job.status, queue.tx.now) && job.status.state !== 'failed')
      await removeOne(job);
  });
  return { ...removing, weight: 4, prefetch: async (tx) => new JobTable(tx, keys).prefetch(id) };
}
