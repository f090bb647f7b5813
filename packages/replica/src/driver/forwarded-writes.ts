import type { LogIndex, Message, Output, RaftEvent } from '@quorate/raft';
import type { QueueTicket } from '../load-shedder.ts';
import type { Driver } from './driver.ts';
import type { AppliedBatch, Feature } from './feature.ts';

/** A forwarded write carries no deadline. A member allows a call at most this time plus two election timeouts. */
const timeoutMaxMs = 5000;
/** The refusal of a client with a shorter timeout than this says nothing about the timeouts of forwarded writes. */
const timeoutMinMs = 2000;

/**
 * Counts forwarded writes as part of the leader's write queue, and refuses them in an overload. A follower sees only
 * its own part of that queue, so it would fill the log with writes for which nobody waits any more.
 */
export class ForwardedWrites implements Feature {
  readonly #driver: Driver;
  /** The forwarded entries of this term that are not applied, in the order of the log. */
  readonly #tickets = new Map<LogIndex, QueueTicket>();

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  drops(message: Message): boolean {
    if (message.type !== 'forwarded-proposals') return false;
    const { core, clock, admission, electionTimeoutMs, memberId, writes } = this.#driver;
    const { from, term, proposals } = message;
    if (core.role !== 'leader' || term !== core.term) return false;
    // In an overload, assume that forwarded writes have the same timeout as the writes that were refused.
    const tooShortMs = admission.shedder.tooShortMs ?? 0;
    const timeMs = tooShortMs >= timeoutMinMs ? tooShortMs : timeoutMaxMs + 2 * electionTimeoutMs;
    const bytes = proposals.reduce((sum, { data }) => sum + data.length, 0);
    const call = { deadlineMs: clock.monotonicMs() + timeMs, caller: this };
    // Forwarded writes have passed the follower's window, so they overtake all writes before the leader's.
    const ahead = admission.shedder.size - writes.queued;
    if (!admission.refuses(call, bytes, proposals.length, ahead)) return false;
    const ids = proposals.map(({ id }) => id);
    const reason = 'uncommitted-limit';
    this.#driver.send({ type: 'proposals-refused', from: memberId, to: from, term, ids, reason });
    return true;
  }

  received(message: Message, { persist }: Output): void {
    const { core, admission } = this.#driver;
    if (message.type !== 'forwarded-proposals' || core.role !== 'leader') return;
    for (const { index } of persist?.entries ?? []) this.#tickets.set(index, admission.shedder.enter());
  }

  observed(event: RaftEvent): void {
    if (event.type !== 'role-changed' || event.role === 'leader') return;
    for (const ticket of this.#tickets.values()) this.#driver.admission.shedder.drop(ticket);
    this.#tickets.clear();
  }

  applied({ last }: AppliedBatch): void {
    if (this.#tickets.size === 0) return;
    for (const [index, ticket] of this.#tickets) {
      if (index > last.index) return;
      this.#tickets.delete(index);
      this.#driver.admission.shedder.serve(ticket);
    }
  }
}
