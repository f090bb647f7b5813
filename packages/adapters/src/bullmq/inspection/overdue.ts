import { type CallOptions, operation, type QuorateClient, type RangePage } from '@quorate/client';
import { digits, nameIn, QueueKeys, type Status } from '../store/layout.ts';
import { StoredValues } from './stored-values.ts';
import type { QueueSummary } from './summary.ts';

export type ExaminedQueue = QueueSummary & {
  /**
   * The numbers of delayed jobs that are due, and of active jobs whose locks have expired. `hasMoreActive` is true if
   * not all active jobs were examined.
   */
  readonly overdue?: { readonly delayed: number; readonly active: number; readonly hasMoreActive: boolean };
};

/**
 * Only this many active jobs are examined, because a lock's deadline is stored only in the job's status, which can have
 * 500 KiB.
 */
const examinedMax = 16;

/** Adds `overdue` to the summary of a queue that has active or delayed jobs and no worker. Takes at most two requests. */
export async function withOverdueJobs(
  store: QuorateClient,
  queue: QueueSummary,
  callOptions: CallOptions,
): Promise<ExaminedQueue> {
  const { counts, workers, qualifiedName } = queue;
  if (workers > 0 || counts === null || counts.active + counts.delayed === 0) return queue;
  const [keys, values, now] = [new QueueKeys(qualifiedName), new StoredValues(), Date.now()];
  const oldest = await store.rangePage(
    { prefix: keys.index('active') },
    { limit: examinedMax, keysOnly: true, ...callOptions },
  );
  const due = { from: keys.index('delayed'), to: keys.index('delayed') + digits(now) };
  const { results } = await store
    .transaction()
    .then(
      operation.range(due, { limit: 1, keysOnly: true }),
      ...oldest.items.map((entry) => operation.get(keys.status(nameIn(entry.keyText())))),
    )
    .commit(callOptions);
  const [delayed, ...statuses] = results as readonly RangePage[];
  const active = statuses
    .map(({ items }) => values.parse<Status>(items[0], ({ state }) => typeof state === 'string'))
    // As in the check for stalled jobs, an active job without a lock is overdue.
    .filter((status) => status?.state === 'active' && (status.claim?.deadline ?? 0) < now).length;
  const overdue = { delayed: delayed?.count ?? 0, active, hasMoreActive: oldest.count > examinedMax };
  return { ...queue, overdue, problem: queue.problem ?? values.problem };
}
