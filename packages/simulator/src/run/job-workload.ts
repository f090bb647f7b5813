import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { QuorateClient } from '@quorate/client';
import { checkJobStarts } from '../checkers/job-starts.ts';
import type { Violation } from '../cluster/run-observer.ts';
import { replaceProperties } from '../kernel/replace-properties.ts';
import type { JobPlan } from '../plan/plan.ts';
import { type JobStart, runJobs } from '../workload/job-worker.ts';
import { outcomeOf, Programs, type RunParts } from '../workload/programs.ts';
import type { Workload } from './workload.ts';

/** The processes that have scheduled one job. */
export class JobWorkload implements Workload {
  readonly starts: JobStart[] = [];
  readonly #plan: JobPlan;
  readonly #programs: Programs;

  constructor(plan: JobPlan, parts: RunParts) {
    this.#plan = plan;
    this.#programs = new Programs(parts);
  }

  start(): void {
    for (let number = 0; number < this.#plan.workers; number += 1) {
      this.#programs.start(`j${number}`, {}, async (program) => runJobs(program, this.#plan, this.starts));
    }
  }

  stop(): void {
    this.#programs.stop();
  }

  judge(): Violation | null {
    return checkJobStarts(this.starts, this.#plan.attemptsMax);
  }
}

/**
 * Makes jobs depend on the seed alone, until the returned function is called. The client stores the host's name and the
 * process id with each run, and loads its cron parser on first use, which would need the real event loop.
 */
export async function isolateJobs({ workers }: JobPlan): Promise<() => void> {
  if (workers === 0) return () => undefined;
  // The parser refuses this expression, so the client never connects.
  await outcomeOf(new QuorateClient({ endpoints: 'n1:2379' }).schedule('job', 'never', () => undefined));
  const restore = replaceProperties([
    { owner: os, name: 'hostname', value: () => 'host' },
    { owner: process, name: 'pid', value: 1 },
  ]);
  syncBuiltinESMExports();
  return () => {
    restore();
    syncBuiltinESMExports();
  };
}
