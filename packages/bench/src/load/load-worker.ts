import assert from 'node:assert/strict';
import { performance } from 'node:perf_hooks';
import { parentPort, workerData } from 'node:worker_threads';
import { PreciseClock } from '../clock/precise-clock.ts';
import { Workload, type WorkloadOptions } from '../workload/workload.ts';
import { ClusterTarget, type ClusterTargetOptions } from './cluster-target.ts';
import { LoadGenerator, type Pace } from './load-generator.ts';
import type { LoadFigures } from './measurement.ts';
import { AnswerCounts } from './answer-counts.ts';

/** The part of a load that one thread makes. */
export type ThreadPlan = ClusterTargetOptions & {
  readonly workload: WorkloadOptions;
  readonly pace: Pace;
  readonly timeline: { readonly startMs: number; readonly buffer: SharedArrayBuffer };
};

export type ThreadCommand =
  /** Measure so many requests, or any number if it is Infinity. */
  | { readonly type: 'measure'; readonly requestsMax: number }
  /** End the measurement, and report it when its requests have ended. */
  | { readonly type: 'report' }
  | { readonly type: 'stop' };

export type ThreadReport =
  /** The thread has begun to send requests. */
  | { readonly type: 'started' }
  /** All requests that are to be measured have begun. */
  | { readonly type: 'spent' }
  | { readonly type: 'figures'; readonly figures: LoadFigures; readonly busy: number };

async function main(): Promise<void> {
  const port = parentPort;
  assert(port !== null, 'this file runs as a worker thread');
  const plan = workerData as ThreadPlan;
  const target = new ClusterTarget(plan);
  const clock = new PreciseClock();
  const { startMs, buffer } = plan.timeline;
  const generator = new LoadGenerator({
    target,
    clock,
    workload: new Workload(plan.workload),
    timeline: new AnswerCounts(startMs, buffer),
  });
  const report = (message: ThreadReport): void => port.postMessage(message);
  let utilization = performance.eventLoopUtilization();
  const obey = async (command: ThreadCommand): Promise<void> => {
    switch (command.type) {
      case 'measure':
        utilization = performance.eventLoopUtilization();
        await generator.measure(command.requestsMax);
        report({ type: 'spent' });
        return;
      case 'report': {
        const busy = performance.eventLoopUtilization(utilization).utilization;
        report({ type: 'figures', figures: await generator.takeFigures(), busy });
        return;
      }
      case 'stop':
        await generator.stop();
        await target[Symbol.asyncDispose]();
        await clock[Symbol.asyncDispose]();
        port.unref(); // This ends the thread. Deno's `parentPort` has no `close`.
        return;
    }
  };
  port.on('message', (command: ThreadCommand) => void obey(command));
  generator.start(plan.pace);
  report({ type: 'started' });
}

await main();
