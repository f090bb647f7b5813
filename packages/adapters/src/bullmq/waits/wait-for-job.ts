import { type KeyRange, operation, type RangePage } from '@quorate/client';
import { concurrencyOf } from '../operations/fetch.ts';
import { pause } from '../runner/outages.ts';
import { digits, numberIn, parseMeta } from '../store/layout.ts';
import type { QueueReader } from '../store/queue-reader.ts';

/**
 * The marker that wakes a worker, as BullMQ gets it from Redis. `score` is the time at which the worker should fetch a
 * job, or 0 for now.
 */
export type WakeUp = { readonly member: string; readonly score: number };

const now: WakeUp = { member: '0', score: 0 };

/**
 * Resolves when a fetch may find a job, or to null after `timeoutMs`. It reads the queue once, and then watches from
 * the revision of that read, so it misses no change in between.
 */
export async function waitForJob(
  { client, keys, callOptions: { signal } }: QueueReader,
  timeoutMs: number,
): Promise<WakeUp | null> {
  // Fix the end of the wait now. The read below leaves out jobs that are due later, so the wait must not last longer,
  // even if the process is blocked meanwhile.
  const endsAt = Date.now() + timeoutMs;
  // The member counts all keys in the range of a read, so leave out the delayed jobs that are due after this wait.
  const soon = {
    from: keys.index('delayed'),
    to: keys.index('delayed') + digits(endsAt + 1),
  };
  const whole = (['waiting', 'prioritized', 'active'] as const).map((state) => ({
    prefix: keys.index(state),
  }));
  const heads = [soon, ...whole].map((range) => operation.range(range, { limit: 1, keysOnly: true }));
  const { revision, results } = await client
    .transaction()
    .then(operation.get(keys.meta), ...heads)
    .commit({ signal });
  const [stored, delayed, waiting, prioritized, active] = results as readonly RangePage[];
  const meta = parseMeta(keys, stored?.items[0]?.text() ?? null);
  const isPaused = meta.fields['paused'] !== undefined;
  const isMaxed = (active?.count ?? 0) >= concurrencyOf(meta);
  if (!isPaused && !isMaxed && (waiting?.count ?? 0) + (prioritized?.count ?? 0) > 0) return now;
  const firstDelayed = delayed?.items[0]?.keyText();
  const waitMs = Math.min(
    timeoutMs,
    Math.max(1, endsAt - Date.now()),
    firstDelayed === undefined ? Infinity : numberIn(firstDelayed) - Date.now(),
  );
  if (waitMs <= 0) return now;

  const ending = new AbortController();
  const end = (): void => ending.abort();
  const firstChange = async (range: KeyRange, only?: 'puts' | 'deletions'): Promise<WakeUp | null> => {
    const options = { startRevision: revision + 1, signal: ending.signal, ...(only && { only }) };
    for await (const { events } of client.watch(range, options).batches()) {
      const changed = events.map((event) => event.keyText());
      if (changed.some((key) => !key.startsWith(keys.index('delayed')))) return now;
      if (changed.length > 0) return { member: '1', score: Math.min(...changed.map(numberIn)) };
    }
    return null;
  };
  signal.throwIfAborted();
  signal.addEventListener('abort', end);
  // With Redis, both a test's fake timers and real time can end this wait. So use the global `setTimeout`, which tests
  // fake, beside `pause`.
  const fakeable = setTimeout(end, waitMs);
  try {
    return await Promise.race([
      pause(waitMs, ending.signal).then(() => null),
      firstChange({ key: keys.meta }),
      // A paused or maxed queue still watches its delayed jobs, because a fetch promotes due jobs even if it cannot
      // take one.
      firstChange({ prefix: isPaused || isMaxed ? keys.index('delayed') : keys.queued }, 'puts'),
      ...(isMaxed ? [firstChange({ prefix: keys.index('active') }, 'deletions')] : []),
    ]);
  } catch (error) {
    if (ending.signal.aborted) return null;
    throw error;
  } finally {
    clearTimeout(fakeable);
    signal.removeEventListener('abort', end);
    end();
  }
}
