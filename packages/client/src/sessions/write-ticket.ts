import type { QuorateError } from '../quorate-error.ts';
import { covers, hashOf, type Span } from './written-keys.ts';

/** Where writes are sent. */
export type Destination = { readonly connection: { readonly isReady: boolean } };

/** The entry of a write in the queue of one key. */
export class KeyLink {
  readonly ticket: WriteTicket;
  readonly key: Uint8Array;
  readonly hash: number;
  /** The entry of the same write for another key. */
  readonly sibling: KeyLink | null;
  earlier: KeyLink | null = null;
  later: KeyLink | null = null;
  nextInBucket: KeyLink | null = null;
  isQueued = false;
  /** Whether the queue had another write when this one came. */
  wasBehind = false;

  constructor(ticket: WriteTicket, key: Uint8Array) {
    this.ticket = ticket;
    this.key = key;
    this.hash = hashOf(key);
    this.sibling = ticket.links;
  }
}

/** The position of a write among the unfinished writes of its client. A class: see `PreparedCall`. */
export class WriteTicket {
  links: KeyLink | null = null;
  ranges: Span[] | null = null;
  /** Its neighbours among all tickets. */
  earlier: WriteTicket | null = null;
  later: WriteTicket | null = null;
  /** An earlier write that must end first, because a range of one of the two has a key of the other. */
  barrier: WriteTicket | null = null;
  /** Whether `barrier` only delays the search for such a write. */
  isPostponed = false;
  /** The writes whose barrier it is. */
  barred: Set<WriteTicket> | null = null;
  /** Null if it neither follows a write nor is followed by one before its end. */
  lane: string | null = null;
  /** The turn of the event loop in which it was last sent or put into a batch, and where. */
  sentTurn = -1;
  route: Destination | null = null;
  batch: object | null = null;
  /** The call, and the reservation if it has one. The ticket ends with the last of them. */
  users = 1;
  /** Set while the write waits. */
  wait: { readonly deadlineMs: number; end(error: QuorateError | null): void } | null = null;

  waitFor(barrier: WriteTicket | null, isPostponed: boolean): void {
    this.barrier = barrier;
    this.isPostponed = isPostponed;
    if (barrier !== null) (barrier.barred ??= new Set()).add(this);
  }

  /** Whether one of its ranges has a key of the other write, or the beginning of one of its ranges. */
  covers(other: WriteTicket): boolean {
    if (this.ranges === null) return false;
    for (const range of this.ranges) {
      // Keys are not copied. One whose array the caller has filled again may have been any key.
      for (let link = other.links; link !== null; link = link.sibling)
        if (covers(range, link.key) || hashOf(link.key) !== link.hash) return true;
      if (other.ranges?.some(({ key }) => covers(range, key)) === true) return true;
    }
    return false;
  }
}
