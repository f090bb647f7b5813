// When a write may be sent while earlier writes to its keys are unfinished. The rules hold for first attempts, retries and
// hedged copies alike.
import type { WriteId } from './client-session.ts';
import type { Destination, WriteTicket } from './write-ticket.ts';

/** A member takes no longer list. */
const predecessorsMax = 128;

/** An attempt that is about to be made. `batch` is the one that carries it. */
export type Departure = {
  readonly route: Destination;
  readonly id: WriteId | null;
  readonly batch: object | null;
};

const none: readonly WriteTicket[] = [];

/**
 * The unfinished writes that must be executed before this one, except those that one of them follows already. Null if there are
 * too many to name or to search.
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
 * Where the cluster checks the order: a write names its predecessors, so it may be sent as soon as they have been. Without
 * `departure`, tells whether that may be so at some member.
 *
 * A predecessor needs a lower sequence number in the same session. If it is given up, the cluster counts it as finished only
 * with all lower numbers, so its own predecessors are finished then, too. The other conditions only avoid refusals: a write
 * is sent again only after its predecessors have been. It need not go to their member, which may lag behind the cluster.
 */
export function mayFollowChecked(ticket: WriteTicket, departure: Departure | null): boolean {
  const predecessors = predecessorsOf(ticket);
  // The attempt must name the predecessors that are judged here, so it cannot wait for a connection first.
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

/**
 * Where the cluster does not check the order: a write may be sent right behind its predecessors, in the same `iteration` of the
 * event loop, to the same member, and in the same lane.
 */
export function mayFollowInLane(
  ticket: WriteTicket,
  departure: Departure | null,
  iteration: number,
): boolean {
  if (ticket.barrier !== null) return false;
  const batch = departure?.batch ?? null;
  let route = departure?.route ?? null;
  // A batch is first sent just after the iteration in which it was filled.
  if (ticket.state === 'batched') iteration = ticket.iteration;
  for (let link = ticket.behind; link !== null; link = link.nextBehind) {
    const earlier = link.earlier?.ticket;
    if (earlier === undefined || (batch !== null && earlier.batch === batch)) continue;
    if (ticket.lane === null || earlier.lane !== ticket.lane || mayWriteAgain(earlier, ticket)) return false;
    if (earlier.state === 'unsent' || earlier.iteration < iteration) return false;
    if (earlier.route?.connection.isReady === false || (route !== null && earlier.route !== route))
      return false;
    route = earlier.route;
  }
  return true;
}

export function isBefore(earlier: WriteId | null, id: WriteId | null): earlier is WriteId {
  return earlier !== null && earlier.session === id?.session && earlier.sequence < id.sequence;
}

/** An adapter writes again if its lease has ended, so only a write that would fail alike may follow it. */
function mayWriteAgain({ users, isLastCall, lease }: WriteTicket, later: WriteTicket): boolean {
  return users > 1 && (!isLastCall || (lease !== 0n && lease !== later.lease));
}
