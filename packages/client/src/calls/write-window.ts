import type { Clock } from '../clock.ts';
import type { CallEnd } from '../waiting/admission-queue.ts';
import type { Deadline } from '../waiting/wait.ts';
import { CallLimiter } from './call-limiter.ts';

const windowMin = 4;
/** The window stops doubling once writes spend this share of their spare time in queues. */
const queuedShare = 1 / 6;
/** After that, the window gains one slot per this many round trips. */
const slowRounds = 4;
/**
 * If latency jumps by this share of the timeout between two answers, the cause is a stall or a longer route, not a
 * queue.
 */
const jumpShare = 1 / 20;
/**
 * If latency has grown by this share of the timeout without a jump, a queue is growing and writes will soon time out.
 */
const agedShare = 0.3;
/** With more writes in flight than this, a slow write is more likely queued than stuck at a hung member. */
const busyWrites = 16;

/** A write in flight. The window notes when it let the write pass. */
export type WindowedWrite = { admittedMs: number };

/**
 * A congestion window: limits the writes in flight after a write has timed out, was refused as overload, or has aged in
 * a growing queue. Each of these events halves the window, and an answer adds at most one slot.
 *
 * Sent writes wait in queues that the client cannot see: in its socket, on a slow link, or at a server that refuses
 * nothing. If `callsMax` writes take longer than their timeout, each is executed only after the client has given up on
 * it. So the excess waits here, where it can be refused without effect.
 *
 * While the window limits, a slow answer never shrinks it: with a long or uneven round trip, it would never recover.
 */
export class WriteWindow {
  readonly #clock: Clock;
  readonly #callsMax: number;
  readonly #slots: CallLimiter;
  /** The longest timeout of any write since the window was last empty. */
  #timeoutMs = 0;
  /** How long the latest answer took. 0 after a timeout. */
  #latestMs = 0;
  /** The lowest latency since the last outage. */
  #quickestMs = Infinity;
  /** The lowest latency since the last jump: see `jumpShare`. */
  #baseMs = Infinity;
  /** Whether the limit is below `callsMax`. */
  #isLimiting = false;
  #halvedMs = -Infinity;
  #answeredMs = -Infinity;
  /**
   * When a stall was last detected: no write had been answered for half of the timeout. The writes that were in flight
   * then were delayed by the stall.
   */
  #stalledMs = -Infinity;
  /** When the limit was last set. The limit is lifted two timeouts later. */
  #resizedMs = 0;

  constructor({ callsMax, clock }: { readonly callsMax: number; readonly clock: Clock }) {
    this.#clock = clock;
    this.#callsMax = callsMax;
    // A write has one of `callsMax` slots before it comes here, which bounds the queue.
    this.#slots = new CallLimiter(callsMax, Infinity, clock);
  }

  /** Whether writes have lately timed out or were refused, or many are in flight. */
  get isBusy(): boolean {
    return this.#isLimiting || this.#slots.active > busyWrites;
  }

  /** Like `CallLimiter.acquire`. `release` must follow. */
  acquire(write: WindowedWrite, deadline: Deadline, signal: AbortSignal | undefined): Promise<void> | null {
    const slots = this.#slots;
    const { timeoutMs } = deadline;
    write.admittedMs = this.#clock.nowMs();
    if (slots.active === 0 || timeoutMs > this.#timeoutMs) this.#timeoutMs = timeoutMs;
    if (this.#isLimiting && write.admittedMs - this.#resizedMs > 2 * this.#timeoutMs)
      this.#resize(this.#callsMax);
    const wait = slots.acquire(deadline, signal);
    return wait?.then(() => void (write.admittedMs = this.#clock.nowMs())) ?? null;
  }

  /** Halves the window for a write that signals overload. Writes admitted before the halving do not halve it again. */
  halve({ admittedMs }: WindowedWrite): void {
    if (admittedMs <= this.#halvedMs) return;
    this.#halvedMs = this.#clock.nowMs();
    this.#resize(Math.min(this.#slots.limit, this.#slots.active) / 2);
  }

  /**
   * Whether a write whose answer was lost has too little time for another attempt. A new leader that got the whole
   * queue of an overloaded leader would execute each write just after its deadline.
   */
  isTooLate({ deadlineMs, timeoutMs }: Deadline): boolean {
    return this.#isLimiting && deadlineMs - this.#clock.nowMs() < Math.min(this.#latestMs, timeoutMs / 2);
  }

  release(write: WindowedWrite, end: CallEnd): void {
    const nowMs = this.#clock.nowMs();
    const tookMs = nowMs - write.admittedMs;
    const isSilent = Math.min(tookMs, nowMs - this.#answeredMs) > this.#timeoutMs / 2;
    // Only the first timeout without any answer counts as a stall. On a slow link, all writes time out too, but
    // repeatedly.
    if (isSilent && (end === 'answered' || this.#stalledMs <= this.#answeredMs)) this.#stalledMs = nowMs;
    if (end === 'timed-out') this.#noteTimeout(write, tookMs);
    else if (end === 'answered') this.#noteAnswer(write, tookMs, nowMs);
    this.#slots.release(end);
  }

  /** Refuses the writes that wait. */
  close(): Promise<void> {
    return this.#slots.close();
  }

  #noteTimeout(write: WindowedWrite, tookMs: number): void {
    const { active, limit } = this.#slots;
    this.#latestMs = 0;
    // A write with a much shorter timeout must not shrink the window for all writes.
    if (tookMs < this.#timeoutMs / 3) return;
    if (!this.#isLimiting && (active <= windowMin || write.admittedMs < this.#stalledMs)) return;
    if (limit <= windowMin) {
      // No queue of this client explains the timeout, so the round trip may be longer than it was.
      this.#quickestMs = Infinity;
      this.#slots.expectSlowAnswers();
    }
    // The cluster may still work on this write, so do not give its slot to another write.
    this.#resize(Math.min(limit, active - 1));
    this.halve(write);
  }

  #noteAnswer(write: WindowedWrite, tookMs: number, nowMs: number): void {
    this.#answeredMs = nowMs;
    if (tookMs < this.#baseMs || tookMs - this.#latestMs > jumpShare * this.#timeoutMs) this.#baseMs = tookMs;
    this.#latestMs = tookMs;
    this.#quickestMs = Math.min(this.#quickestMs, tookMs);
    if (!this.#isLimiting) {
      if (tookMs - this.#baseMs > agedShare * this.#timeoutMs) this.halve(write);
      return;
    }
    const { active, limit } = this.#slots;
    const hasQueued = tookMs - this.#quickestMs > queuedShare * (this.#timeoutMs - this.#quickestMs);
    if (active >= Math.floor(limit)) this.#resize(limit + (hasQueued ? 1 / (slowRounds * limit) : 1));
  }

  #resize(limit: number): void {
    this.#resizedMs = this.#clock.nowMs();
    this.#isLimiting = Math.max(windowMin, limit) < this.#callsMax;
    this.#slots.resize(Math.min(this.#callsMax, Math.max(windowMin, limit)));
  }
}
