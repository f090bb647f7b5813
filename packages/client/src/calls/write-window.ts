import type { Clock } from '../clock.ts';
import type { CallEnd } from '../waiting/backlog.ts';
import type { Deadline } from '../waiting/wait.ts';
import { CallLimiter } from './call-limiter.ts';

const windowMin = 4;
/** The factor by which two measurements must differ to be compared. */
const clearChange = 1.25;

/** The one write whose time in flight is being measured, and what happens meanwhile. */
type Probe = {
  readonly write: object;
  readonly sinceMs: number;
  /** The longest timeout of the writes that begin meanwhile, so that an impatient one does not limit the others. */
  timeoutMs: number;
  /** The writes in flight when it began, with itself. */
  readonly ahead: number;
  /** Whether it took the last slot. Only such a write shows that the window may grow. */
  readonly hasFilled: boolean;
  answers: number;
  timeouts: number;
  hasRefusal: boolean;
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
 * lower it, and neither does a stall that writes outlast, such as a failover.
 */
export class WriteWindow {
  readonly #clock: Clock;
  readonly #callsMax: number;
  readonly #slots: CallLimiter;
  #probe: Probe | null = null;
  /** Whether slow writes are slow because of a queue, and the probe with which the next one is compared to tell that. */
  #meetsQueue = false;
  #reference = { ahead: 1, tookMs: 1 };
  /** The quickest probe since the window began to limit, or was smallest. */
  #quickestMs = 0;
  /** When the limit was last set. It is forgotten two timeouts later. */
  #resizedMs = 0;

  constructor({ callsMax, clock }: { readonly callsMax: number; readonly clock: Clock }) {
    this.#clock = clock;
    this.#callsMax = callsMax;
    // A write has one of `callsMax` slots before it comes here, which bounds the queue.
    this.#slots = new CallLimiter(callsMax, Infinity, clock);
  }

  /** Whether writes have lately met a queue. */
  get isLimiting(): boolean {
    return this.#slots.limit < this.#callsMax;
  }

  /** Like `CallLimiter.acquire`. `write` stands for the write until `release`. */
  acquire(write: object, deadline: Deadline, signal: AbortSignal | undefined): Promise<void> | null {
    const slots = this.#slots;
    const { timeoutMs } = deadline;
    const mayForget = this.isLimiting && slots.active < slots.limit;
    if (mayForget && this.#clock.nowMs() - this.#resizedMs > 2 * timeoutMs) this.#resize(this.#callsMax);
    const wait = slots.acquire(deadline, signal);
    if (wait !== null) return wait.then(() => this.#measure(write, timeoutMs));
    this.#measure(write, timeoutMs);
    return null;
  }

  /** A member has refused an attempt as too much. The writes that follow it on its keys are refused too, and all come again. */
  noteRefusal(): void {
    const probe = this.#probe;
    if (probe?.hasRefusal !== false) return;
    probe.hasRefusal = true;
    this.#resize(Math.min(this.#slots.limit, this.#slots.active) / 2);
  }

  release(write: object, end: CallEnd): void {
    const probe = this.#probe;
    if (probe !== null) {
      if (end === 'answered') probe.answers += 1;
      else if (end === 'timed-out') probe.timeouts += 1;
      if (probe.write === write) this.#judge(probe, end);
    }
    this.#slots.release(end);
  }

  /** Refuses the writes that wait. */
  close(): Promise<void> {
    return this.#slots.close();
  }

  #measure(write: object, timeoutMs: number): void {
    const { active, limit } = this.#slots;
    const hasFilled = active >= limit;
    const probe = this.#probe;
    if (probe !== null && timeoutMs > probe.timeoutMs) probe.timeoutMs = timeoutMs;
    if (probe !== null && (!hasFilled || probe.hasFilled || probe.hasRefusal)) return;
    const sinceMs = this.#clock.nowMs();
    this.#probe = {
      write,
      sinceMs,
      timeoutMs,
      ahead: active,
      hasFilled,
      answers: 0,
      timeouts: 0,
      hasRefusal: false,
    };
  }

  #judge(probe: Probe, end: CallEnd): void {
    const { active, limit } = this.#slots;
    const tookMs = Math.max(1, this.#clock.nowMs() - probe.sinceMs);
    // By this factor the probe could have taken longer.
    const room = probe.timeoutMs / 6 / tookMs;
    this.#probe = null;
    if (end === 'unserved' || probe.hasRefusal) return;
    if (end === 'timed-out') {
      // A few may be impatient writes. If there is no answer at all, the cluster may be working for writes that were given up.
      if (probe.timeouts >= windowMin)
        this.#resize(Math.min(Math.min(limit, active) / 4, (probe.answers || Infinity) * room));
      return;
    }
    this.#compare(probe, tookMs);
    this.#quickestMs = this.isLimiting && limit > windowMin ? Math.min(this.#quickestMs, tookMs) : tookMs;
    // A queue that many clients share hardly follows the writes of one, but it is slower than it has been.
    const isShared = probe.hasFilled && tookMs > 2 * this.#quickestMs;
    if ((this.#meetsQueue || isShared) && room < 2) this.#resize(probe.ahead * room);
    else if (probe.hasFilled) this.#resize(limit * (room > 1 ? 2 : clearChange));
  }

  /** In a queue, the time of a write grows with the writes ahead of it. A long round trip or a stall does not depend on them. */
  #compare({ ahead, hasFilled }: Probe, tookMs: number): void {
    const more = Math.log(ahead / this.#reference.ahead);
    const longer = Math.log(tookMs / this.#reference.tookMs);
    if (Math.abs(more) >= Math.log(clearChange))
      this.#meetsQueue = longer / more > 0.5 && (hasFilled || longer / more < 3);
    else if (Math.abs(longer) < Math.log(clearChange)) return;
    else if (!hasFilled) this.#meetsQueue = false;
    this.#reference = { ahead, tookMs };
  }

  #resize(limit: number): void {
    this.#resizedMs = this.#clock.nowMs();
    this.#slots.resize(Math.min(this.#callsMax, Math.max(windowMin, Math.ceil(limit))));
  }
}
