import type { Histogram } from '@quorate/api';
import type { Sample } from '@quorate/protocol';
import type { Clock, Replica, Timer } from '@quorate/replica';
import { IntervalDurations } from './interval-durations.ts';

/** The sources of the samples. All of these values are counted for the metrics anyway. */
export type MetricsHistorySources = {
  /** Puts and deletions that the member has applied since its start. */
  readonly changes: () => number;
  /** The latencies of client writes, client reads and log flushes, in seconds. */
  readonly writes: Histogram;
  readonly reads: Histogram;
  readonly flushes: Histogram;
  /** The current term and leader. */
  readonly status: () => Pick<ReturnType<Replica['status']>, 'term' | 'leader'>;
};

const intervalMs = 2_000;
/** Ten minutes. */
export const samplesMax = 300;

/** Remembers what the member did in the last ten minutes. */
export class MetricsHistory {
  readonly #clock: Clock;
  readonly #sources: MetricsHistorySources;
  readonly #writes: IntervalDurations;
  readonly #reads: IntervalDurations;
  readonly #flushes: IntervalDurations;
  readonly #samples: Sample[] = [];
  #changes: number;
  #sinceMs: number;
  #timer: Timer;

  /** Begins to take samples, until `stop`. */
  constructor(clock: Clock, sources: MetricsHistorySources) {
    this.#clock = clock;
    this.#sources = sources;
    this.#writes = new IntervalDurations(sources.writes);
    this.#reads = new IntervalDurations(sources.reads);
    this.#flushes = new IntervalDurations(sources.flushes);
    this.#changes = sources.changes();
    this.#sinceMs = clock.monotonicMs();
    this.#timer = this.#sampleLater();
  }

  /** The latest samples, oldest first. */
  latest(count: number): readonly Sample[] {
    return count === 0 ? [] : this.#samples.slice(-count);
  }

  stop(): void {
    this.#timer.cancel();
  }

  #sampleLater(): Timer {
    return this.#clock.setTimer(intervalMs, () => {
      this.#timer = this.#sampleLater();
      this.#sample();
    });
  }

  #sample(): void {
    const nowMs = this.#clock.monotonicMs();
    const changes = this.#sources.changes();
    const { term, leader } = this.#sources.status();
    if (this.#samples.length === samplesMax) this.#samples.shift();
    this.#samples.push({
      endMs: Math.round(this.#clock.wallMs()),
      lengthMs: Math.round(nowMs - this.#sinceMs),
      changes: changes - this.#changes,
      writes: this.#writes.next(),
      reads: this.#reads.next(),
      flushes: this.#flushes.next(),
      term,
      leader: leader ?? 0n,
    });
    this.#changes = changes;
    this.#sinceMs = nowMs;
  }
}
