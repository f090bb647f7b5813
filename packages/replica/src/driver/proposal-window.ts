import type { MonotonicMs } from '@quorate/raft';
import type { Clock } from '../ports.ts';
import { FairQueue } from './fair-queue.ts';
import { type Mark, windowMinBytes, WindowSize } from './window-size.ts';

/** The room beside a full window for the small writes of callers with nothing queued, which then need no turn. */
const spareMaxBytes = 16 * 1024;
const smallMaxBytes = 4096;
/** Without a queue nothing waits for a flight, so it gets this long before it counts as lost. */
const idleTimeoutMs = 10_000;
/** A full window is proposed in at least this many batches. */
const batchesMin = 8;

export type WindowedWrite = {
  readonly sequence: number;
  readonly bytes: number;
  /** In whose turn the write enters the window. A write without a caller bypasses the window. */
  readonly caller: object | undefined;
};

/** A write in the window. `number` gives the order of entry. */
type Flight = Mark & {
  readonly number: number;
  readonly bytes: number;
  readonly isSpare: boolean;
  /** Whether less than `windowMinBytes` were ahead of it. */
  readonly isFirst: boolean;
};

/**
 * Limits the bytes that this member's clients have on their way through the log (see `WindowSize`). Further writes queue
 * before the window, where callers take turns. The writes of one caller enter in order.
 *
 * Nothing overtakes an entry in the log or on a link between members. So without the window, each heartbeat, and with it
 * each renewal and linearizable read, would wait for all that one client has sent. So would the writes of other clients.
 *
 * A write stays in the window when its caller gives up, because the cluster still works on it. The loss of a forwarded
 * write is never reported, so a write counts as lost when a later one is applied, or when none is applied for long.
 */
export class ProposalWindow<Write extends WindowedWrite> {
  /** The number of writes that wait before the window. Only the window may set this field. */
  queued = 0;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #maxBytes: number;
  readonly #size = new WindowSize();
  readonly #queue = new FairQueue<Write>();
  /** By sequence number, in the order of entry. */
  readonly #flights = new Map<number, Flight>();
  #entered = 0;
  /** No flight entered before this time. */
  #oldestMs: MonotonicMs = 0;
  /** The size of the flights in the window itself, and of those in the spare room. */
  #bytes = 0;
  #spareBytes = 0;
  /** Of the batch that is being applied: the size of its flights, the last one, and the last one with `isFirst`. */
  #batchBytes = 0;
  #batchLast: Flight | null = null;
  #batchFirst: Flight | null = null;
  /** The flights up to this number have waited for a leader, so their times say nothing about the cluster's speed. */
  #interruptedNumber = 0;
  /** The last tick at which the window was empty or a flight had been applied, and whether one was applied since. */
  #progressMs: MonotonicMs = 0;
  #hasProgress = false;

  /** Only simulations set `maxBytes`, so that a few writes fill the window. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, maxBytes = Infinity) {
    this.#clock = clock;
    this.#maxBytes = maxBytes;
  }

  /**
   * A batch is acknowledged as a whole. If it filled the window, the link would be idle while the acknowledgement is on
   * its way.
   */
  get batchMaxBytes(): number {
    return this.queued === 0 ? Infinity : this.#size.bytes / batchesMin;
  }

  /** How long the latest applied write was in the window, or how long the window waited before it gave up its writes. */
  get tookMs(): number {
    return this.#size.tookMs;
  }

  /** Returns whether the write may be proposed now. If not, it is queued until `next` returns it. */
  add(write: Write): boolean {
    const { caller } = write;
    if (caller === undefined) return true;
    const hasRoom = this.queued === 0 && this.#hasRoom;
    if (hasRoom || this.#fitsSpare(caller, write.bytes)) {
      this.#enter(write, !hasRoom);
      return true;
    }
    this.#queue.add(caller, write);
    this.queued += 1;
    return false;
  }

  /** Lets the next queued write enter, and returns it. Undefined if none is queued, or the window is full. */
  next(): Write | undefined {
    const write = this.#hasRoom ? this.#queue.next() : undefined;
    if (write === undefined) return undefined;
    this.unqueue(write);
    this.#enter(write, false);
    return write;
  }

  /** Removes a write from the queue. Returns false if it was not queued. */
  unqueue(write: Write): boolean {
    const wasQueued = write.caller !== undefined && this.#queue.remove(write.caller, write);
    if (wasQueued) this.queued -= 1;
    return wasQueued;
  }

  /** Removes a write from the window that is in no log. */
  dropped(sequence: number): void {
    const flight = this.#flights.get(sequence);
    if (flight !== undefined) this.#leave(sequence, flight);
  }

  /** Called for each applied write of this member. `batchApplied` must follow. */
  applied(sequence: number): void {
    const flight = this.#flights.get(sequence);
    if (flight === undefined) return;
    this.#leave(sequence, flight);
    this.#batchBytes += flight.bytes;
    this.#batchLast = flight;
    if (flight.isFirst) this.#batchFirst = flight;
  }

  /** Called with the size of the applied entries of all members. */
  batchApplied(bytes: number, nowMs: MonotonicMs): void {
    const size = this.#size;
    const first = this.#batchFirst;
    const last = this.#batchLast;
    size.count(bytes, this.#batchBytes, nowMs);
    if (last === null) return;
    this.#batchBytes = 0;
    this.#batchFirst = this.#batchLast = null;
    this.#hasProgress = true;
    this.#oldestMs = last.atMs;
    if (this.#flights.size > 0) this.#forget(last.number);
    if (last.number <= this.#interruptedNumber) return;
    if (first !== null && first.number > this.#interruptedNumber) size.measureLatency(first, nowMs);
    if (!last.isFirst && !last.isSpare) size.drainIfSlow(last, nowMs);
    size.measureThroughput(last, nowMs);
  }

  /** Called while there is no leader, and when a new one has begun. */
  interrupt(): void {
    this.#interruptedNumber = this.#entered;
    this.#hasProgress = true;
    this.#size.cancelDrain();
  }

  tick(nowMs: MonotonicMs): void {
    const size = this.#size;
    const oldest = this.#flights.values().next().value;
    if (oldest === undefined || this.#hasProgress) this.#progressMs = nowMs;
    this.#hasProgress = false;
    if (oldest === undefined) {
      if (this.queued === 0) size.endDrain(nowMs);
    } else if (this.queued > 0 && nowMs - this.#progressMs > size.timeoutMs) {
      // Only a later write can show whether the earlier ones are lost. They may just be slow, so the timeout grows, and
      // the drain lets few writes follow them.
      size.drainIfSlow(oldest, nowMs);
      size.tookMs = nowMs - this.#progressMs;
      this.#forget(this.#entered);
      this.#progressMs = nowMs;
    } else if (nowMs - this.#progressMs > Math.max(idleTimeoutMs, size.timeoutMs)) {
      this.#forget(this.#entered);
    } else if (this.#bytes > windowMinBytes && oldest.number > this.#interruptedNumber) {
      size.drainIfSlow(oldest, nowMs);
    }
  }

  /** Two writes always fit, however large, so that one is transferred while the other is flushed. */
  get #hasRoom(): boolean {
    const bytes = this.#bytes;
    if (bytes < this.#maxBytes && (bytes < windowMinBytes || bytes < this.#size.bytes)) return true;
    return this.#flights.size < 2 && !this.#size.isDraining;
  }

  #fitsSpare(caller: object, bytes: number): boolean {
    const hasRoom = this.#spareBytes + bytes <= Math.min(spareMaxBytes, this.#maxBytes);
    return hasRoom && bytes <= smallMaxBytes && !this.#queue.has(caller);
  }

  #enter({ sequence, bytes }: Write, isSpare: boolean): void {
    const atMs = this.#clock.monotonicMs();
    if (this.#flights.size === 0) this.#oldestMs = atMs;
    this.#flights.set(sequence, {
      atMs,
      aheadMs: atMs - this.#oldestMs,
      appliedBytes: this.#size.appliedBytes,
      weightedBytes: this.#size.weightedBytes,
      number: (this.#entered += 1),
      bytes,
      isSpare,
      isFirst: this.#bytes < windowMinBytes,
    });
    if (isSpare) this.#spareBytes += bytes;
    else this.#bytes += bytes;
  }

  #leave(sequence: number, { bytes, isSpare }: Flight): void {
    this.#flights.delete(sequence);
    if (isSpare) this.#spareBytes -= bytes;
    else this.#bytes -= bytes;
  }

  /** Takes the flights up to this number for lost. */
  #forget(upToNumber: number): void {
    for (const [sequence, flight] of this.#flights) {
      if (flight.number > upToNumber) return;
      this.#leave(sequence, flight);
    }
  }
}
