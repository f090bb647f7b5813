import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { TraceLevel } from '../../kernel/trace.ts';
import type { RunPlan } from '../../plan/plan.ts';
import type { RunResult } from '../run-plan.ts';

/** All runs of a process share it, so that the code is loaded and optimized once. */
let thread: Worker | null = null;
let isBusy = false;

/**
 * Like `runPlan`, but in another thread, and one run at a time. The test runner of Node.js follows every promise of its own
 * thread, which makes a run much slower.
 */
export async function runInThread(plan: RunPlan, level: TraceLevel): Promise<RunResult> {
  assert(!isBusy, 'an earlier run has not ended');
  const worker = (thread ??= startThread());
  worker.postMessage({ plan, level });
  worker.ref();
  isBusy = true;
  try {
    // An error that ends the thread rejects this.
    const [result] = await once(worker, 'message');
    return result as RunResult;
  } finally {
    isBusy = false;
    worker.unref();
  }
}

function startThread(): Worker {
  const worker = new Worker(new URL('./run-thread.ts', import.meta.url));
  return worker.once('error', (error) => {
    thread = null;
    // No run would report it.
    if (!isBusy) throw error;
  });
}
