import { integer } from '../client-options.ts';
import { DueTimes } from './due-times.ts';
import { describeArgument, QuorateError } from '../quorate-error.ts';

/**
 * The rules for a job's due times, which are the times that match its cron expression. If several processes schedule
 * the job, all of them follow the rules of the process that scheduled it last.
 */
export type JobRules = {
  /** The time zone of the expression, by its name in the IANA database, such as `Europe/Berlin`. Default `UTC`. */
  readonly timeZone?: string;
  /**
   * How to handle due times that were missed because no process was running, the cluster was unreachable, or the
   * previous run took too long. `latest` runs only the latest missed time. `all` runs every missed time, one after the
   * other. Default `latest`.
   */
  readonly missed?: 'latest' | 'all';
  /**
   * How late a run may start, in milliseconds after its due time. A process claims a due time in the store before it
   * runs the job. If no process has begun its claim within this limit, the due time is skipped. A run can still start
   * later than the limit if an outage delays a claim that has begun. Allow a second or more, because timers are never
   * exact. Default: no limit.
   */
  readonly lateMaxMs?: number;
  /**
   * The maximum number of attempts for one due time. A run is retried only if the process that was running it died,
   * lost contact with the cluster, or closed the job or the client. Default 1: no second attempt.
   */
  readonly attemptsMax?: number;
};

/** A job's rules as they are saved in the store, with every default filled in. */
export type JobDefinition = Required<Omit<JobRules, 'lateMaxMs'>> & {
  readonly expression: string;
  readonly lateMaxMs: number | null;
  /** When the expression and the time zone took effect, as an ISO date. The job has no due times before this date. */
  readonly since: string;
};

/** Node.js also accepts Java's other names of three letters, in which BST is Bangladesh. These are the IANA database's. */
const threeLetterZones = /^(?:UTC|UCT|GMT|CET|EET|MET|WET|EST|HST|MST|PRC|ROC|ROK)$/i;

/** Refuses a zone that would mean the host's zone, or an unexpected one. `DueTimes` refuses unknown names. */
function checkTimeZone(zone: unknown): void {
  if (typeof zone === 'string' && zone !== '' && (!/^[a-z]{3}$/i.test(zone) || threeLetterZones.test(zone)))
    return;
  const message = `timeZone must be a name of the IANA database, such as Europe/London, got ${describeArgument(zone)}. Leave it out for UTC`;
  throw new QuorateError('invalid-argument', message);
}

/** Checks the expression and the rules, and fills in the defaults. Rejects with `invalid-argument`. */
export async function defineJob(expression: string, rules: JobRules, dateMs: number): Promise<JobDefinition> {
  const { timeZone = 'UTC', missed = 'latest', lateMaxMs, attemptsMax = 1 } = rules;
  checkTimeZone(timeZone);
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

/** Whether two definitions are equal in every field except `since`. */
export function hasSameRules(one: JobDefinition, other: JobDefinition): boolean {
  return JSON.stringify({ ...one, since: '' }) === JSON.stringify({ ...other, since: '' });
}

/**
 * Returns the definition that replaces `stored`. If the expression and the time zone are unchanged, the result keeps
 * `stored.since`, so the job can still catch up on due times that it missed before the replacement.
 */
export function replaceDefinition(stored: JobDefinition | null, next: JobDefinition): JobDefinition {
  const hasSameTimes = stored?.expression === next.expression && stored.timeZone === next.timeZone;
  return hasSameTimes ? { ...next, since: stored.since } : next;
}

/** Whether the run that was due at `dueAt` is too late to start at the time `dateMs`. */
export function isTooLate({ lateMaxMs }: JobDefinition, dueAt: Date, dateMs: number): boolean {
  return lateMaxMs !== null && dateMs - dueAt.getTime() > lateMaxMs;
}

/** A due time, and the latest fixed local time that has had its turn by then. */
export type Turn = { readonly dueAt: Date; readonly localTime?: string | undefined };

/** The local time of `latest`, unless it belongs to an earlier expression or time zone. */
export function handledLocalTime(job: JobDefinition, latest: Turn | null): string | undefined {
  return latest !== null && latest.dueAt.getTime() > Date.parse(job.since) ? latest.localTime : undefined;
}

/**
 * Returns the due time that the job should handle after `latest`, or Infinity if there is none. `dateMs` is the current
 * time, and the result is earlier than `dateMs` if a due time was missed. All times are in milliseconds since 1970.
 */
export async function nextDueMs(job: JobDefinition, latest: Turn | null, dateMs: number): Promise<number> {
  const dueTimes = await DueTimes.of(job.expression, job.timeZone);
  const latestMs = latest?.dueAt.getTime() ?? Number.NEGATIVE_INFINITY;
  const tooLateMs = job.lateMaxMs === null ? Number.NEGATIVE_INFINITY : dateMs - job.lateMaxMs - 1;
  const localTime = handledLocalTime(job, latest);
  const next = Math.max(
    dueTimes.after(Math.max(latestMs, Date.parse(job.since), tooLateMs)),
    localTime === undefined ? Number.NEGATIVE_INFINITY : dueTimes.after(localTime),
  );
  return job.missed === 'latest' && next <= dateMs ? dueTimes.latestUntil(dateMs) : next;
}

/** The turn of a due time that `nextDueMs` has returned. */
export async function turnAt(job: JobDefinition, dueMs: number): Promise<Turn> {
  const dueTimes = await DueTimes.of(job.expression, job.timeZone);
  return { dueAt: new Date(dueMs), localTime: dueTimes.localTime(dueMs) };
}
