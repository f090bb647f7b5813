import { type FinishedState, nameIn, numberIn, type QueueKeys } from '../store/layout.ts';
import type { Retention } from '../store/options.ts';
import { bulkWeight, type NextRank, type QueueOperation } from '../store/queue-transaction.ts';
import { JobTable } from './job-table.ts';
import { detach } from './parents.ts';

export type { Retention };

/**
 * One operation removes at most this many old jobs. That leaves room in the commit to finish a job and fetch the next.
 */
const removalsMax = 20;

export async function prefetchRetention(
  queue: JobTable,
  state: FinishedState,
  { count = -1, age }: Retention,
  nextRank: NextRank,
): Promise<void> {
  const rank = nextRank(state);
  if (count === 0 || (count < 0 && age === undefined) || queue.tx.isStarving) return;
  const stored = count > 0 ? await queue.tx.count(queue.keys.index(state)) : 0;
  const excess = count > 0 ? stored + rank + 1 - count : 0;
  // Read no more old jobs than `removeExcess` will, because each further key can cause a needless conflict with other
  // workers.
  const wanted = excess > 0 ? Math.min(excess, rank + 1) : 1;
  const entry = excess > 0 || age !== undefined ? (await queue.first(state, wanted))[wanted - 1] : undefined;
  if (entry !== undefined && excess > 0) await queue.load(nameIn(entry));
}

/**
 * Removes some of the oldest finished jobs that `removeOnComplete` or `removeOnFail` no longer keeps. Resolves to true
 * if more may be left.
 */
export async function removeExcess(
  queue: JobTable,
  state: FinishedState,
  retention: Retention,
): Promise<boolean> {
  const { count = -1, age, limit = Infinity } = retention;
  const { tx } = queue;
  if (count <= 0 && age === undefined) return false;
  if (tx.isStarving) return true;
  const excess = count > 0 ? (await tx.count(queue.keys.index(state))) - count : 0;
  const oldest = age === undefined ? -Infinity : tx.now - age * 1_000;
  const entries: string[] = [];
  while (entries.length < Math.min(Math.max(excess, age === undefined ? 0 : limit), removalsMax)) {
    const next = (await queue.first(state, entries.length + 1))[entries.length];
    if (next === undefined || (entries.length >= excess && numberIn(next) > oldest)) break;
    entries.push(next);
  }
  await Promise.allSettled(entries.map(async (entry) => queue.load(nameIn(entry))));
  for (const [index, entry] of entries.entries()) {
    if (index > 0 && !tx.hasRoom) return true;
    const job = await queue.loadEntry(entry);
    if (job === null) continue;
    await detach(job, null);
    await queue.delete(job);
  }
  return entries.length === removalsMax;
}

/** Runs `removeExcess` as an operation of its own, for the old jobs that a worker's commit has left. */
export function applyRetention(
  keys: QueueKeys,
  state: FinishedState,
  retention: Retention,
): QueueOperation<boolean> {
  return { weight: bulkWeight, run: async (tx) => removeExcess(new JobTable(tx, keys), state, retention) };
}
