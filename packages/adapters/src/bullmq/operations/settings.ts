// Operations on a queue as a whole, such as pausing it or setting its rate limit.
import { isDeepStrictEqual } from 'node:util';
import type { Limiter, Meta, QueueEvent, QueueKeys } from '../store/layout.ts';
import { getJson, type QueueOperation } from '../store/queue-transaction.ts';
import { freeId } from './deduplication.ts';
import { JobTable } from './job-table.ts';

/**
 * Sets fields in the queue's `meta`. A value of null removes a field. Resolves to the number of fields that were added
 * or removed.
 */
async function setFields(
  queue: JobTable,
  changes: Readonly<Record<string, string | number | null>>,
): Promise<number> {
  const meta = await queue.meta();
  const entries = Object.entries({ ...meta.fields, ...changes });
  const fields = Object.fromEntries(
    entries.flatMap(([name, value]) => (value === null ? [] : [[name, `${value}`]])),
  );
  // Write only if a field has changed. Every `new Queue` sets the same fields again, and a write to `meta` makes all
  // other processes' commits conflict.
  if (!isDeepStrictEqual(fields, meta.fields))
    queue.tx.put(queue.keys.meta, JSON.stringify({ ...meta, fields } satisfies Meta));
  return Math.abs(Object.keys(fields).length - Object.keys(meta.fields).length);
}

export function changeMeta(
  keys: QueueKeys,
  changes: Readonly<Record<string, string | number | null>>,
): QueueOperation<number> {
  return { run: async (tx) => setFields(new JobTable(tx, keys), changes) };
}

export function setPaused(keys: QueueKeys, isPaused: boolean): QueueOperation<void> {
  return {
    run: async (tx) => {
      const queue = new JobTable(tx, keys);
      await setFields(queue, { paused: isPaused ? 1 : null });
      queue.emit(isPaused ? 'paused' : 'resumed');
    },
  };
}

/** Implements `queue.rateLimit`: workers with a limiter start no job for `ms` milliseconds. */
export function setRateLimit(keys: QueueKeys, ms: number): QueueOperation<void> {
  const count = Number.MAX_SAFE_INTEGER;
  return {
    run: async (tx) => tx.put(keys.limiter, JSON.stringify({ count, until: tx.now + ms } satisfies Limiter)),
  };
}

/** Resets the rate limit. Resolves to 1 if a window of the limit was still running, and otherwise to 0. */
export function removeRateLimit(keys: QueueKeys): QueueOperation<number> {
  return {
    run: async (tx) => {
      const window = await getJson<Limiter>(tx, keys.limiter);
      if (window !== null) tx.delete(keys.limiter);
      return Number(window !== null && window.until > tx.now);
    },
  };
}

export function removeDeduplication(keys: QueueKeys, id: string, jobId?: string): QueueOperation<number> {
  return { run: async (tx) => freeId(new JobTable(tx, keys), id, jobId) };
}

export function publishEvent(keys: QueueKeys, event: QueueEvent): QueueOperation<void> {
  return { expectedReads: 0, run: async (tx) => tx.emit(keys, event) };
}
