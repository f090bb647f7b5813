import type { MemberId } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';

/** A member is reported when `missesMin` comparisons in a row have failed, over at least `missingMinMs`. */
const missesMin = 5;
export const missingMinMs = 60_000;

type Streak = { readonly sinceMs: number; misses: number; isReported: boolean };

/**
 * Warns while the leader keeps failing to compare its records with a member's, because a difference would go unnoticed.
 */
export class MissedComparisons {
  readonly #driver: Pick<Driver, 'clock' | 'logger' | 'nameOf'>;
  readonly #streaks = new Map<MemberId, Streak>();

  constructor(driver: Pick<Driver, 'clock' | 'logger' | 'nameOf'>) {
    this.#driver = driver;
  }

  /** Takes the members that a round has missed, each with the reason. The streaks of all others end. */
  note(missed: ReadonlyMap<MemberId, string>): void {
    const { clock, logger } = this.#driver;
    for (const [id, { isReported }] of this.#streaks) {
      if (missed.has(id)) continue;
      this.#streaks.delete(id);
      if (!isReported) continue;
      const message = `comparisons with member ${this.#driver.nameOf(id)} do not fail here any more`;
      logger.info({ resolved: keyOf(id) }, message);
    }
    for (const [id, reason] of missed) {
      const nowMs = clock.monotonicMs();
      const streak = this.#streaks.get(id) ?? { sinceMs: nowMs, misses: 0, isReported: false };
      this.#streaks.set(id, streak);
      streak.misses += 1;
      if (streak.isReported || streak.misses < missesMin || nowMs - streak.sinceMs < missingMinMs) continue;
      streak.isReported = true;
      logger.warn(
        { standing: keyOf(id) },
        `the records of member ${this.#driver.nameOf(id)} could not be compared with the leader's for a minute or more, so a difference would go unnoticed: ${reason}. Look at that member's log, and replace the member if it does not catch up`,
      );
    }
  }
}

function keyOf(id: MemberId): string {
  return `uncompared-${id.toString(16)}`;
}
