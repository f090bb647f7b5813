import { type Clock, defer } from '../clock.ts';
import { cancelled, QuorateError } from '../quorate-error.ts';
import { KeyQueues } from './key-queues.ts';
import { type Destination, KeyLink, WriteTicket } from './write-ticket.ts';
import { WaitTimer, WriteWait } from './write-wait.ts';
import { hashOf, isRange, type Lane, type Span } from './written-keys.ts';

/** A range is compared with every earlier write. So beyond this many, it first waits for the range so many before it. */
const rangesMax = 128;

type OrderSettings = { readonly clock: Clock; readonly callsMax: number; readonly queuedCallsMax: number };
type Explainer = { waitedTooLong(message: string): QuorateError };

/**
 * Keeps the writes of a client to each key in the order of their calls.
 *
 * One rule holds for first attempts, retries and hedged copies: a write is sent when the write before it has ended, or
 * right behind that write: in the same turn of the event loop, to the same member, and in the same `Lane`. So all writes
 * that have waited for a hot key leave together.
 */
export class WriteOrder {
  /** While a `Reservation` makes a call: its ticket, and whether other writes may travel with that call. */
  reserved: { readonly ticket: WriteTicket; readonly isLast: boolean } | null = null;
  readonly #settings: OrderSettings;
  readonly #endpoints: Explainer;
  readonly #queues = new KeyQueues();
  readonly #withRanges = new Set<WriteTicket>();
  readonly #latestRanges: WriteTicket[] = [];
  /** The keys whose queue of several writes has ended in this turn. Their callers are likely to write again. */
  readonly #hot = new Set<number>();
  #last: WriteTicket | null = null;
  #timer: WaitTimer | null = null;
  #tickets = 0;
  #turn = 0;
  #isTurnEnding = false;
  #isClosed = false;

  constructor(settings: OrderSettings, endpoints: Explainer) {
    this.#settings = settings;
    this.#endpoints = endpoints;
  }

  /** Queues a write. `leave` must follow. */
  enter(spans: readonly Span[], lane: Lane | null): WriteTicket {
    if (this.reserved !== null) {
      const { ticket, isLast } = this.reserved;
      this.reserved = null;
      ticket.users += 1;
      // An adapter writes again if its lease has ended, so only a write that would fail alike may follow.
      const leased = spans.find(({ lease = 0n }) => lease !== 0n);
      if (!isLast || lane === null) ticket.lane = null;
      else ticket.lane = leased === undefined ? lane : `${lane} ${leased.lease}`;
      return ticket;
    }
    const ticket = new WriteTicket();
    ticket.lane = lane;
    for (const span of spans) {
      if (isRange(span))
        (ticket.ranges ??= []).push({
          key: new Uint8Array(span.key),
          rangeEnd: new Uint8Array(span.rangeEnd),
        });
      else this.#queues.append((ticket.links = new KeyLink(ticket, span.key)));
    }
    ticket.earlier = this.#last;
    if (this.#last !== null) this.#last.later = ticket;
    this.#last = ticket;
    this.#tickets += 1;
    if (ticket.ranges !== null) this.#withRanges.add(ticket);
    if (this.#withRanges.size > 0) this.#placeAmongRanges(ticket);
    return ticket;
  }

  leave(ticket: WriteTicket): void {
    ticket.sentTurn = -1;
    if ((ticket.users -= 1) > 0) return;
    const { earlier, later } = ticket;
    if (earlier !== null) earlier.later = later;
    if (later === null) this.#last = earlier;
    else later.earlier = earlier;
    ticket.earlier = ticket.later = null;
    this.#tickets -= 1;
    if (ticket.ranges !== null) {
      this.#withRanges.delete(ticket);
      if (this.#withRanges.size === 0) this.#latestRanges.length = 0;
    }
    ticket.barrier?.barred?.delete(ticket);
    for (let link = ticket.links; link !== null; link = link.sibling) this.#remove(link);
    if (ticket.barred === null) return;
    for (const barred of ticket.barred) {
      const from = barred.isPostponed ? barred.earlier : earlier;
      this.#bar(barred, this.#withRanges.size > 0 ? from : null);
      this.#wake(barred);
    }
    ticket.barred = null;
  }

  /** Whether a key has a write under way, or has just had several. */
  isBusy(key: Uint8Array): boolean {
    const hash = hashOf(key);
    return this.#queues.last(hash) !== null || this.#hot.has(hash);
  }

  /** Whether a write may be sent now to `route`, or with null to some member. `batch` is the one that carries it. */
  maySend(ticket: WriteTicket, route: Destination | null, batch: object | null = null): boolean {
    if (ticket.barrier !== null) return false;
    // A batch is first sent just after the turn in which it was filled.
    const turn = batch !== null && ticket.route === null ? ticket.sentTurn : this.#turn;
    for (let link = ticket.links; link !== null; link = link.sibling) {
      const earlier = link.earlier?.ticket;
      if (earlier === undefined || (batch !== null && earlier.batch === batch)) continue;
      if (ticket.lane === null || earlier.lane !== ticket.lane) return false;
      if (earlier.sentTurn < turn || earlier.route?.connection.isReady === false) return false;
      if (route !== null && earlier.route !== route) return false;
      route = earlier.route;
    }
    return true;
  }

  /** An unfinished write right before this one, on one of its keys. */
  before(ticket: WriteTicket): WriteTicket | null {
    for (let link = ticket.links; link !== null; link = link.sibling)
      if (link.earlier !== null) return link.earlier.ticket;
    return null;
  }

  /** Lets the next writes follow this one. `route` is null while it waits in a batch. */
  sent(ticket: WriteTicket, route: Destination | null): void {
    ticket.sentTurn = this.#turn;
    ticket.route = route;
    this.#endTurnSoon();
    for (let link = ticket.links; link !== null; link = link.sibling)
      if (link.later !== null) this.#wake(link.later.ticket);
  }

  /**
   * Resolves when a change lets the write be sent, which may have passed when the caller goes on. Rejects with
   * `client-closed`, `deadline-exceeded` or `cancelled`.
   */
  wait(ticket: WriteTicket, deadlineMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted === true) return Promise.reject(cancelled(signal, 'none'));
    if (this.#isClosed) return Promise.reject(closed());
    return new Promise((resolve) => {
      const wait = this.beginWait(ticket, deadlineMs, resolve);
      if (signal !== undefined) wait.endWith(signal);
    });
  }

  /** Whether `admit` would let a write wait. */
  delays(ticket: WriteTicket): boolean {
    return !this.maySend(ticket, null) && !this.#isFull && !this.#isClosed;
  }

  /** Like `wait`, without a promise. `resolve` is called amid a change of the queues, so it must not write at once. */
  beginWait(ticket: WriteTicket, deadlineMs: number, resolve: (failure?: Promise<never>) => void): WriteWait {
    return new WriteWait(ticket, deadlineMs, this.#timerFor(Math.ceil(deadlineMs)), resolve);
  }

  /** The first wait of a write, or null if it need not wait. Also rejects with `client-overloaded`. */
  admit(ticket: WriteTicket, deadlineMs: number, signal: AbortSignal | undefined): Promise<void> | null {
    if (this.maySend(ticket, null)) return null;
    if (!this.#isFull) return this.wait(ticket, deadlineMs, signal);
    return Promise.reject(
      new QuorateError('client-overloaded', `${this.#tickets - 1} writes are in flight or wait`),
    );
  }

  /** Rejects the writes that wait. */
  close(): void {
    this.#isClosed = true;
    for (let ticket = this.#last; ticket !== null; ticket = ticket.earlier) ticket.wait?.end(closed());
  }

  get #isFull(): boolean {
    return this.#tickets > this.#settings.callsMax + this.#settings.queuedCallsMax;
  }

  #timerFor(dueMs: number): WaitTimer {
    if (this.#timer?.dueMs === dueMs && this.#timer.isRunning) return this.#timer;
    return (this.#timer = new WaitTimer(this.#settings.clock, dueMs, () =>
      this.#endpoints.waitedTooLong('no answer in time to an earlier write to the same key'),
    ));
  }

  #wake(ticket: WriteTicket): void {
    const { wait } = ticket;
    if (wait !== null && this.maySend(ticket, null) && this.#settings.clock.nowMs() < wait.deadlineMs)
      wait.end(null);
  }

  #placeAmongRanges(ticket: WriteTicket): void {
    if (this.#isFull) {
      // It is about to be refused, so the search would be in vain.
      const [oldest = ticket] = this.#withRanges;
      if (oldest !== ticket) return ticket.waitFor(oldest, true);
    }
    if (ticket.ranges === null) return this.#bar(ticket, this.#lastRangeOver(ticket));
    const old = this.#latestRanges.push(ticket) > rangesMax ? this.#latestRanges.shift() : undefined;
    if (old !== undefined && old.users > 0 && this.#withRanges.size > rangesMax) ticket.waitFor(old, true);
    else this.#bar(ticket, ticket.earlier);
  }

  #remove(link: KeyLink): void {
    const { later } = link;
    this.#queues.remove(link);
    if (later !== null) this.#wake(later.ticket);
    if (later !== null || !link.wasBehind) return;
    this.#hot.add(link.hash);
    this.#endTurnSoon();
  }

  #lastRangeOver(ticket: WriteTicket): WriteTicket | null {
    let last: WriteTicket | null = null;
    for (const other of this.#withRanges) if (other.covers(ticket)) last = other;
    return last;
  }

  /** Finds the barrier of a write, from `other` backwards. */
  #bar(ticket: WriteTicket, other: WriteTicket | null): void {
    while (other !== null && !other.covers(ticket) && !ticket.covers(other)) other = other.earlier;
    ticket.waitFor(other, false);
  }

  #endTurnSoon(): void {
    if (this.#isTurnEnding) return;
    this.#isTurnEnding = true;
    defer(this.#settings.clock, () => {
      this.#isTurnEnding = false;
      this.#turn += 1;
      if (this.#hot.size > 0) this.#hot.clear();
    });
  }
}

function closed(): QuorateError {
  return new QuorateError('client-closed', 'the client is closed');
}
