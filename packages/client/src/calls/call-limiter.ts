import type { Clock } from '../clock.ts';
import { QuorateError } from '../quorate-error.ts';
import { AdmissionQueue, type CallEnd } from '../waiting/admission-queue.ts';
import type { Deadline } from '../waiting/wait.ts';

const hint =
  'The client makes more calls than the cluster or the link to it takes. Make fewer, or raise timeoutMs.';

/**
 * Limits the calls in flight and the calls in the queue, which is first in, first out.
 *
 * Invariant: a call waits only while all slots are taken.
 */
export class CallLimiter {
  readonly #callsMax: number;
  readonly #queuedMax: number;
  readonly #clock: Clock;
  readonly #admission: AdmissionQueue;
  #limit: number;
  #active = 0;
  /** Set by `close`, and resolved when no call is in flight. */
  #closed: PromiseWithResolvers<void> | null = null;
  /** While calls wait, a round lasts until as many calls have ended as were in flight at its start. */
  #roundSinceMs = 0;
  #roundLeft = 0;
  /** The duration of the previous round. 0 during the first round. */
  #earlierRoundMs = 0;

  constructor(callsMax: number, queuedMax: number, clock: Clock) {
    this.#limit = this.#callsMax = callsMax;
    this.#queuedMax = queuedMax;
    this.#clock = clock;
    this.#admission = new AdmissionQueue(clock, (): QuorateError => {
      const message = `the call cannot be sent in time: ${this.#active} calls are in flight before this one, which was not sent`;
      return new QuorateError('deadline-exceeded', message, { hint });
    });
  }

  get active(): number {
    return this.#active;
  }

  get limit(): number {
    return this.#limit;
  }

  /** Changes the limit. Calls in flight keep their slots. */
  resize(limit: number): void {
    this.#limit = limit;
    this.#admitWaiting();
  }

  /**
   * Takes a slot, which `release` frees again. Returns null if a slot was free, because a promise would cost time.
   * Otherwise returns a promise, which may reject with `client-overloaded`, `client-closed`, `deadline-exceeded` or
   * `cancelled`.
   */
  acquire(deadline: Deadline, signal: AbortSignal | undefined): Promise<void> | null {
    if (this.#closed !== null)
      return Promise.reject(new QuorateError('client-closed', 'the client is closed'));
    if (this.#active < this.#limit) {
      this.#active += 1;
      return null;
    }
    if (this.#admission.size >= this.#queuedMax) {
      const message = `${this.#active} calls are in flight and ${this.#admission.size} wait`;
      return Promise.reject(new QuorateError('client-overloaded', message));
    }
    if (this.#admission.size === 0) this.#beginRound(0);
    return new Promise((resolve) => {
      const wait = this.#admission.add(deadline, resolve);
      if (signal) wait.endWith(signal);
    });
  }

  release(end: CallEnd = 'answered'): void {
    const isAwaited = this.#admission.size > 0;
    if (isAwaited) this.#admission.noteEnd(end, this.#countEnd());
    this.#active -= 1;
    if (isAwaited) this.#admitWaiting();
    if (this.#active === 0) this.#closed?.resolve();
  }

  /** See `AdmissionQueue.expectSlowAnswers`. */
  expectSlowAnswers(): void {
    this.#admission.expectSlowAnswers();
  }

  /** Refuses new and queued calls. Resolves when the calls in flight have settled. */
  async close(): Promise<void> {
    this.#closed ??= Promise.withResolvers();
    this.#admission.refuseAll(
      () => new QuorateError('client-closed', 'the client was closed while the call was queued'),
    );
    if (this.#active > 0) await this.#closed.promise;
  }

  #beginRound(earlierRoundMs: number): void {
    this.#earlierRoundMs = earlierRoundMs;
    this.#roundSinceMs = this.#clock.nowMs();
    this.#roundLeft = this.#active;
  }

  /**
   * Counts a finished call. At the end of a round, returns the estimated time that a call holds its slot. Otherwise
   * returns 0.
   */
  #countEnd(): number {
    if ((this.#roundLeft -= 1) > 0) return 0;
    const earlierMs = this.#earlierRoundMs;
    const roundMs = this.#clock.nowMs() - this.#roundSinceMs;
    this.#beginRound(roundMs);
    // One long round may be due to a past stall, so take the shorter of two, unless overload has lowered the limit.
    return this.#limit < this.#callsMax ? roundMs : Math.min(roundMs, earlierMs);
  }

  #admitWaiting(): void {
    const backlog = this.#admission;
    if (backlog.size === 0) return;
    const nowMs = this.#clock.nowMs();
    while (this.#active < this.#limit) {
      const next = backlog.first;
      if (next === undefined) return;
      if (backlog.release(next, nowMs)) this.#active += 1;
    }
  }
}
