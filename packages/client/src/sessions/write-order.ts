import { type Clock, defer } from '../clock.ts';
import { cancelled, QuorateError } from '../quorate-error.ts';
import type { Credentials } from '../transport/connection.ts';
import { AdmissionQueue, type CallEnd } from '../waiting/admission-queue.ts';
import type { Deadline, Settle, Wait } from '../waiting/wait.ts';
import type { WriteId } from './client-session.ts';
import { type Departure, isBefore, mayFollow, predecessorsOf } from './following.ts';
import { KeyQueues } from './key-queues.ts';
import { type Destination, KeyLink, WriteTicket } from './write-ticket.ts';
import { hashOf, isRange, type Span } from './written-keys.ts';

/**
 * A range write is compared with every earlier write. To bound that cost, a range write beyond this many first waits
 * for the range write this many positions before it.
 */
const rangesMax = 128;

export const earlierWriteIsLate = 'no answer in time to an earlier write to the same key';
const uncheckedHint =
  'At etcd, the order of writes to one key costs round trips. Write the key less often, or give up the order with orderWrites: false.';
const checkedHint = 'Write the key less often, or raise timeoutMs.';

type OrderSettings = {
  readonly clock: Clock;
  readonly callsMax: number;
  readonly queuedCallsMax: number;
  readonly orderWrites: boolean;
  readonly login: Credentials;
};

/**
 * The position that a `Reservation` offers to the call that it makes, and whether that call is the reservation's last.
 */
export type Offer = { readonly ticket: WriteTicket; readonly isLast: boolean };

/**
 * Keeps a client's writes to each key in call order. This class owns the tickets: callers report what happens to a
 * write, and ask whether it may be sent. A write is sent when its predecessors have ended, or is pipelined behind them
 * by the rules of `following.ts`.
 */
export class WriteOrder {
  readonly #settings: OrderSettings;
  readonly #waitedTooLong: (message: string, hint: string) => QuorateError;
  readonly #queues = new KeyQueues();
  readonly #withRanges = new Set<WriteTicket>();
  readonly #latestRanges: WriteTicket[] = [];
  /**
   * The hashes of the keys whose queue of several writes has drained in this iteration of the event loop. Their callers
   * are likely to write again.
   */
  readonly #hot = new Set<number>();
  #offer: Offer | null = null;
  #last: WriteTicket | null = null;
  #tickets = 0;
  #attempts = 0;
  #iteration = 0;
  #isIterationEnding = false;
  #isClosed = false;

  constructor(
    settings: OrderSettings,
    endpoints: { waitedTooLong(message: string, details: { hint: string }): QuorateError },
  ) {
    this.#settings = settings;
    this.#waitedTooLong = (message, hint) => endpoints.waitedTooLong(message, { hint });
  }

  /**
   * Whether the cluster is known to check the order, as every cluster with a history id does. False at etcd, and before
   * the client's first answer. A write then waits for the end of its predecessors.
   */
  get isChecked(): boolean {
    return this.#settings.login.historyId !== undefined;
  }

  /** Queues a write. `leave` must follow. */
  enter(spans: readonly Span[]): WriteTicket {
    const offer = this.#takeOffer(spans);
    const ticket = offer?.ticket ?? this.#append(spans);
    if (offer === null) return ticket;
    ticket.isLastCall = offer.isLast;
    ticket.lease = spans.find(({ lease = 0n }) => lease !== 0n)?.lease ?? 0n;
    return ticket;
  }

  /** Queues a reservation. A nested reservation shares the outer reservation's position. `unreserve` must follow. */
  reserve(spans: readonly Span[]): Offer {
    return this.#takeOffer(spans) ?? { ticket: this.#append(spans), isLast: true };
  }

  /**
   * Offers a position to the write that `call` begins. Calls `untaken` if `call` returns without beginning a write to
   * these keys.
   */
  offer<Result>(offer: Offer, call: () => Result, untaken: () => void): Result {
    this.#offer = offer;
    try {
      return call();
    } finally {
      if (this.#offer === offer) untaken();
      this.#offer = null;
    }
  }

  /** Ends a write. */
  leave(ticket: WriteTicket, end: CallEnd): void {
    this.unsent(ticket);
    if (ticket.releasedMs > 0) ticket.backlog?.noteEnd(end, this.#settings.clock.nowMs() - ticket.releasedMs);
    this.unreserve(ticket);
  }

  unreserve(ticket: WriteTicket): void {
    if ((ticket.users -= 1) === 0) this.#remove(ticket);
    else if (ticket.state !== 'unsent') this.#wakeFollowers(ticket);
  }

  /** Whether a key has a write under way, or has just had several. */
  isBusy(key: Uint8Array): boolean {
    const hash = hashOf(key);
    return this.#queues.last(hash) !== null || this.#hot.has(hash);
  }

  /** Whether a write may be sent now as `departure` describes. With null, whether it may be sent to some member. */
  maySend(ticket: WriteTicket, departure: Departure | null): boolean {
    if (ticket.blocker === null) return true;
    return this.isChecked && !ticket.readsFirst && mayFollow(ticket, departure);
  }

  /** The route on which the preceding write has just been sent. A write may follow there while its own route connects. */
  routeToFollow({ blocker }: WriteTicket): Destination | null {
    return blocker?.state === 'sent' && blocker.iteration === this.#iteration ? blocker.route : null;
  }

  /**
   * The sequence numbers that an attempt names as its predecessors. Undefined if there are none, or the cluster does
   * not check the order.
   */
  predecessors(ticket: WriteTicket, id: WriteId): number[] | undefined {
    if (ticket.blocker === null || !this.isChecked) return undefined;
    const sequences: number[] = [];
    // Skip a predecessor without a lower number in this session. It has moved on from an expired session, so this
    // attempt will be refused anyway.
    for (const earlier of predecessorsOf(ticket) ?? [])
      if (isBefore(earlier.id, id)) sequences.push(earlier.id.sequence);
    return sequences.length === 0 ? undefined : sequences;
  }

  batched(ticket: WriteTicket, id: WriteId, batch: object): void {
    ticket.state = 'batched';
    ticket.batch = batch;
    this.#depart(ticket, id, null);
  }

  sent(ticket: WriteTicket, id: WriteId, route: Destination): void {
    ticket.state = 'sent';
    ticket.attempt = this.#attempts += 1;
    this.#depart(ticket, id, route);
  }

  /** Called when a write's attempt has failed, or the write has left its batch. */
  unsent(ticket: WriteTicket): void {
    ticket.state = 'unsent';
    ticket.batch = null;
  }

  /**
   * Called when the cluster has refused a write because of its predecessor. The writes pipelined behind it will be
   * refused too, so mark them as unsent. Otherwise new writes would follow them, and on a hot key the refusals would
   * never end.
   */
  refusedOutOfOrder(ticket: WriteTicket): void {
    const doomed = [ticket];
    const add = (later: WriteTicket): void => {
      if (later.state !== 'sent') return;
      later.state = 'unsent';
      doomed.push(later);
    };
    for (const each of doomed) forEachFollower(each, add);
  }

  /**
   * Resolves when the write may be sent. That may no longer hold when the caller resumes. Rejects with `client-closed`,
   * `deadline-exceeded` or `cancelled`.
   */
  wait(ticket: WriteTicket, deadline: Deadline, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted === true) return Promise.reject(cancelled(signal, 'none'));
    if (this.#isClosed) return Promise.reject(closed());
    return new Promise((resolve) => {
      const wait = this.beginWait(ticket, deadline, resolve);
      if (signal) wait.endWith(signal);
    });
  }

  /** Whether `admit` would make the write wait. */
  delays(ticket: WriteTicket): boolean {
    return !this.maySend(ticket, null) && !this.#isFull && !this.#isClosed;
  }

  /** Like `wait`, without a promise. `settle` is called amid a change of the queues, so it must not write at once. */
  beginWait(ticket: WriteTicket, deadline: Deadline, settle: Settle): Wait {
    // Writes in one chain share a backlog. The direct predecessor may not be waiting yet, for example while its value
    // is validated, so also look one write further.
    let blocker = ticket.blocker ?? ticket;
    if (blocker.backlog === null && blocker.blocker?.backlog) blocker = blocker.blocker;
    ticket.backlog ??= blocker.backlog ??= new AdmissionQueue(this.#settings.clock, () => this.#lateError());
    return (ticket.wait = ticket.backlog.add(deadline, settle));
  }

  /**
   * Like `wait`, for a write's first wait. Returns null if there is no need to wait. May also reject with
   * `client-overloaded`.
   */
  admit(ticket: WriteTicket, deadline: Deadline, signal: AbortSignal | undefined): Promise<void> | null {
    if (this.maySend(ticket, null)) return null;
    if (!this.#isFull) return this.wait(ticket, deadline, signal);
    return Promise.reject(
      new QuorateError('client-overloaded', `${this.#tickets - 1} writes are in flight or wait`),
    );
  }

  /** Like `admit`, but waits until all earlier writes to the keys have ended. */
  reach(ticket: WriteTicket, deadline: Deadline, signal: AbortSignal | undefined): Promise<void> | null {
    ticket.readsFirst = true;
    return this.admit(ticket, deadline, signal);
  }

  #lateError(): QuorateError {
    return this.#waitedTooLong(earlierWriteIsLate, this.isChecked ? checkedHint : uncheckedHint);
  }

  /** Rejects the writes that wait. */
  close(): void {
    this.#isClosed = true;
    for (let ticket = this.#last; ticket !== null; ticket = ticket.earlier) ticket.wait?.end(closed());
  }

  get #isFull(): boolean {
    return this.#tickets > this.#settings.callsMax + this.#settings.queuedCallsMax;
  }

  /**
   * Takes the offered position only for a write to its keys: a wrapper around a client method may write other keys
   * first.
   */
  #takeOffer(spans: readonly Span[]): Offer | null {
    const offer = this.#offer;
    if (offer === null || (spans.length > 0 && !spans.some(({ key }) => offer.ticket.has(key)))) return null;
    this.#offer = null;
    offer.ticket.users += 1;
    return offer;
  }

  #append(spans: readonly Span[]): WriteTicket {
    const ticket = new WriteTicket();
    for (const span of this.#settings.orderWrites ? spans : []) {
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

  #remove(ticket: WriteTicket): void {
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
    // Update all queues before waking a write, because that write may follow this one through several keys or ranges.
    const barred = ticket.barred;
    ticket.barred = null;
    for (const each of barred ?? []) {
      const from = each.isPostponed ? each.earlier : earlier;
      this.#bar(each, this.#withRanges.size > 0 ? from : null);
    }
    // Wake each follower only once, because every wake-up checks all of the follower's keys.
    let followers: Set<WriteTicket> | null = null;
    for (let link = ticket.links; link !== null; link = link.sibling) {
      const follower = link.later?.ticket;
      this.#queues.remove(link);
      if (follower === undefined && link.wasBehind) this.#markHot(link);
      if (follower === undefined) continue;
      if (followers === null && link.sibling === null) this.#wake(follower);
      else (followers ??= new Set()).add(follower);
    }
    if (followers !== null) for (const each of followers) this.#wake(each);
    for (const each of barred ?? []) this.#wake(each);
  }

  #markHot(link: KeyLink): void {
    this.#hot.add(link.hash);
    this.#endIterationSoon();
  }

  #depart(ticket: WriteTicket, id: WriteId, route: Destination | null): void {
    ticket.id = id;
    ticket.route = route;
    ticket.iteration = this.#iteration;
    this.#endIterationSoon();
    if (ticket.wasFollowed) this.#wakeFollowers(ticket);
  }

  #wakeFollowers(ticket: WriteTicket): void {
    // Nothing may follow a call after which its reservation makes another one: see `mayWriteAgain`.
    if (ticket.isLastCall || ticket.users === 1) forEachFollower(ticket, this.#wake);
  }

  readonly #wake = (ticket: WriteTicket): void => {
    const { wait } = ticket;
    if (wait?.isOpen !== true || !this.maySend(ticket, null)) return;
    ticket.releasedMs = this.#settings.clock.nowMs();
    ticket.backlog?.release(wait, ticket.releasedMs);
  };

  #placeAmongRanges(ticket: WriteTicket): void {
    if (this.#isFull) {
      // The write is about to be refused, so skip the search.
      const [oldest = ticket] = this.#withRanges;
      if (oldest !== ticket) return setBarrier(ticket, oldest, true);
    }
    if (ticket.ranges === null) return this.#bar(ticket, this.#lastRangeOver(ticket));
    const old = this.#latestRanges.push(ticket) > rangesMax ? this.#latestRanges.shift() : undefined;
    if (old !== undefined && old.users > 0 && this.#withRanges.size > rangesMax)
      setBarrier(ticket, old, true);
    else this.#bar(ticket, ticket.earlier);
  }

  #lastRangeOver(ticket: WriteTicket): WriteTicket | null {
    let last: WriteTicket | null = null;
    for (const other of this.#withRanges) if (other.covers(ticket)) last = other;
    return last;
  }

  /** Finds the barrier of a write, from `other` backwards. */
  #bar(ticket: WriteTicket, other: WriteTicket | null): void {
    while (other !== null && !other.covers(ticket) && !ticket.covers(other)) other = other.earlier;
    setBarrier(ticket, other, false);
  }

  #endIterationSoon(): void {
    if (this.#isIterationEnding) return;
    this.#isIterationEnding = true;
    defer(this.#settings.clock, () => {
      this.#isIterationEnding = false;
      this.#iteration += 1;
      if (this.#hot.size > 0) this.#hot.clear();
    });
  }
}

function forEachFollower(ticket: WriteTicket, visit: (follower: WriteTicket) => void): void {
  for (let link = ticket.links; link !== null; link = link.sibling)
    if (link.later !== null) visit(link.later.ticket);
  if (ticket.barred !== null) for (const barred of ticket.barred) visit(barred);
}

function setBarrier(ticket: WriteTicket, barrier: WriteTicket | null, isPostponed: boolean): void {
  ticket.barrier = barrier;
  ticket.isPostponed = isPostponed;
  ticket.blocker = ticket.findBlocker();
  if (barrier === null) return;
  (barrier.barred ??= new Set()).add(ticket);
  barrier.wasFollowed = true;
}

function closed(): QuorateError {
  return new QuorateError('client-closed', 'the client is closed');
}
