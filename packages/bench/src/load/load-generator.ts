import type { Clock } from '@quorate/client';
import type { Operation, Workload } from '../workload/workload.ts';
import { type LoadFigures, Measurement } from './measurement.ts';
import type { AnswerCounts } from './answer-counts.ts';

/** What the load is for: a cluster, or a simulated one. */
export type Target = {
  /** Sends a request. Resolves when it is answered. */
  send(operation: Operation): Promise<void>;
};

/**
 * When requests begin.
 *
 * - `clients`: each of them waits for its answer before it sends the next request. The slower the cluster, the fewer
 *   requests it gets.
 * - `rate`: requests begin on schedule, whatever happens to earlier ones. Latencies count from the scheduled time, so
 *   they include the delay of all requests that had to wait for a cluster that stood still.
 */
export type Pace =
  | { readonly kind: 'clients'; readonly clients: number }
  | { readonly kind: 'rate'; readonly perSecond: number };

/** A client pauses after a failure, because a call that fails at once would otherwise keep the thread busy. */
const pauseAfterFailureMs = 5;

/** Sends the requests of a workload, and measures them. */
export class LoadGenerator {
  readonly #target: Target;
  readonly #workload: Workload;
  readonly #clock: Clock;
  readonly #timeline: AnswerCounts;
  /** Clients, or single requests of a schedule. */
  readonly #running = new Set<Promise<void>>();
  #cancelTimer: () => void = () => undefined;
  #isStopping = false;
  #measurement = new Measurement(Number.POSITIVE_INFINITY);

  constructor(parts: {
    readonly target: Target;
    readonly workload: Workload;
    readonly clock: Clock;
    readonly timeline: AnswerCounts;
  }) {
    this.#target = parts.target;
    this.#workload = parts.workload;
    this.#clock = parts.clock;
    this.#timeline = parts.timeline;
  }

  start(pace: Pace): void {
    switch (pace.kind) {
      case 'clients':
        for (let client = 0; client < pace.clients; client += 1) this.#track(this.#runClient());
        return;
      case 'rate':
        this.#keepSchedule(this.#clock.nowMs(), 1000 / pace.perSecond, 0);
        return;
    }
  }

  /**
   * Starts a measurement of the requests that begin from now on. Resolves when `requestsMax` of them have begun: the
   * load goes on, but is not measured. If `requestsMax` is Infinity, it never resolves.
   */
  async measure(requestsMax: number): Promise<void> {
    this.#measurement = new Measurement(requestsMax);
    await this.#measurement.spent;
  }

  /** Ends the measurement. Resolves when its requests have ended, and others go on. */
  async takeFigures(): Promise<LoadFigures> {
    const measurement = this.#measurement;
    this.#measurement = new Measurement(Number.POSITIVE_INFINITY);
    return measurement.end();
  }

  /** Begins no more requests. Resolves when all have ended. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#cancelTimer();
    await Promise.all(this.#running);
  }

  async #runClient(): Promise<void> {
    while (!this.#isStopping) {
      const succeeded = await this.#request(this.#clock.nowMs());
      if (!succeeded) {
        await new Promise<void>((resolve) => void this.#clock.setTimer(pauseAfterFailureMs, resolve));
      }
    }
  }

  /** Begins all requests that are due, and sets a timer for the next. `begun` have begun before. */
  #keepSchedule(startMs: number, intervalMs: number, begun: number): void {
    let next = begun;
    const nowMs = this.#clock.nowMs();
    for (; startMs + next * intervalMs <= nowMs; next += 1) {
      this.#track(this.#request(startMs + next * intervalMs));
    }
    const delayMs = startMs + next * intervalMs - nowMs;
    this.#cancelTimer = this.#clock.setTimer(delayMs, () => this.#keepSchedule(startMs, intervalMs, next));
  }

  #track(work: Promise<unknown>): void {
    const tracked = work.then(() => void this.#running.delete(tracked));
    this.#running.add(tracked);
  }

  /** Sends a request that was due at `dueMs`. Resolves to whether it succeeded. */
  async #request(dueMs: number): Promise<boolean> {
    const measurement = this.#measurement;
    const isMeasured = measurement.tryBegin();
    const operation = this.#workload.next();
    try {
      await this.#target.send(operation);
    } catch (error) {
      if (isMeasured) measurement.fail(error);
      return false;
    }
    const nowMs = this.#clock.nowMs();
    this.#workload.answered(operation);
    this.#timeline.record(nowMs);
    if (isMeasured) measurement.succeed(operation.kind, nowMs - dueMs);
    return true;
  }
}
