import type { AdmissionQueue } from '../waiting/admission-queue.ts';
import type { Wait } from '../waiting/wait.ts';
import type { WriteId } from './client-session.ts';
import { covers, coversRange, hashOf, type Span } from './written-keys.ts';

/** Where writes are sent. */
export type Destination = { readonly connection: { readonly isReady: boolean } };

/** The entry of a write in the queue of one key. */
export class KeyLink {
  readonly ticket: WriteTicket;
  readonly key: Uint8Array;
  readonly hash: number;
  /** The entry of the same write for another key. */
  readonly sibling: KeyLink | null;
  /** The next entry in `WriteTicket.behind`. */
  nextBehind: KeyLink | null = null;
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

/**
 * Where a write is. Later writes to its keys may follow it unless it is `unsent`.
 *
 * - `unsent`: it waits for earlier writes, a slot, a connection or its retry, or is with the voters of a nilext write. So is
 *   one whose attempt is bound to be refused.
 * - `batched`: it is in the batch of puts that leaves at the end of this iteration.
 * - `sent`: an attempt is under way.
 *
 * The transitions are `unsent` to `batched` or `sent`, `batched` to `sent`, `sent` to `sent` by a hedged copy, and both
 * back to `unsent`. A ticket can end in each state.
 */
export type WriteState = 'unsent' | 'batched' | 'sent';

/**
 * The position of a write among the unfinished writes of its client. Only `WriteOrder` and its queues change it. A class: see
 * `PreparedCall`.
 */
export class WriteTicket {
  links: KeyLink | null = null;
  /** The links that came behind another write. No other link ever gets an `earlier` one. `findBlocker` drops those that are free. */
  behind: KeyLink | null = null;
  /** The hashes of its links, once `has` needs them. A reservation is asked for each of its calls. */
  hashes: Set<number> | null = null;
  ranges: Span[] | null = null;
  /** Its neighbours among all tickets. */
  earlier: WriteTicket | null = null;
  later: WriteTicket | null = null;
  /** The nearest earlier write that it must not pass, because a range of one of the two has a key of the other. */
  barrier: WriteTicket | null = null;
  /** Whether `barrier` only delays the search for such a write. */
  isPostponed = false;
  /** The writes whose barrier it is. */
  barred: Set<WriteTicket> | null = null;
  /** The write for which it would wait. If there are several, it is one of them. Without one, the order lets it do anything. */
  blocker: WriteTicket | null = null;
  /** Whether a write has ever been queued right behind it, or barred by it. */
  wasFollowed = false;
  /** Where the cluster does not check the order. Null if it neither follows a write nor is followed by one before its end. */
  lane: string | null = null;

  state: WriteState = 'unsent';
  /** Its id, sequence number and iteration of the event loop when it was last batched or sent. */
  id: WriteId | null = null;
  route: Destination | null = null;
  batch: object | null = null;
  iteration = 0;
  /** Orders the latest attempts of all tickets. 0 before the first one. */
  attempt = 0;

  /** The call, and the reservations if it has some. The ticket ends with the last of them. */
  users = 1;
  /** Whether its reservations make no further call, unless this one fails because its `lease` has ended. */
  isLastCall = true;
  lease = 0n;
  /** Whether it follows no unfinished write, because its reservation reads the keys first. */
  readsFirst = false;

  /** The queue in which it waits or has waited, and when its latest wait ended. */
  backlog: AdmissionQueue | null = null;
  wait: Wait | null = null;
  releasedMs = 0;
  /** When the window let it pass. */
  admittedMs = 0;

  /** The value for `blocker`, after a change of its barrier or of what is before one of its links. */
  findBlocker(): WriteTicket | null {
    for (; this.behind !== null; this.behind = this.behind.nextBehind)
      if (this.behind.earlier !== null) return this.behind.earlier.ticket;
    return this.barrier;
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

  /** Whether its ranges have all keys of the other write. */
  contains(other: WriteTicket): boolean {
    const { ranges } = this;
    if (ranges === null) return false;
    for (let link = other.links; link !== null; link = link.sibling) {
      const { key, hash } = link;
      if (hashOf(key) !== hash || !ranges.some((range) => covers(range, key))) return false;
    }
    return (other.ranges ?? []).every((each) => ranges.some((range) => coversRange(range, each)));
  }

  /** Whether it was made for this key. */
  has(key: Uint8Array): boolean {
    const hash = hashOf(key);
    if (this.links?.hash === hash) return true;
    if (this.links !== null && (this.hashes ??= hashesOf(this.links)).has(hash)) return true;
    return this.ranges?.some((range) => covers(range, key)) === true;
  }
}

function hashesOf(links: KeyLink): Set<number> {
  const hashes = new Set<number>();
  for (let link: KeyLink | null = links; link !== null; link = link.sibling) hashes.add(link.hash);
  return hashes;
}
