import { setImmediate } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CallOptions, QuorateError, type QuorateErrorCode } from '@quorate/client';

/** A timer that fires later than this has waited for a blocked event loop. A test cluster's timers are never late. */
const lateTimerMs = 5;

/**
 * The pause before a worker repeats a failed request. It can be short, because the client has already retried until its
 * timeout.
 */
const retryPauseMs = 200;
/**
 * The pause after a refusal for lack of space. A full store or prefix stays full for long, and each `database-full` makes
 * the leader search for the largest prefixes.
 */
export const fullPauseMs = 1_000;
/** A worker reports a lack of space at this refusal in a row. Before that, other jobs or a compaction often make room. */
export const reportedRefusal = 3;
/**
 * A worker's call rejects only after this pause. BullMQ repeats a rejected fetch at once, and would otherwise spin
 * without letting timers fire.
 */
const rejectionPauseMs = 1_000;

/** Errors that are no outage, but that also go away without a change to the program. */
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
  'quota-exceeded',
  'corrupt',
  'deadline-exceeded',
]);

/** Whether an error is temporary, so that a worker should retry its call and not report the error. */
export function isTransient(error: unknown): error is QuorateError {
  if (!(error instanceof QuorateError)) return false;
  // An embedded member that has stopped after a failure never restarts, so retrying is useless.
  if (error.hasMemberStopped === true) return false;
  return error.isOutage || error.outcome === 'unknown' || transientCodes.has(error.code);
}

/** Whether a write was refused because the store or a prefix is full. */
export function lacksSpace(error: unknown): error is QuorateError {
  return error instanceof QuorateError && (error.code === 'database-full' || error.code === 'quota-exceeded');
}

/**
 * Resolves after `ms`, or as soon as the signal is aborted. It uses real timers even if a test has installed fake ones.
 */
export async function pause(ms: number, signal?: AbortSignal): Promise<void> {
  try {
    await sleep(ms, undefined, signal === undefined ? {} : { signal });
  } catch (error) {
    if (signal?.aborted !== true) throw error;
  }
}

export async function pauseAfter(error: unknown, signal?: AbortSignal): Promise<void> {
  if (!isTransient(error)) return pause(rejectionPauseMs, signal);
  return pause(lacksSpace(error) ? fullPauseMs : retryPauseMs, signal);
}

/**
 * Repeats a request until it succeeds. Rejects after a pause if the error is not temporary, and at once if `signal` is
 * aborted.
 */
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

/**
 * `totalMs` limits a producer's whole commit or query, and `requestMs` each of its requests. If `requestMs` is null,
 * the client's own timeout applies.
 */
export type ProducerTimeouts = { readonly totalMs: number; readonly requestMs: number | null };

/**
 * Runs a producer's read or write with a timeout. If it has not finished after `totalMs`, this cancels it, and rejects
 * with `deadline-exceeded`, or with `unknown-outcome` if a write may have taken effect.
 */
export async function withinTime<Result>(
  { totalMs, requestMs }: ProducerTimeouts,
  requests: (callOptions: CallOptions & { readonly signal: AbortSignal }) => Promise<Result>,
): Promise<Result> {
  const timeout = new AbortController();
  const { signal } = timeout;
  const [timer, dueMs] = [AbortSignal.timeout(totalMs), performance.now() + totalMs];
  const abort = (): void => timeout.abort(timer.reason);
  // If the timer is late, the event loop was blocked, and the answer may have arrived meanwhile. So let the loop poll
  // for I/O once before the requests are cancelled.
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

/**
 * The error for calls that `close` cancels. BullMQ recognizes this message, and stops a closing worker without
 * reporting an error.
 */
export function connectionClosed(): Error {
  return new Error('Connection is closed.');
}
