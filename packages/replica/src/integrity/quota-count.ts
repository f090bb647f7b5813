import { thisMember, toBytes } from '@quorate/kv';
import { QuotaChange } from '@quorate/protocol';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';

/** The steps that are in the log at the same time. Several hide the round trip, and few keep other writes quick. */
const stepsInFlightMax = 4;
/** The time limit of a step, in milliseconds. */
const attemptMs = 5_000;

/**
 * The leader completes the first count of new quotas. The state machine has the count's position, so a new leader
 * continues it, and a step that is lost, repeated or late does no harm.
 */
export class QuotaCount implements Feature {
  readonly #driver: Driver;
  #stepsInFlight = 0;
  /** The quotas take turns, so that a small prefix does not wait for the count of a large one. */
  #turns: Iterator<string, undefined> | null = null;

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  ticked(): void {
    const { core, store } = this.#driver;
    if (core.role !== 'leader') return;
    const { uncounted } = store.quotas;
    if (uncounted.size === 0 || this.#driver.isStopped) return;
    while (this.#stepsInFlight < stepsInFlightMax) {
      const prefix = this.#turns?.next().value;
      if (prefix === undefined) this.#turns = uncounted.values();
      else this.#proposeStep(prefix);
    }
  }

  /** After a failure, the next tick tries again. */
  #proposeStep(prefix: string): void {
    const { clock, logger } = this.#driver;
    const quotaChange = QuotaChange.create({ prefix: toBytes(prefix), onlyCounts: true });
    const call = { deadlineMs: clock.monotonicMs() + attemptMs, author: thisMember };
    this.#stepsInFlight += 1;
    this.#driver.propose({ $case: 'quotaChange', quotaChange }, call).then(
      () => {
        this.#stepsInFlight -= 1;
        this.ticked();
      },
      (error: unknown) => {
        this.#stepsInFlight -= 1;
        logger.debug({ err: error }, 'could not count the keys of a quota yet');
      },
    );
  }
}
