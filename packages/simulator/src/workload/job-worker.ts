import type { JobRun } from '@quorate/client';
import type { JobPlan } from '../plan/plan.ts';
import type { Program } from './programs.ts';

/** A run of the job that a process has begun. */
export type JobStart = Pick<JobRun, 'attempt' | 'fencingToken'> & {
  readonly worker: string;
  /** The due time, in milliseconds since 1970. */
  readonly dueMs: number;
};

/**
 * Schedules a job that is due every second, and records each run that begins. The process stalls at times. Returning makes the
 * simulator kill this process.
 */
export async function runJobs(program: Program, plan: JobPlan, starts: JobStart[]): Promise<void> {
  const { name, client, process, random, trace } = program;
  const { missed, attemptsMax } = plan;
  const work = async ({ dueAt, attempt, fencingToken }: JobRun): Promise<void> => {
    starts.push({ worker: name, dueMs: dueAt.getTime(), attempt, fencingToken });
    trace.detail(name, () => `runs the job of ${dueAt.toISOString()}, attempt ${attempt}`);
    await process.sleep(random.integer(700));
  };
  // Outages are expected. Each of them is reported to `onError`.
  const onError = (error: unknown): void => trace.detail(name, () => `cannot schedule: ${String(error)}`);
  await process.sleep(random.integer(500));
  await client.schedule('job', '* * * * * *', work, {
    missed,
    attemptsMax,
    ttlSeconds: 1,
    historyMax: 2,
    onError,
  });
  while (random.chance(0.7)) {
    await process.sleep(random.exponential(2000));
    if (random.chance(0.5)) process.pause(random.pick([300, 2500]));
  }
}
