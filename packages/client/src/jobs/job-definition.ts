import { integer } from '../client-options.ts';
import { DueTimes } from './due-times.ts';
import { describeArgument, QuorateError } from '../quorate-error.ts';

/** What decides when a job is due. The processes share it, and the one that scheduled the job last has the say. */
export type JobRules = {
  /** The time zone of the expression, such as `Europe/Berlin`. Default `UTC`. */
  readonly timeZone?: string;
  /**
   * What happens with due times that have passed because no process ran, the cluster could not be reached, or the run
   * before took too long. `latest` makes up for them with one run, for the latest of them. `all` runs each of them, one
   * after the other. Default `latest`.
   */
  readonly missed?: 'latest' | 'all';
  /**
   * How late a process may begin to claim a due time, in milliseconds. Later it is left out. Allow a second or more, because
   * timers are never exact. An outage during the claim delays the run further. Default: without a limit.
   */
  readonly lateMaxMs?: number;
  /**
   * How often the run of one due time may begin. It begins again only if the process of the run before has died, has
   * lost the cluster or was closed. Default 1: never again.
   */
  readonly attemptsMax?: number;
};

/** The rules of a job with every default filled in, as the store has them. */
export type JobDefinition = Required<Omit<JobRules, 'lateMaxMs'>> & {
  readonly expression: string;
  readonly lateMaxMs: number | null;
  /** Since when the expression and the time zone hold, as text. Earlier times are not due by them. */
  readonly since: string;
};

/** Checks the rules. Rejects with `invalid-argument`. */
export async function defineJob(expression: string, rules: JobRules, dateMs: number): Promise<JobDefinition> {
  const { timeZone = 'UTC', missed = 'latest', lateMaxMs, attemptsMax = 1 } = rules;
  await DueTimes.of(expression, timeZone);
  if (missed !== 'latest' && missed !== 'all') {
    const message = `missed must be "latest" or "all", got ${describeArgument(missed)}`;
    throw new QuorateError('invalid-argument', message);
  }
  return {
    expression,
    timeZone,
    missed,
    lateMaxMs: lateMaxMs === undefined ? null : integer('lateMaxMs', lateMaxMs, 0),
    attemptsMax: integer('attemptsMax', attemptsMax, 1),
    since: new Date(dateMs).toISOString(),
  };
}

/** Whether two definitions have the same rules. */
export function hasSameRules(one: JobDefinition, other: JobDefinition): boolean {
  return JSON.stringify({ ...one, since: '' }) === JSON.stringify({ ...other, since: '' });
}

/** The definition that replaces a stored one. Due times that were missed still count, unless the due times are others. */
export function replaceDefinition(stored: JobDefinition | null, next: JobDefinition): JobDefinition {
  const hasSameTimes = stored?.expression === next.expression && stored.timeZone === next.timeZone;
  return hasSameTimes ? { ...next, since: stored.since } : next;
}

/** Whether it is too late for the run of a due time to begin. */
export function isTooLate({ lateMaxMs }: JobDefinition, dueAt: Date, dateMs: number): boolean {
  return lateMaxMs !== null && dateMs - dueAt.getTime() > lateMaxMs;
}

/**
 * The due time after `afterMs` whose turn it is, in milliseconds since 1970: one that has passed, or the next one.
 * Infinity if there is none.
 */
export async function nextDueMs(job: JobDefinition, afterMs: number, dateMs: number): Promise<number> {
  const dueTimes = await DueTimes.of(job.expression, job.timeZone);
  const tooLateMs = job.lateMaxMs === null ? Number.NEGATIVE_INFINITY : dateMs - job.lateMaxMs - 1;
  const next = dueTimes.after(Math.max(afterMs, Date.parse(job.since), tooLateMs));
  return job.missed === 'latest' && next <= dateMs ? dueTimes.latestUntil(dateMs) : next;
}
