import type { RaftCore } from '@quorate/raft';
import type { Ticker } from './ticker.ts';
import type { Clock } from '../ports.ts';
import { IndexTimes } from './index-times.ts';
import type { Periods } from './periods.ts';

/** The part of the driver that `LogTimes` reads. */
export type TimedDriver = {
  readonly core: Pick<RaftCore, 'state'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly ticker: Ticker;
  readonly store: { readonly appliedIndex: number };
  readonly applier: { readonly longApplies: Periods };
};

/**
 * A feature that records when the entries of this member's log were appended, flushed and committed. It works once for
 * each step of the core, not for each request: only a slow request looks up its entry.
 */
export class LogTimes {
  readonly appended: IndexTimes;
  readonly flushed: IndexTimes;
  readonly committed: IndexTimes;
  readonly longApplies: Periods;
  readonly ticker: Ticker;
  readonly #driver: TimedDriver;

  constructor(driver: TimedDriver) {
    this.#driver = driver;
    this.appended = new IndexTimes(driver.clock);
    this.flushed = new IndexTimes(driver.clock);
    this.committed = new IndexTimes(driver.clock);
    this.longApplies = driver.applier.longApplies;
    this.ticker = driver.ticker;
  }

  /** The first entry that is not applied. Every write without an answer waits at least for this one. */
  get nextIndex(): number {
    return this.#driver.store.appliedIndex + 1;
  }

  stepped(): void {
    const { log, persistence, commit } = this.#driver.core.state;
    this.appended.move(log.lastIndex);
    this.flushed.move(persistence.durableIndex);
    this.committed.move(commit);
  }
}
