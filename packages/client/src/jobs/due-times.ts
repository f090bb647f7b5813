import { messageOf } from '@quorate/protocol/internal/realms';
import type { Cron } from 'croner';
import { QuorateError } from '../quorate-error.ts';

/**
 * The times at which a cron expression is due in a time zone. If the start of daylight saving time skips a due time,
 * the job is due right after the change. If the end of daylight saving time repeats a due time, the job is due only
 * once. Expressions with a wildcard or a step for the time of day, such as "every hour", follow elapsed time instead.
 */
export class DueTimes {
  readonly #cron: Cron;

  private constructor(cron: Cron) {
    this.#cron = cron;
  }

  /** Rejects with `invalid-argument` if the expression or the time zone is invalid, or the expression is never due. */
  static async of(expression: string, timeZone: string): Promise<DueTimes> {
    // Import croner lazily, because most programs have no jobs.
    const { Cron } = await import('croner');
    try {
      const options = { timezone: timeZone, mode: '5-or-6-parts', fixedTimeRule: 'no-wildcard' } as const;
      const cron = new Cron(expression, options);
      // croner also accepts a single date. Refuse that, because a job that is due only once would end with an error.
      if (cron.getOnce() !== null) throw new TypeError('this is a single date');
      if (cron.nextRun() !== null) return new DueTimes(cron);
    } catch (error) {
      const reason = messageOf(error);
      const message = `not a cron expression in the time zone ${timeZone}: ${JSON.stringify(expression)}: ${reason}`;
      throw new QuorateError('invalid-argument', message, { cause: error });
    }
    throw new QuorateError('invalid-argument', `the cron expression ${expression} is never due`);
  }

  /** The first due time after `dateMs`. Infinity if there is none. */
  after(dateMs: number): number {
    return this.#cron.nextRun(new Date(dateMs))?.getTime() ?? Number.POSITIVE_INFINITY;
  }

  /** The last due time at or before `dateMs`. -Infinity if there is none. */
  latestUntil(dateMs: number): number {
    const [latest] = this.#cron.previousRuns(1, new Date(dateMs + 1));
    return latest?.getTime() ?? Number.NEGATIVE_INFINITY;
  }
}
