import type { Clock } from './ports.ts';

/** The state of a queue when a request entered it. */
export type QueueTicket = { readonly workedMs: number; readonly served: number };

/**
 * A gap between two served requests counts as work up to this long, or up to the sampled wait if that is longer. The
 * rest is a stall.
 */
const pauseMaxMs = 250;
/** A shorter wait, or one in which fewer requests were served, shows the latency of the service and not its rate. */
const sampleMinMs = 100;
const sampleMinServed = 8;
/** An overload is over when nothing was refused for so long. Clients that try other members come back sooner. */
const calmMs = 10_000;

/**
 * Decides whether a request enters a queue. A queue that takes more than it serves, and serves the oldest first, soon
 * works only for requests whose deadline passes meanwhile. Load shedding keeps the throughput, and refuses the excess
 * at once.
 *
 * The expected wait is the number of requests ahead, times the service time per request during the last sampled wait. A
 * request's budget is the time left until its deadline. Stalls do not count, so an election refuses nothing. The queue
 * is in one of two states:
 *
 * - *Normal*: it refuses a request only if the request would miss its deadline, and others have already waited for a
 *   quarter of its budget. So a burst is served if it can be. A refusal or a timeout begins an overload.
 * - *Overloaded*: it keeps the wait at a third of the budget that was too short. That leaves room for errors of the
 *   estimate, and for retries and calls of several steps. A request with more than twice that budget is treated as
 *   normal.
 */
export class LoadShedder {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #size = 0;
  #served = 0;
  /** The time that the service has worked, without idle times and stalls, as of `#progressMs`. */
  #workedMs = 0;
  #progressMs = 0;
  /** The working time that the last request has waited, and how many were served in it. */
  #sampleMs = 0;
  #sampleServed = 0;
  /**
   * The last request that found the queue empty, and when it entered. The wait of such a request is the base latency,
   * which no load shedding can reduce.
   */
  #first: QueueTicket | null = null;
  #firstMs = 0;
  #latencyMs = 0;
  /** The longest budget that was too short for the wait, in this overload. */
  #tooShortMs = 0;
  #refusedMs = -Infinity;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** The number of requests that have entered and not left. */
  get size(): number {
    return this.#size;
  }

  /** The longest budget that was too short in the current overload. Null if there is no overload. */
  get tooShortMs(): number | null {
    const isOverloaded = this.#tooShortMs > 0 && this.#clock.monotonicMs() - this.#refusedMs <= calmMs;
    return isOverloaded ? this.#tooShortMs : null;
  }

  /** Whether a request must be refused. `ahead` is the number of requests that would be served before it. */
  refuses(deadlineMs: number, ahead = this.#size): boolean {
    if (this.#sampleMs < sampleMinMs || this.#sampleServed === 0 || ahead === 0) return false;
    const nowMs = this.#clock.monotonicMs();
    const leftMs = deadlineMs - nowMs;
    const waitMs = (ahead * this.#sampleMs) / this.#sampleServed;
    if (nowMs - this.#refusedMs > calmMs) this.#tooShortMs = 0;
    if (this.#tooShortMs > 0 && leftMs <= 2 * this.#tooShortMs) {
      const waitMaxMs = Math.min(Math.max(this.#tooShortMs / 3, 2 * this.#latencyMs), leftMs * 0.75);
      // A few requests may all be served in one batch. Refusing them on an estimate would keep the queue short, and so
      // keep the estimate wrong.
      const isShort = ahead < 2 * sampleMinServed && this.#sampleMs <= waitMaxMs;
      if (waitMs <= waitMaxMs || isShort) return false;
    } else {
      const isKnown = this.#sampleServed >= sampleMinServed && this.#sampleMs >= leftMs / 4;
      // While nothing queues, the sample shows the latency and the rate of arrivals, and not what the service could do.
      const hasQueue = this.#sampleMs > 2 * this.#latencyMs;
      if (waitMs <= leftMs || !isKnown || !hasQueue) return false;
    }
    if (waitMs > leftMs) this.#tooShortMs = Math.max(this.#tooShortMs, leftMs);
    this.#refusedMs = nowMs;
    return true;
  }

  /** `serve` or `drop` must follow. */
  enter(): QueueTicket {
    const ticket = { workedMs: this.#workedMs, served: this.#served };
    if (this.#size === 0) {
      const nowMs = this.#clock.monotonicMs();
      const isOutdated = nowMs - this.#progressMs > this.#sampleMs && nowMs - this.#refusedMs > calmMs;
      if (isOutdated) this.#sampleMs = 0;
      // Otherwise an overload would refuse a part of each later burst, and so never end.
      if (nowMs - this.#progressMs > this.#tooShortMs / 2) this.#tooShortMs = 0;
      this.#progressMs = nowMs;
      this.#first = ticket;
      this.#firstMs = nowMs;
    }
    this.#size += 1;
    return ticket;
  }

  /** Called when the work for a request is done. */
  serve(ticket: QueueTicket): void {
    const nowMs = this.#clock.monotonicMs();
    this.#workedMs += Math.min(nowMs - this.#progressMs, Math.max(pauseMaxMs, this.#sampleMs));
    this.#progressMs = nowMs;
    this.#served += 1;
    this.#size -= 1;
    this.#sample(ticket);
    // One stall must not count as the latency.
    if (ticket === this.#first)
      this.#latencyMs = Math.min(nowMs - this.#firstMs, 2 * this.#latencyMs + pauseMaxMs);
  }

  /** Called when a request leaves without its result. */
  drop(ticket: QueueTicket): void {
    this.#size -= 1;
    // If all requests miss their deadlines, only the dropped requests can show how long the wait is.
    if (this.#workedMs - ticket.workedMs >= this.#sampleMs) this.#sample(ticket);
  }

  /** Called when the deadline of a request has passed. That begins an overload, unless the service has stalled. */
  noteTimeout({ workedMs, served }: QueueTicket): void {
    if (this.#served - served < sampleMinServed) return;
    this.#tooShortMs = Math.max(this.tooShortMs ?? 0, this.#workedMs - workedMs);
    this.#refusedMs = this.#clock.monotonicMs();
  }

  #sample({ workedMs, served }: QueueTicket): void {
    this.#sampleMs = this.#workedMs - workedMs;
    this.#sampleServed = this.#served - served;
  }
}
