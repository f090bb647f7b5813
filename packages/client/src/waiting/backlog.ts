import type { Clock } from '../clock.ts';
import type { QuorateError } from '../quorate-error.ts';
import { Throughput } from './throughput.ts';
import { type Settle, Wait, WaitTimer } from './wait.ts';

/** Words the errors of a queue. All have the code `deadline-exceeded` and the outcome `none`. */
export interface QueueErrors {
  /** The time of a call has run out, or nearly. */
  late(): QuorateError;
  /** The time of a call would run out. */
  hopeless(ahead: number, perSecond: number): QuorateError;
}

/**
 * How a call has ended, as far as that says something about the queues.
 *
 * - `answered`: the cluster has answered it, also if that was a refusal.
 * - `timed-out`: it was sent, and got no answer in time.
 * - `unserved`: it was not sent, was cancelled, or met an outage.
 */
export type CallEnd = 'answered' | 'timed-out' | 'unserved';

/** A call is refused only if it would still be late in a queue that moved so much faster. */
const benefitOfDoubt = 1.25;

/**
 * The calls that wait in one queue. Above its capacity, a queue that only lets calls expire serves each one just before its
 * deadline, so none succeeds. This one keeps its rate by two rules:
 *
 * - A call goes on only with enough time left to get its answer.
 * - While the queue stands, it measures its rate, and refuses the calls whose turn would come too late.
 *
 * No call is refused as it enters, because a program that retries in a loop would then block its own event loop.
 */
export class Backlog {
  readonly #clock: Clock;
  readonly #errors: QueueErrors;
  readonly #waits = new Set<Wait>();
  #timer: WaitTimer | null = null;
  /** Null until a call is answered while others wait. */
  #throughput: Throughput | null = null;
  #hasLastTimedOut = false;

  constructor(clock: Clock, errors: QueueErrors) {
    this.#clock = clock;
    this.#errors = errors;
  }

  get size(): number {
    return this.#waits.size;
  }

  get first(): Wait | undefined {
    return this.#waits.size === 0 ? undefined : this.#waits.values().next().value;
  }

  /** The time between two answers, or 0 if it is not known. */
  get intervalMs(): number {
    return this.#throughput?.intervalMs ?? 0;
  }

  /** `settle` is called amid a change of the queue, so it must not make a call at once. */
  add(deadlineMs: number, settle: Settle): Wait {
    if (this.#waits.size === 0) this.#throughput = null;
    const dueMs = Math.ceil(deadlineMs);
    if (this.#timer?.dueMs !== dueMs || !this.#timer.isRunning)
      this.#timer = new WaitTimer(this.#clock, dueMs, () => this.#errors.late());
    return new Wait(this.#waits, this.#clock.nowMs(), deadlineMs, this.#timer, settle);
  }

  /** Ends a wait whose turn has come. Returns false if the call is refused instead. */
  release(wait: Wait, nowMs: number): boolean {
    const isInTime = wait.deadlineMs - nowMs > this.#marginMs(nowMs - wait.sinceMs);
    wait.end(isInTime ? null : this.#errors.late());
    return isInTime;
  }

  /** Notes the end of a call that the others waited for. It took `serviceMs` after its own wait. */
  noteEnd(end: CallEnd, serviceMs: number): void {
    if (end !== 'unserved') this.#hasLastTimedOut = end === 'timed-out';
    if (end !== 'answered' || this.#waits.size === 0) return;
    const nowMs = this.#clock.nowMs();
    if (this.#throughput === null) this.#throughput = new Throughput(nowMs);
    else if (this.#throughput.count(nowMs, serviceMs)) this.#refuseHopeless(this.#throughput, nowMs);
  }

  refuseAll(toError: () => QuorateError): void {
    for (const wait of this.#waits) wait.end(toError());
  }

  /**
   * The time that a call needs after its wait. It is never more than the wait itself, so a call keeps at least the first half
   * of its time. Without a measurement it is the last fifth of that time, in which no retry begins either.
   */
  #marginMs(waitedMs: number): number {
    if (this.#hasLastTimedOut) return waitedMs;
    const serviceMs = this.#throughput?.serviceMs ?? 0;
    return serviceMs === 0 ? waitedMs / 4 : Math.min(waitedMs, Math.max(2 * serviceMs, waitedMs / 20));
  }

  #refuseHopeless({ intervalMs, serviceMs }: Throughput, nowMs: number): void {
    let ahead = 0;
    for (const wait of this.#waits) {
      const latestMs = wait.deadlineMs - Math.min(2 * serviceMs, (wait.deadlineMs - wait.sinceMs) / 2);
      if (ahead * intervalMs <= benefitOfDoubt * Math.max(0, latestMs - nowMs)) ahead += 1;
      else wait.end(this.#errors.hopeless(ahead, Math.ceil(1_000 / intervalMs)));
    }
  }
}
