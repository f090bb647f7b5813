// The rules for pipelining: when a write may be sent while earlier writes to its keys are unfinished. The rules hold
// for first attempts, retries and hedged copies alike.
import type { WriteId } from './client-session.ts';
import type { Destination, WriteTicket } from './write-ticket.ts';

/** The maximum number of predecessors that a member accepts for one write. */
const predecessorsMax = 128;

/** An attempt that is about to be made. `batch` is the batch that carries the write, if any. */
export type Departure = {
  readonly route: Destination;
  readonly id: WriteId | null;
  readonly batch: object | null;
};

const none: readonly WriteTicket[] = [];

/**
 * The unfinished writes that must be executed before this one, except those that already precede another write in the
 * result. Null if there are too many to name or to search.
 */
export function predecessorsOf(ticket: WriteTicket): readonly WriteTicket[] | null {
  if (ticket.blocker === null) return none;
  if (ticket.isPostponed) return null;
  const found: WriteTicket[] = [];
  for (let link = ticket.behind; link !== null; link = link.nextBehind) {
    const earlier = link.earlier?.ticket;
    if (earlier !== undefined && earlier !== found.at(-1)) found.push(earlier);
  }
  for (let other = ticket.barrier; other !== null && found.length <= predecessorsMax; other = other.earlier) {
    if (!other.covers(ticket) && !ticket.covers(other)) continue;
    found.push(other);
    if (other.state === 'unsent' || other.contains(ticket)) break;
  }
  return found.length > predecessorsMax ? null : found;
}

/**
 * A write names its predecessors, and the cluster checks them, so it may be sent as soon as they have been sent.
 * Without `departure`, tells whether the write may be sent to some member.
 *
 * A predecessor needs a lower sequence number in the same client session. The cluster counts an abandoned write as
 * finished only once all lower numbers are finished, and those include its own predecessors. The other conditions only
 * avoid refusals: a write is retried only after its predecessors have been. The write need not go to their member,
 * which may lag behind the cluster.
 */
export function mayFollow(ticket: WriteTicket, departure: Departure | null): boolean {
  const predecessors = predecessorsOf(ticket);
  // The attempt must name the predecessors that are checked here, so it cannot wait for a connection first.
  if (predecessors === null || departure?.route.connection.isReady === false) return false;
  for (const earlier of predecessors) {
    if (earlier.state === 'unsent' || mayWriteAgain(earlier, ticket)) return false;
    if (earlier.batch !== null && earlier.batch === departure?.batch) continue;
    if (earlier.state === 'sent' && earlier.attempt < ticket.attempt) return false;
    if (earlier.route?.connection.isReady === false) return false;
    if (departure !== null && (earlier.state === 'batched' || !isBefore(earlier.id, departure.id)))
      return false;
  }
  return true;
}

export function isBefore(earlier: WriteId | null, id: WriteId | null): earlier is WriteId {
  return earlier !== null && earlier.session === id?.session && earlier.sequence < id.sequence;
}

/**
 * Whether the reservation of an earlier write may write again, so that `later` must wait. An adapter writes again if
 * its lease has ended. That is harmless if `later` has the same lease, because `later` then fails too.
 */
function mayWriteAgain({ users, isLastCall, lease }: WriteTicket, later: WriteTicket): boolean {
  return users > 1 && (!isLastCall || (lease !== 0n && lease !== later.lease));
}
