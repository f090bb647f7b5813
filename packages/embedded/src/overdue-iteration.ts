import { performance } from 'node:perf_hooks';
import { setImmediate } from 'node:timers/promises';

/** The longest time for which local answers may follow each other within one iteration of the event loop. */
const iterationMaxMs = 1;

/** All members of a thread share this, because they share its event loop. */
let iteration: { readonly firstAnswerMs: number; readonly end: Promise<void> } | null = null;

/**
 * A member in this thread can answer without any I/O. A loop of such calls would never let timers and sockets run, and the
 * program would lose its locks. So call this before passing on an answer, and await the result unless it is null.
 *
 * The limit is a time and not a count, because a call, or the program's work between two calls, can take long.
 */
export function overdueIteration(): Promise<void> | null {
  const nowMs = performance.now();
  iteration ??= { firstAnswerMs: nowMs, end: setImmediate().then(endIteration) };
  return nowMs - iteration.firstAnswerMs > iterationMaxMs ? iteration.end : null;
}

function endIteration(): void {
  iteration = null;
}
