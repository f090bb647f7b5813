import { messageOf } from '@quorate/protocol/realms';
import type { Cron, CronDate } from 'croner';
import { QuorateError } from '../quorate-error.ts';

/**
 * The times at which a cron expression is due in a time zone. If the start of daylight saving time skips a due time,
 * the job is due right after the change. If the end of daylight saving time repeats a due time, the job is due only
 * once. Expressions with a wildcard or a step for the time of day, such as "every hour", follow elapsed time instead.
 */
export class DueTimes {
  readonly #cron: Cron;
  /** Null if the job is due in every hour of elapsed time, or the zone is UTC. */
  readonly #toLocal: ((date: Date) => CronDate) | null;

  private constructor(cron: Cron, toLocal: ((date: Date) => CronDate) | null) {
    this.#cron = cron;
    this.#toLocal = toLocal;
  }

  /** Rejects with `invalid-argument` if the expression or the time zone is invalid, or the expression is never due. */
  static async of(expression: string, timeZone: string): Promise<DueTimes> {
    // Import croner lazily, because most programs have no jobs.
    const { Cron, CronDate, CronPattern } = await import('croner');
    try {
      const options = { timezone: timeZone, mode: '5-or-6-parts', fixedTimeRule: 'no-wildcard' } as const;
      const cron = new Cron(expression, options);
      // croner also accepts a single date. Refuse that, because a job that is due only once would end with an error.
      if (cron.getOnce() !== null) throw new TypeError('this is a single date');
      const { isFixedTime, hour } = new CronPattern(expression, timeZone, options);
      // `hour` has a flag for each hour of the day, which is 0 if the job is not due in that hour.
      const isLocal = timeZone !== 'UTC' && (isFixedTime || hour.includes(0));
      const toLocal = isLocal ? (date: Date): CronDate => new CronDate(date, cron.options.timezone) : null;
      if (cron.nextRun() !== null) return new DueTimes(cron, toLocal);
    } catch (error) {
      const reason = messageOf(error);
      const message = `not a cron expression in the time zone ${timeZone}: ${JSON.stringify(expression)}: ${reason}`;
      throw new QuorateError('invalid-argument', message, { cause: error });
    }
    throw new QuorateError('invalid-argument', `the cron expression ${expression} is never due`);
  }

  /** The first due time after `moment`, which is a date in milliseconds or a `localTime`. Infinity if there is none. */
  after(moment: number | string): number {
    const next = this.#cron.nextRun(typeof moment === 'string' ? moment : new Date(moment));
    return next?.getTime() ?? Number.POSITIVE_INFINITY;
  }

  /**
   * What the zone's clocks show at a due time, such as `2027-01-15T03:00:00`. Processes whose tables of zones differ
   * disagree about the instant of a fixed local time, but agree about this text. Undefined for UTC, and for a
   * job that is due in every hour.
   */
  localTime(dueMs: number): string | undefined {
    if (this.#toLocal === null) return undefined;
    const { year, month, day, hour, minute, second } = this.#toLocal(new Date(dueMs));
    return new Date(Date.UTC(year, month, day, hour, minute, second)).toISOString().slice(0, 19);
  }

  /** The last due time at or before `dateMs`. -Infinity if there is none. */
  latestUntil(dateMs: number): number {
    const [latest] = this.#cron.previousRuns(1, new Date(dateMs + 1));
    return latest?.getTime() ?? Number.NEGATIVE_INFINITY;
  }
}
