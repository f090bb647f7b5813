import type { Clock } from '../clock.ts';
import type { QuorateError } from '../quorate-error.ts';
import { type Deadline, type Settle, Wait, WaitTimer } from './wait.ts';

/**
 * How a call has ended, as far as that matters to the queues.
 *
 * - `answered`: the cluster answered the call, even if with a refusal.
 * - `timed-out`: the call was sent, and got no answer in time.
 * - `unserved`: the call was not sent, was cancelled, or failed in an outage.
 */
export type CallEnd = 'answered' | 'timed-out' | 'unserved';

/**
 * A queue of waiting calls, with load shedding. Under overload, a queue that only lets calls expire releases each call
 * just before its deadline, so no call succeeds. This queue keeps its throughput by two rules:
 *
 * - A call is released only if it has enough time left to get its answer.
 * - After a call was too late, new calls wait for at most half of their timeout. The limit is lifted when the queue is
 *   empty and no call has been late for half a timeout. So a burst is served as far as possible, and a lasting overload
 *   leaves time for retries. Once new calls arrive, the limit also applies to the calls that were already waiting,
 *   unless calls were late only before the queue moved, as in a stall.
 *
 * No call is refused as it enters, because a program that retries in a loop would then block its own event loop.
 */
export class AdmissionQueue {
  readonly #clock: Clock;
  readonly #lateError: () => QuorateError;
  readonly #waits = new Set<Wait>();
  #timer: WaitTimer | null = null;
  /** How long the latest call took after its wait. 0 until a call is answered while other calls are waiting. */
  #serviceMs = 0;
  /** When a call was last too late. */
  #lateMs = -Infinity;
  /** Whether the queue was moving at `#lateMs`: a service time had been measured. */
  #wasMoving = false;
  /** Whether new calls have arrived after a call was too late in a moving queue. */
  #isOverloaded = false;

  /** `lateError` has the code `deadline-exceeded` and the outcome `none`. */
  constructor(clock: Clock, lateError: () => QuorateError) {
    this.#clock = clock;
    this.#lateError = lateError;
  }

  get size(): number {
    return this.#waits.size;
  }

  get first(): Wait | undefined {
    return this.#waits.size === 0 ? undefined : this.#waits.values().next().value;
  }

  /** `settle` is called while the queue is being changed, so it must not make a call synchronously. */
  add(deadline: Deadline, settle: Settle): Wait {
    if (this.#waits.size === 0 && this.#clock.nowMs() - this.#lateMs > deadline.timeoutMs / 2) {
      this.#serviceMs = 0;
      this.#lateMs = -Infinity;
    }
    const isAfterLate = this.#lateMs > -Infinity;
    this.#isOverloaded = isAfterLate && this.#wasMoving;
    const dueMs = Math.ceil(deadline.deadlineMs - deadline.timeoutMs / (isAfterLate ? 2 : 20));
    if (this.#timer?.dueMs !== dueMs || !this.#timer.isRunning)
      this.#timer = new WaitTimer(this.#clock, dueMs, () => this.#late());
    return new Wait(this.#waits, deadline, this.#timer, settle);
  }

  /** Ends a wait whose turn has come. Returns false if the call is refused because it has too little time left. */
  release(wait: Wait, nowMs: number): boolean {
    const isInTime = nowMs < this.#latestMs(wait);
    wait.end(isInTime ? null : this.#late());
    return isInTime;
  }

  /**
   * Notes the end of a call that the queued calls were waiting for. `serviceMs` is how long the call took after its own
   * wait, or 0 if that is unknown.
   */
  noteEnd(end: CallEnd, serviceMs: number): void {
    if (end === 'timed-out') this.#noteLate();
    else if (end === 'answered' && serviceMs > 0) this.#serviceMs = serviceMs;
  }

  /** Assumes, until the next measurement, that an answer needs as much time as a call can have. */
  expectSlowAnswers(): void {
    this.#serviceMs = Infinity;
  }

  refuseAll(toError: () => QuorateError): void {
    for (const wait of this.#waits) wait.end(toError());
  }

  #noteLate(): void {
    this.#lateMs = this.#clock.nowMs();
    this.#wasMoving = this.#serviceMs > 0;
  }

  #late(): QuorateError {
    this.#noteLate();
    return this.#lateError();
  }

  /**
   * The latest time at which a call may be released. Without a measured service time, a call needs the last fifth of
   * its timeout, in which no retry would begin either. A long service time may be due to a stall that is over. So it
   * never cuts a call's wait below half of the timeout or, in an overload, below a tenth.
   */
  #latestMs({ deadlineMs, timeoutMs, dueMs }: Wait): number {
    const neededMs = 1.1 * this.#serviceMs || timeoutMs / 5;
    if (this.#isOverloaded) return deadlineMs - Math.min(0.9 * timeoutMs, Math.max(timeoutMs / 2, neededMs));
    return Math.min(dueMs, deadlineMs - Math.min(timeoutMs / 2, neededMs));
  }
}
