import type { FinishedState, Metrics } from '../store/layout.ts';
import { getJson } from '../store/queue-transaction.ts';
import type { JobTable } from './job-table.ts';

const minuteMs = 60_000;
/**
 * One call removes the keys of at most this many old minutes. That keeps up, because each call adds at most one key.
 */
const removalsMax = 8;

/**
 * Counts a finished job in the queue's metrics. The first job in a new minute also stores the count of the previous
 * minute.
 */
export async function countFinished(
  { tx, keys }: JobTable,
  state: FinishedState,
  minutesMax: number,
): Promise<void> {
  const empty = { count: 0, previousCount: 0, previousTime: tx.now, end: 0, length: 0 };
  let metrics = (await getJson<Metrics>(tx, keys.metrics(state))) ?? empty;
  const passed = Math.floor(tx.now / minuteMs) - Math.floor(metrics.previousTime / minuteMs);
  const minutes = Math.min(passed, minutesMax);
  if (minutes > 0) {
    const { count, previousCount, end, length } = metrics;
    tx.put(keys.minute(state, end), String(count - previousCount));
    const kept = Math.min(length + minutes, minutesMax);
    metrics = { count, previousCount: count, previousTime: tx.now, end: end + minutes, length: kept };
    const firstKept = keys.minute(state, metrics.end - kept);
    for (const key of await tx.first(keys.minute(state), removalsMax)) if (key < firstKept) tx.delete(key);
  }
  tx.put(keys.metrics(state), JSON.stringify({ ...metrics, count: metrics.count + 1 }));
}
