import { setTimeout as sleep } from 'node:timers/promises';
import { type Job, Worker } from 'bullmq';
import type { Journal } from '../shared/journal.ts';
import type { Connection } from './redis-trap.ts';
import {
  computingLockDurationMs,
  computingMs,
  jobName,
  lockDurationMs,
  logLine,
  type Plan,
  type QueueName,
  rateLimit,
  type Run,
  smallQueueNames,
  workedQueueNames,
} from './workload.ts';

/** A job that has stalled runs this long, so that its new holder still has it when the former one returns. */
const stalledRunMs = 2_000;
const logLinesAtOnce = 250;

/** `old` runs release 2.0.0, and `computing` blocks its event loop. Both share their queues with ordinary workers. */
export type WorkerKind = 'worker' | 'old' | 'computing';

const queuesOf: Readonly<Record<WorkerKind, readonly QueueName[]>> = {
  worker: workedQueueNames,
  old: smallQueueNames,
  computing: ['busy'],
};

type Hold = { readonly begun: PromiseWithResolvers<string>; readonly released: PromiseWithResolvers<void> };

/** A worker for each queue of its kind. It records the finished jobs and the errors that BullMQ reports. The backend factory must be set. */
export class WorkerLoad {
  /** How many jobs of the small queues it has finished. */
  steps = 0;
  readonly #kind: WorkerKind;
  readonly #workers: readonly Worker<Plan, Run>[];
  #wanted: Hold | null = null;
  #held: Hold | null = null;

  /** `name` is that of the process. The commits have it in `processedBy`. */
  constructor(kind: WorkerKind, name: string, journal: Journal, connection: Connection) {
    this.#kind = kind;
    const recordEnd = (job: Job, state: string): void => {
      journal.append({ type: 'end', job: jobName(job.queueName, job.id), state, start: job.attemptsStarted });
      if (isSmall(job)) this.steps += 1;
    };
    this.#workers = queuesOf[kind].map((queue) =>
      new Worker<Plan, Run>(queue, async (job) => this.#process(job), {
        connection,
        name,
        concurrency: 6,
        lockDuration: lockDurationMs,
        stalledInterval: 1_500,
        maxStalledCount: 1_000,
        ...(kind === 'computing' && { concurrency: 2, lockDuration: computingLockDurationMs }),
        ...(queue === 'limited' && { limiter: rateLimit }),
      })
        .on('completed', (job) => recordEnd(job, 'completed'))
        .on('failed', (job) => job?.finishedOn && recordEnd(job, 'failed'))
        .on('error', ({ message }) => journal.append({ type: 'worker-error', queue, message })),
    );
  }

  /** Keeps the next new job of the small queues running until `release`. Resolves to the job's name when it has begun. */
  async hold(): Promise<string> {
    this.#wanted = { begun: Promise.withResolvers(), released: Promise.withResolvers() };
    return this.#wanted.begun.promise;
  }

  release(): void {
    this.#held?.released.resolve();
  }

  async close(): Promise<void> {
    await Promise.all(this.#workers.map(async (worker) => worker.close()));
  }

  async #process(job: Job<Plan, Run>): Promise<Run> {
    if (
      this.#wanted !== null &&
      isSmall(job) &&
      job.attemptsStarted === 1 &&
      job.repeatJobKey === undefined
    ) {
      const hold = this.#wanted;
      [this.#held, this.#wanted] = [hold, null];
      hold.begun.resolve(jobName(job.queueName, job.id));
      await hold.released.promise;
    }
    await sleep(job.stalledCounter > 0 ? stalledRunMs : job.data.runMs);
    if (this.#kind === 'computing') compute();
    await writeLog(job);
    const results =
      job.data.children === 0 ? [] : [await job.getChildrenValues(), await job.getIgnoredChildrenFailures()];
    const run = { start: job.attemptsStarted, children: results.flatMap((each) => Object.keys(each)).length };
    if (job.attemptsMade < job.data.failures) throw new Error(JSON.stringify(run));
    return run;
  }
}

function isSmall({ queueName }: Job): boolean {
  return smallQueueNames.some((name) => name === queueName);
}

/** Blocks the event loop as a computation does, but leaves the CPU to the other processes. */
function compute(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, computingMs);
}

async function writeLog(job: Job<Plan, Run>): Promise<void> {
  const { logLines = 0 } = job.data;
  for (let first = 0; first < logLines; first += logLinesAtOnce) {
    const length = Math.min(logLinesAtOnce, logLines - first);
    await Promise.all(
      Array.from({ length }, async (_, index) => job.log(logLine(job.attemptsStarted, first + index))),
    );
  }
}
