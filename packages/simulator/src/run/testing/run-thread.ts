// The thread of `runInThread`.
import assert from 'node:assert/strict';
import { on } from 'node:events';
import { parentPort } from 'node:worker_threads';
import { runPlan } from '../run-plan.ts';

assert(parentPort !== null);
for await (const [{ plan, level }] of on(parentPort, 'message')) {
  parentPort.postMessage(await runPlan(plan, level));
}
