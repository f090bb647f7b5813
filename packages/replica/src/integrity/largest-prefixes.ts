import { thisMember } from '@quorate/kv';
import { AlarmType, UsageRequest, type UsageResponse } from '@quorate/protocol';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';

type Source = Pick<Driver, 'clock' | 'store' | 'readTurns'>;

/** How long a measurement is used although the store has changed, in milliseconds. */
const keptMs = 60_000;
const measurementMaxMs = 600_000;

/**
 * The three largest prefixes, which explain the alarm NOSPACE. Every refused client may ask for them, and a measurement
 * reads the whole store, so all callers share one measurement.
 */
export class LargestPrefixes implements Feature {
  readonly #driver: Source;
  #last: { readonly usage: Promise<UsageResponse>; untilMs: number } | null = null;

  constructor(driver: Source) {
    this.#driver = driver;
  }

  /** Discards the measurement once the alarm is cleared, because the next alarm may have other causes. */
  ticked(): void {
    if (this.#last === null || this.#last.untilMs === Infinity) return;
    if (!this.#driver.store.alarms().some(({ alarm }) => alarm === AlarmType.NOSPACE)) this.#last.untilMs = 0;
  }

  /** Rejects like `ReadTurns.run`. The caller checks who may know the result. */
  async read(): Promise<UsageResponse> {
    const { clock, store, readTurns } = this.#driver;
    const nowMs = clock.monotonicMs();
    if (this.#last !== null && nowMs < this.#last.untilMs) return this.#last.usage;
    const { revision } = store;
    const read = store.reads.usage(UsageRequest.create({ limit: 3 }), { revision, windowMs: 0 }, thisMember);
    const last = { usage: readTurns.run(read, { deadlineMs: nowMs + measurementMaxMs }), untilMs: Infinity };
    this.#last = last;
    let lastsMs = 0;
    try {
      const usage = await last.usage;
      lastsMs = keptMs;
      return usage;
    } finally {
      last.untilMs = clock.monotonicMs() + lastsMs;
    }
  }
}
