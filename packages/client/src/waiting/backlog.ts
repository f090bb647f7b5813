import type { Clock } from '../clock.ts';
import type { QuorateError } from '../quorate-error.ts';
import { Throughput } from './throughput.ts';
import { type Deadline, type Settle, Wait, WaitTimer } from './wait.ts';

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
 * deadline, so none succeeds. This one keeps its rate by three rules:
 *
 * - A call goes on only with enough time left to get its answer.
 * - While the queue stands, it measures its rate, and refuses the calls whose turn would come too late.
 * - Once a call was too late, those that come afterwards wait for half of their time at most, until the queue runs empty. So a
 *   burst is served as far as it can be, and a lasting overload leaves time for retries.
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
  #isOverloaded = false;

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

  /** `settle` is called amid a change of the queue, so it must not make a call at once. */
  add(deadline: Deadline, settle: Settle): Wait {
    if (this.#waits.size === 0) {
      this.#throughput = null;
      this.#isOverloaded = false;
    }
    const dueMs = Math.ceil(deadline.deadlineMs - deadline.timeoutMs / (this.#isOverloaded ? 2 : 20));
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

  /** Notes the end of a call that the others waited for. It took `serviceMs` after its own wait, or was one of so many `inFlight`. */
  noteEnd(end: CallEnd, serviceMs: number, inFlight = 0): void {
    if (end === 'timed-out') this.#isOverloaded = true;
    if (end !== 'answered' || this.#waits.size === 0) return;
    const nowMs = this.#clock.nowMs();
    if (this.#throughput === null) this.#throughput = new Throughput(nowMs);
    else if (this.#throughput.count(nowMs, serviceMs, inFlight))
      this.#refuseHopeless(this.#throughput, nowMs);
  }

  refuseAll(toError: () => QuorateError): void {
    for (const wait of this.#waits) wait.end(toError());
  }

  #late(): QuorateError {
    this.#isOverloaded = true;
    return this.#errors.late();
  }

  /**
   * The last moment at which a call may go on. It keeps at least the first half of its time. Without a measurement it loses the
   * last fifth, in which no retry begins either.
   */
  #latestMs({ deadlineMs, timeoutMs, dueMs }: Wait): number {
    const neededMs = 1.1 * (this.#throughput?.serviceMs ?? 0) || timeoutMs / 5;
    return Math.min(dueMs, deadlineMs - Math.min(timeoutMs / 2, neededMs));
  }

  #refuseHopeless({ intervalMs, serviceMs }: Throughput, nowMs: number): void {
    let ahead = 0;
    for (const wait of this.#waits) {
      // All calls in flight may be answered in the next moment.
      if (ahead * intervalMs - serviceMs <= benefitOfDoubt * Math.max(0, this.#latestMs(wait) - nowMs)) {
        ahead += 1;
      } else {
        this.#isOverloaded = true;
        wait.end(this.#errors.hopeless(ahead, Math.ceil(1_000 / intervalMs)));
      }
    }
  }
}
