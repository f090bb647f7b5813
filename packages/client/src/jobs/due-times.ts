import { messageOf } from '@quorate/protocol/internal/realms';
import type { Cron } from 'croner';
import { QuorateError } from '../quorate-error.ts';

/**
 * The times at which a cron expression is due in a time zone. If a change to summer time skips such a time, it is due
 * right after the change, and if the change back repeats it, it is due once. Expressions with a wildcard or a step for the
 * time of day, such as "every hour", go by the time that passes instead.
 */
export class DueTimes {
  readonly #cron: Cron;

  private constructor(cron: Cron) {
    this.#cron = cron;
  }

  /** Rejects with `invalid-argument` if the expression or the time zone is wrong, or if it is never due. */
  static async of(expression: string, timeZone: string): Promise<DueTimes> {
    // Load it here, because most programs have no jobs.
    const { Cron } = await import('croner');
    try {
      const options = { timezone: timeZone, mode: '5-or-6-parts', fixedTimeRule: 'no-wildcard' } as const;
      const cron = new Cron(expression, options);
      // It also reads single dates, but a job that is due only once would end as an error.
      if (cron.getOnce() !== null) throw new TypeError('this is a single date');
      if (cron.nextRun() !== null) return new DueTimes(cron);
    } catch (error) {
      const reason = messageOf(error);
      const message = `not a cron expression in the time zone ${timeZone}: ${JSON.stringify(expression)}: ${reason}`;
      throw new QuorateError('invalid-argument', message, { cause: error });
    }
    throw new QuorateError('invalid-argument', `the cron expression ${expression} is never due`);
  }

  /** The first due time after this one. Infinity if there is none. */
  after(dateMs: number): number {
    return this.#cron.nextRun(new Date(dateMs))?.getTime() ?? Number.POSITIVE_INFINITY;
  }

  /** The last due time that is not after this one. -Infinity if there is none. */
  latestUntil(dateMs: number): number {
    const [latest] = this.#cron.previousRuns(1, new Date(dateMs + 1));
    return latest?.getTime() ?? Number.NEGATIVE_INFINITY;
  }
}
