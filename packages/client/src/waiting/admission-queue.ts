import type { Clock } from '../clock.ts';
import type { QuorateError } from '../quorate-error.ts';
import { type Deadline, type Settle, Wait, WaitTimer } from './wait.ts';

/**
 * How a call has ended, as far as that says something about the queues.
 *
 * - `answered`: the cluster has answered it, also if that was a refusal.
 * - `timed-out`: it was sent, and got no answer in time.
 * - `unserved`: it was not sent, was cancelled, or met an outage.
 */
export type CallEnd = 'answered' | 'timed-out' | 'unserved';

/**
 * The calls that wait in one queue. Above its capacity, a queue that only lets calls expire serves each one just before its
 * deadline, so none succeeds. This one keeps its rate by two rules:
 *
 * - A call goes on only with enough time left to get its answer.
 * - If calls go on coming after one was too late, all wait for half of their time at most, until the queue is empty and none has
 *   been late for that long. So a burst is served as far as it can be, and a lasting overload leaves time for retries. If calls
 *   were late only before the queue moved, as in a stall, those that wait already keep their time.
 *
 * No call is refused as it enters, because a program that retries in a loop would then block its own event loop.
 */
export class AdmissionQueue {
  readonly #clock: Clock;
  readonly #lateError: () => QuorateError;
  readonly #waits = new Set<Wait>();
  #timer: WaitTimer | null = null;
  /** How long the latest call took after its wait. 0 until a call is answered while others wait. */
  #serviceMs = 0;
  /** When a call was last too late. */
  #lateMs = -Infinity;
  /** Whether the queue had moved by then. */
  #wasMoving = false;
  /** Whether calls have gone on coming after one was too late in a moving queue. */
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

  /** `settle` is called amid a change of the queue, so it must not make a call at once. */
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

  /** Ends a wait whose turn has come. Returns false if the call is refused instead. */
  release(wait: Wait, nowMs: number): boolean {
    const isInTime = nowMs < this.#latestMs(wait);
    wait.end(isInTime ? null : this.#late());
    return isInTime;
  }

  /** Notes the end of a call that the others waited for. It took `serviceMs` after its own wait, or 0 if that is unknown. */
  noteEnd(end: CallEnd, serviceMs: number): void {
    if (end === 'timed-out') this.#noteLate();
    else if (end === 'answered' && serviceMs > 0) this.#serviceMs = serviceMs;
  }

  /** Until the next measurement, an answer is taken to need all the time that a call can have. */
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
   * The last moment at which a call may go on. Without a measurement it loses the last fifth of its time, in which no retry begins
   * either. A slow answer may have met a stall that is over, so it costs no call the first half, or in an overload the first tenth.
   */
  #latestMs({ deadlineMs, timeoutMs, dueMs }: Wait): number {
    const neededMs = 1.1 * this.#serviceMs || timeoutMs / 5;
    if (this.#isOverloaded) return deadlineMs - Math.min(0.9 * timeoutMs, Math.max(timeoutMs / 2, neededMs));
    return Math.min(dueMs, deadlineMs - Math.min(timeoutMs / 2, neededMs));
  }
}
