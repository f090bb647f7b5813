import type { Clock } from '../clock.ts';
import type { CallEnd } from '../waiting/backlog.ts';
import { CallLimiter } from './call-limiter.ts';

/** With so few writes in flight, their time shows the round trip and no queue. The window is never smaller. */
const windowMin = 4;

/** The one write whose time in flight is being measured, and what happens meanwhile. */
type Probe = {
  readonly write: object;
  readonly sinceMs: number;
  readonly timeoutMs: number;
  readonly isAlone: boolean;
  answers: number;
  answeredMs: number;
  longestGapMs: number;
};

/**
 * Limits the writes in flight to what the cluster answers in a sixth of their timeout. An attempt has only half of that
 * timeout if there are several endpoints, and the rest is for errors of the estimate.
 *
 * Writes that were sent wait in queues that the client cannot see: in its socket, on a slow link, or at a server that refuses
 * nothing. If `callsMax` of them take longer than their timeout, each is executed only after it has been given up. So the
 * excess waits here, where it can be refused without an effect.
 *
 * The limit follows from the rate of answers by Little's law. There is none while writes are quick. A slow round trip does not
 * lower it, and neither does a stall, such as a failover.
 */
export class WriteWindow {
  readonly #clock: Clock;
  readonly #callsMax: number;
  readonly #slots: CallLimiter;
  #probe: Probe | null = null;
  /** The time of a write that meets no queue. */
  #roundTripMs = Infinity;
  #measuredMs = 0;

  constructor({ callsMax, clock }: { readonly callsMax: number; readonly clock: Clock }) {
    this.#clock = clock;
    this.#callsMax = callsMax;
    // A write has one of `callsMax` slots before it comes here, which bounds the queue.
    this.#slots = new CallLimiter(callsMax, Infinity, clock);
  }

  /** Like `CallLimiter.acquire`. `write` stands for the write until `release`. */
  acquire(
    write: object,
    deadlineMs: number,
    timeoutMs: number,
    signal: AbortSignal | undefined,
  ): Promise<void> | null {
    if (this.#slots.active === 0 && this.#slots.limit < this.#callsMax) this.#forgetIfOld(timeoutMs);
    const wait = this.#slots.acquire(deadlineMs, signal);
    if (wait !== null) return wait.then(() => this.#measure(write, timeoutMs));
    this.#measure(write, timeoutMs);
    return null;
  }

  release(write: object, end: CallEnd): void {
    const probe = this.#probe;
    if (probe !== null) {
      const nowMs = this.#clock.nowMs();
      probe.longestGapMs = Math.max(probe.longestGapMs, nowMs - probe.answeredMs);
      if (end === 'answered') {
        probe.answers += 1;
        probe.answeredMs = nowMs;
      }
      if (probe.write === write) {
        this.#probe = null;
        this.#measuredMs = nowMs;
        this.#resize(this.#limitAfter(probe, end, nowMs - probe.sinceMs));
      }
    }
    this.#slots.release(end);
  }

  /** Refuses the writes that wait. */
  close(): Promise<void> {
    return this.#slots.close();
  }

  #forgetIfOld(timeoutMs: number): void {
    if (this.#clock.nowMs() - this.#measuredMs > 2 * timeoutMs) this.#resize(this.#callsMax);
  }

  #measure(write: object, timeoutMs: number): void {
    if (this.#probe !== null) return;
    const sinceMs = this.#clock.nowMs();
    const isAlone = this.#slots.active <= windowMin;
    this.#probe = { write, sinceMs, timeoutMs, isAlone, answers: 0, answeredMs: sinceMs, longestGapMs: 0 };
  }

  #limitAfter({ timeoutMs, isAlone, answers, longestGapMs }: Probe, end: CallEnd, tookMs: number): number {
    const { active, limit } = this.#slots;
    if (end === 'unserved') return limit;
    // The round trip becomes longer if the leader moves. One stall must not count as that.
    if (end === 'answered')
      this.#roundTripMs = Math.min(tookMs, isAlone ? 2 * this.#roundTripMs + 1 : this.#roundTripMs);
    const targetMs = Math.max(timeoutMs / 6, end === 'answered' ? 1.5 * this.#roundTripMs : 0);
    const hasRate = tookMs >= targetMs / 4 && longestGapMs < tookMs / 2;
    if (hasRate) return (answers * targetMs) / tookMs;
    // The cluster may be working only for writes that were given up, so that nothing is answered.
    if (end === 'timed-out') return Math.min(limit, active) / 4;
    return tookMs < targetMs / 2 ? 2 * limit : limit + 1;
  }

  #resize(limit: number): void {
    this.#slots.resize(Math.min(this.#callsMax, Math.max(windowMin, Math.ceil(limit))));
  }
}
