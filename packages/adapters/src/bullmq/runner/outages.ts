import { setImmediate } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CallOptions, QuorateError, type QuorateErrorCode } from '@quorate/client';
import { lateTimerMs } from '@quorate/client/internal';

/** The pause before a worker repeats a request. The client has already retried it until its timeout. */
const retryPauseMs = 200;
/** A full store stays full for long, and each refused commit makes the leader look for the largest prefixes. */
const fullPauseMs = 1_000;
/** BullMQ repeats a claim that rejects without letting a timer fire, so a worker's calls reject only after this time. */
const rejectionPauseMs = 1_000;

/** Besides outages, these errors end without anybody changing the program. */
const transientCodes: ReadonlySet<QuorateErrorCode> = new Set([
  'unknown-outcome',
  'answer-lost',
  'session-expired',
  'conflict',
  'compacted',
  'future-revision',
  'cluster-restored',
  'client-overloaded',
  'too-many-sessions',
  'too-many-watches',
  'database-full',
  'corrupt',
  'deadline-exceeded',
]);

/** Whether a worker should wait until the cause of this error is over. */
export function isTransient(error: unknown): error is QuorateError {
  if (!(error instanceof QuorateError)) return false;
  // An embedded member that had to stop never returns.
  if (error.hasMemberStopped === true) return false;
  return error.isOutage || error.outcome === 'unknown' || transientCodes.has(error.code);
}

/** Resolves after `ms`, or as soon as the signal is aborted. Fake timers of a test do not affect it. */
export async function pause(ms: number, signal?: AbortSignal): Promise<void> {
  try {
    await sleep(ms, undefined, signal === undefined ? {} : { signal });
  } catch (error) {
    if (signal?.aborted !== true) throw error;
  }
}

export async function pauseAfter(error: unknown, signal?: AbortSignal): Promise<void> {
  if (!isTransient(error)) return pause(rejectionPauseMs, signal);
  return pause(error.code === 'database-full' ? fullPauseMs : retryPauseMs, signal);
}

/** Repeats a request until it succeeds. Rejects after a pause if waiting is of no use, and at once if `signal` aborts. */
export async function throughOutages<Result>(
  signal: AbortSignal,
  request: () => Promise<Result>,
): Promise<Result> {
  for (;;) {
    signal.throwIfAborted();
    try {
      return await request();
    } catch (error) {
      await pauseAfter(error, signal);
      signal.throwIfAborted();
      if (!isTransient(error)) throw error;
    }
  }
}

/** How long a producer's commit or query may take, and each of its requests. Null leaves that to the client. */
export type ProducerTimeouts = { readonly totalMs: number; readonly requestMs: number | null };

/** Runs the requests of a producer's commit or query. */
export async function withinTime<Result>(
  { totalMs, requestMs }: ProducerTimeouts,
  requests: (callOptions: CallOptions & { readonly signal: AbortSignal }) => Promise<Result>,
): Promise<Result> {
  const timeout = new AbortController();
  const { signal } = timeout;
  const [timer, dueMs] = [AbortSignal.timeout(totalMs), performance.now() + totalMs];
  const abort = (): void => timeout.abort(timer.reason);
  // As in the client, a late timer lets the loop poll once, because the answer may have arrived during a block.
  const onTimer = (): unknown => (performance.now() - dueMs > lateTimerMs ? setImmediate(abort) : abort());
  timer.addEventListener('abort', onTimer);
  try {
    return await requests(requestMs === null ? { signal } : { signal, timeoutMs: requestMs });
  } catch (error) {
    if (!(signal.aborted && error instanceof QuorateError && error.code === 'cancelled')) throw error;
    const code = error.outcome === 'unknown' ? 'unknown-outcome' : 'deadline-exceeded';
    const { message, hint = null } = error.lastFailure ?? {};
    const reason = message === undefined ? '' : `: ${message}`;
    throw new QuorateError(code, `the cluster did not finish the call within ${totalMs} ms${reason}`, {
      cause: error,
      ...(hint !== null && error.outcome === 'none' && { hint }),
    });
  } finally {
    timer.removeEventListener('abort', onTimer);
  }
}

/** BullMQ recognizes this message. It ends a loop that is closing without reporting an error. */
export function connectionClosed(): Error {
  return new Error('Connection is closed.');
}
