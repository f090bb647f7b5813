import { setTimeout as sleep } from 'node:timers/promises';
import { type Job, Worker } from 'bullmq';
import type { Journal } from '../shared/journal.ts';
import { jobName, lockDurationMs, type Plan, queueNames, rateLimit, type Run } from './workload.ts';

/** A job that has stalled runs this long, so that its new holder still has it when the former one returns. */
const stalledRunMs = 2_000;

type Hold = { readonly begun: PromiseWithResolvers<string>; readonly released: PromiseWithResolvers<void> };

/** A worker for each queue. It records the ends and the errors that BullMQ reports. The backend factory must be set. */
export class WorkerLoad {
  /** How many jobs it has ended. */
  steps = 0;
  readonly #workers: readonly Worker<Plan, Run>[];
  #wanted: Hold | null = null;
  #held: Hold | null = null;

  constructor(journal: Journal) {
    const recordEnd = (job: Job, state: string): void => {
      journal.append({ type: 'end', job: jobName(job.queueName, job.id), state, start: job.attemptsStarted });
      this.steps += 1;
    };
    this.#workers = queueNames.map((queue) =>
      new Worker<Plan, Run>(queue, async (job) => this.#process(job), {
        connection: {},
        concurrency: 6,
        lockDuration: lockDurationMs,
        stalledInterval: 1_500,
        maxStalledCount: 1_000,
        ...(queue === 'limited' && { limiter: rateLimit }),
      })
        .on('completed', (job) => recordEnd(job, 'completed'))
        .on('failed', (job) => job?.finishedOn && recordEnd(job, 'failed'))
        .on('error', ({ message }) => journal.append({ type: 'worker-error', queue, message })),
    );
  }

  /** Keeps the next new job running until `release`. Resolves to the job's name when it has begun. */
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
    if (this.#wanted !== null && job.attemptsStarted === 1 && job.repeatJobKey === undefined) {
      const hold = this.#wanted;
      [this.#held, this.#wanted] = [hold, null];
      hold.begun.resolve(jobName(job.queueName, job.id));
      await hold.released.promise;
    }
    await sleep(job.stalledCounter > 0 ? stalledRunMs : job.data.runMs);
    const results =
      job.data.children === 0 ? [] : [await job.getChildrenValues(), await job.getIgnoredChildrenFailures()];
    const run = { start: job.attemptsStarted, children: results.flatMap((each) => Object.keys(each)).length };
    if (job.attemptsMade < job.data.failures) throw new Error(JSON.stringify(run));
    return run;
  }
}
