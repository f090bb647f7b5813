import type { JobJson } from 'bullmq';
import { optionOf, textOf } from '../store/given.ts';
import { QueueKeys, type Status } from '../store/layout.ts';
import { copyOf } from '../store/options.ts';
import type { QueueOperation, QueueTransaction } from '../store/queue-transaction.ts';
import { deduplicate, holderIn } from './deduplication.ts';
import { enqueue, type NewJob } from './enqueue.ts';
import { type Job, JobTable, keyOf, parentKeyOf } from './job-table.ts';
import { childKey, parentOf, putChild, releaseIfReady } from './parents.ts';
import { Refusal } from './refusals.ts';

/** A job to add, and its queue. Without `id`, the job gets the queue's next number as its id. */
export type Addition = Omit<NewJob, 'id'> & { readonly queue: QueueKeys; readonly id: string | undefined };

export function toAddition(
  queue: QueueKeys,
  job: JobJson,
  id: string | undefined,
  waitsForChildren?: boolean,
): Addition {
  const parent = job.parent && { ...job.parent, id: `${job.parent.id}` };
  return {
    queue,
    id: id ? textOf(id) : undefined,
    name: job.name,
    data: JSON.parse(job.data || '{}'),
    opts: copyOf(job.opts),
    timestamp: optionOf(job.timestamp) ?? Date.now(),
    relations: { parent, schedulerId: job.repeatJobKey, deduplicationId: job.deduplicationId },
    waitsForChildren,
  };
}

/**
 * The parents that got children in this call, by their BullMQ keys. `waits` marks a parent that must keep waiting. Any
 * other parent got only completed children, so it may be ready to run.
 */
type Parents = Map<string, Job | 'waits'>;

export function addJob(addition: Addition): QueueOperation<string> {
  return {
    expectedReads: readsOf(addition),
    prefetch: async (tx) => prefetch(tx, [addition]),
    run: async (tx) => {
      const parents: Parents = new Map();
      const id = await add(new JobTable(tx, addition.queue), addition, parents);
      await releaseParents(parents);
      return id;
    },
  };
}

/**
 * Adds jobs to any queues in one commit. As with Redis, the result for a refused job is BullMQ's negative error code in
 * place of its id.
 */
export function addJobs(
  home: QueueKeys,
  additions: readonly Addition[],
): QueueOperation<(string | number)[]> {
  return {
    expectedReads: additions.reduce((sum, addition) => sum + readsOf(addition), additions.length),
    prefetch: async (tx) => prefetch(tx, additions),
    run: async (tx) => {
      const table = new JobTable(tx, home);
      const parents: Parents = new Map();
      const results: (string | number)[] = [];
      for (const addition of additions) {
        try {
          results.push(await add(await table.other(addition.queue.name), addition, parents));
        } catch (error) {
          if (!(error instanceof Refusal)) throw error;
          // A parent whose child was refused must not run without it.
          parents.set(parentKeyOf(addition.relations ?? {}) ?? '', 'waits');
          results.push(error.code);
        }
      }
      await releaseParents(parents);
      return results;
    },
  };
}

function readsOf({ id, relations }: Addition): number {
  return (
    Number(id !== undefined) +
    (relations?.deduplicationId === undefined ? 0 : 2) +
    (relations?.parent ? 1 : 0)
  );
}

async function prefetch(tx: QueueTransaction, additions: readonly Addition[]): Promise<void> {
  const keys = new Set<string>();
  for (const { queue, id, relations } of additions) {
    keys.add(queue.meta).add(queue.counters);
    if (id !== undefined) keys.add(queue.job(id));
    if (relations?.deduplicationId !== undefined) keys.add(queue.deduplication(relations.deduplicationId));
  }
  await Promise.allSettled(Array.from(keys, async (key) => tx.peek(key)));
  // Only `addBulk` and flows prefetch the keys below. A single add has reserved no room for these reads in its batch.
  const bulk = additions.length > 1 ? additions : [];
  // Prefetch the job that already has the deduplication id, because `deduplicate` will read it.
  const deduplicating = bulk.map(async ({ queue, relations }) => {
    const id = relations?.deduplicationId;
    const holder = id === undefined ? null : holderIn(await tx.peek(queue.deduplication(id)), tx.now);
    if (holder !== null) await new JobTable(tx, queue).load(holder.jobId, 'peek');
  });
  // If a child job exists already, prefetch the keys that `adopt` will read.
  const adopting = bulk.map(async ({ queue, id, relations }) => {
    const link = relations?.parent;
    if (id === undefined || link === undefined || (await tx.peek(queue.job(id))) === null) return;
    const parentKeys = new QueueKeys(link.queueKey);
    const asChild = (['processed', 'unprocessed'] as const).map((kind) =>
      parentKeys.child(link.id, kind, `${queue.name}:${id}`),
    );
    await Promise.allSettled([queue.status(id), ...asChild].map(async (key) => tx.peek(key)));
  });
  await Promise.allSettled([...deduplicating, ...adopting]);
}

async function add(queue: JobTable, addition: Addition, parents: Parents): Promise<string> {
  const { queue: _, ...fields } = addition;
  const link = addition.relations?.parent;
  const parent = link && (await (await queue.other(link.queueKey)).load(link.id, 'peek'));
  if (parent === null)
    throw new Refusal('missingParent', { command: 'addJob', job: parentKeyOf({ parent: link }) ?? '' });
  const number = await queue.nextId();
  const job = { ...fields, id: addition.id ?? number };
  // The commit need not check this read. If another process adds this job meanwhile, it changes `counters`, which the
  // commit does check.
  if (addition.id !== undefined && (await queue.tx.peek(queue.keys.job(job.id))) !== null) {
    if (link !== undefined) await adopt(queue, job.id, link, parents);
    queue.emit('duplicated', { jobId: job.id });
    return job.id;
  }
  const { deduplication } = job.opts;
  const earlierId = deduplication?.id ? await deduplicate(queue, job, deduplication) : null;
  if (earlierId !== null) return earlierId;
  const added = await enqueue(queue, job);
  if (link !== undefined) await attach(added, parents);
  return job.id;
}

/** Gives an existing job a parent. Refuses the call if the job already has a different parent. */
async function adopt(queue: JobTable, id: string, link: Status['parent'], parents: Parents): Promise<void> {
  const seen = (await queue.load(id, 'peek')) as Job;
  const parent = await parentOf(seen, 'peek');
  if (parent !== null && keyOf(parent) !== parentKeyOf({ parent: link }))
    throw new Refusal('otherParent', { command: 'addJob', job: parentKeyOf({ parent: link }) ?? '' });
  // If the parent already has this child, nothing changes. Return before any read that the commit would have to check,
  // so that adding a large flow again stays cheap.
  const isKnown = parent !== null && (await queue.tx.peek(childKey(parent, kindOf(seen), seen))) !== null;
  if (isKnown && JSON.stringify(link) === JSON.stringify(seen.status.parent)) return;
  await attach(queue.update((await queue.load(id)) as Job, { parent: link }), parents);
}

function kindOf({ status }: Job): 'processed' | 'unprocessed' {
  return status.state === 'completed' ? 'processed' : 'unprocessed';
}

async function attach(child: Job, parents: Parents): Promise<void> {
  let parent = (await parentOf(child)) as Job;
  if (!parent.status.hasChildren) parent = parent.queue.update(parent, { hasChildren: true });
  const kind = kindOf(child);
  putChild(parent, kind, child, child.status.returnvalue);
  if (kind === 'unprocessed') parents.set(keyOf(parent), 'waits');
  else if (!parents.has(keyOf(parent))) parents.set(keyOf(parent), parent);
}

async function releaseParents(parents: Parents): Promise<void> {
  for (const parent of parents.values()) {
    const present = parent === 'waits' ? null : await parent.queue.load(parent.id);
    if (present !== null) await releaseIfReady(present);
  }
}
