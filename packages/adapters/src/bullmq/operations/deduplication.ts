import type { DeduplicationOptions } from 'bullmq';
import { numberOf } from '../store/given.ts';
import type { Deduplication, Successor } from '../store/layout.ts';
import { checkSize } from '../store/limits.ts';
import { fromJson, getJson } from '../store/queue-transaction.ts';
import { enqueue, moveToDelayed, type NewJob } from './enqueue.ts';
import type { Job, JobTable } from './job-table.ts';

/** The longest TTL that Quorate's client accepts for a key. */
const ttlMaxSeconds = 2 ** 31 - 1;

/**
 * Parses the value that is stored for a deduplication id, which says which job holds the id. Returns null if there is
 * no value, or if its `ttl` is over.
 */
export function holderIn(text: string | null, now: number): Deduplication | null {
  const holder = fromJson<Deduplication>(text);
  return holder !== null && (holder.until ?? Infinity) > now ? holder : null;
}

async function holderOf({ tx, keys }: JobTable, id: string): Promise<Deduplication | null> {
  return holderIn(await tx.get(keys.deduplication(id)), tx.now);
}

/**
 * Returns the TTL for the key of a deduplication id. The exact expiry is `until`. The TTL has whole seconds, and only
 * removes the key afterwards.
 */
export function ttlSecondsOf({ until }: Deduplication, now: number): number | undefined {
  return until && Math.min(Math.ceil((until - now) / 1_000) + 1, ttlMaxSeconds);
}

function setHolder({ tx, keys }: JobTable, id: string, holder: Deduplication): void {
  tx.put(keys.deduplication(id), JSON.stringify(holder), ttlSecondsOf(holder, tx.now));
}

/** Makes a job the holder of a deduplication id. The id expires after `ttl`, unless `keepLastIfActive` is set. */
function assign(
  queue: JobTable,
  { id, ttl = 0, keepLastIfActive }: DeduplicationOptions,
  jobId: string,
): void {
  setHolder(queue, id, {
    jobId,
    until: ttl > 0 && !keepLastIfActive ? queue.tx.now + numberOf(ttl) : undefined,
  });
}

/**
 * Applies a new job's `deduplication` option. Resolves to the id of the earlier job if the new one is a duplicate, or
 * to null if it must be added.
 */
export async function deduplicate(
  queue: JobTable,
  job: NewJob,
  options: DeduplicationOptions,
): Promise<string | null> {
  const { tx, keys } = queue;
  const { id, ttl = 0, extend, replace, keepLastIfActive, reschedule } = options;
  // Without `extend`, `replace` and `keepLastIfActive`, the key is only read, and needs no check for conflicts. Any
  // commit that creates it also changes `counters`, which does get that check.
  const read = extend || replace || keepLastIfActive || reschedule ? 'get' : 'peek';
  const holder = holderIn(await tx[read](keys.deduplication(id)), tx.now);
  const earlier = holder && (await queue.load(holder.jobId, read));
  if (holder === null || (earlier === null && holder.until === undefined)) {
    if (holder !== null) tx.delete(keys.successor(id));
    assign(queue, options, job.id);
    return null;
  }
  const isDelayed = earlier?.status.state === 'delayed' && !job.waitsForChildren;
  if (replace && isDelayed) {
    await queue.delete(earlier);
    tx.delete(keys.successor(id));
    queue.emit('removed', { jobId: earlier.id, prev: 'delayed' });
    queue.emit('deduplicated', { jobId: job.id, deduplicationId: id, deduplicatedJobId: earlier.id });
    if (ttl > 0 && !extend && !keepLastIfActive) setHolder(queue, id, { ...holder, jobId: job.id });
    else assign(queue, options, job.id);
    return null;
  }
  if (keepLastIfActive && earlier?.status.state === 'active') {
    const successor = JSON.stringify({ id: job.id, name: job.name, data: job.data, opts: job.opts });
    checkSize('name, data and options', successor);
    tx.put(keys.successor(id), successor);
    setHolder(queue, id, { jobId: holder.jobId });
  } else if (replace) return holder.jobId;
  else if (extend && ttl > 0) assign(queue, options, holder.jobId);
  queue.emit('deduplicated', { jobId: holder.jobId, deduplicationId: id, deduplicatedJobId: job.id });
  if (reschedule && isDelayed)
    await moveToDelayed(earlier, { from: job.timestamp, delay: job.opts.delay ?? 0 });
  return holder.jobId;
}

/**
 * Frees the deduplication id of a finished job, unless the id has a TTL. Then adds the job that `keepLastIfActive` has
 * held back, if there is one.
 */
export async function releaseAtFinish({ queue, id: jobId, status }: Job): Promise<void> {
  const { tx, keys } = queue;
  const id = status.deduplicationId;
  if (id === undefined) return;
  const holder = await holderOf(queue, id);
  if (holder?.jobId === jobId && holder.until === undefined) tx.delete(keys.deduplication(id));
  const successor = await getJson<Successor>(tx, keys.successor(id));
  if (successor === null) return;
  tx.delete(keys.successor(id));
  await queue.nextId();
  // Another job may have been added with the same job id meanwhile, and it must not be overwritten.
  if ((await queue.load(successor.id)) !== null) return queue.emit('duplicated', { jobId: successor.id });
  assign(queue, { ...successor.opts.deduplication, id }, successor.id);
  await enqueue(queue, { ...successor, timestamp: tx.now, relations: { deduplicationId: id } }, true);
}

/** Frees the deduplication id of a job that is removed, even if the id has a TTL. */
export async function releaseAtRemoval({ queue, id: jobId, status }: Job): Promise<void> {
  const id = status.deduplicationId;
  if (id !== undefined && (await freeId(queue, id, jobId)) > 0) queue.tx.delete(queue.keys.successor(id));
}

/**
 * Frees a deduplication id. With `jobId`, does so only if that job holds the id. Resolves to 1 if the id was freed, and
 * otherwise to 0.
 */
export async function freeId(queue: JobTable, id: string, jobId?: string): Promise<number> {
  const holder = await holderOf(queue, id);
  if (holder === null || (jobId !== undefined && holder.jobId !== jobId)) return 0;
  queue.tx.delete(queue.keys.deduplication(id));
  return 1;
}
