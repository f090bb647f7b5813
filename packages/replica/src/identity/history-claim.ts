import type { Lineage } from '@quorate/protocol';
import type { Message } from '@quorate/raft';
import type { PeerRequest } from '../peers/peer-call.ts';
import { branchPoint, differAt, repeatTerm } from './lineage.ts';

/**
 * What a member knows of the id of its timeline. Raft assumes that entries with equal index and term are equal (section 5.3),
 * which holds only among members of one timeline: see DESIGN.md, "Timelines".
 */
export type HistoryClaim = {
  /** The history id, or 0n if the member's log has none. */
  readonly id: bigint;
  /** The log index of the entry that has the id; 0 without one. */
  readonly index: number;
  /** Whether that entry is known to be committed. Until then, a later leader may replace it. */
  readonly isCommitted: boolean;
  /** The last committed entry that the member has on its disk. */
  readonly durableCommit: number;
  /** The starts of the latest terms in its log. */
  readonly lineage?: Lineage | undefined;
  /** The revision of its state machine. Absent while the state machine is restored. */
  readonly revision?: number | undefined;
};

/** A message between members. */
export type StampedMessage = Message & {
  /** The sender's claim when it made the message. */
  history?: HistoryClaim | undefined;
  /** The last committed entry that the sender knows the receiver to have had on its disk. */
  receiverCommit?: number | undefined;
};

/** A request between members. */
export type StampedRequest = PeerRequest & { readonly history?: HistoryClaim | undefined };

/** The claim of a member that knows only what its identity file says. */
export function claimOf(start: Pick<HistoryClaim, 'id' | 'index'> | null | undefined): HistoryClaim {
  const { id = 0n, index = 0 } = start ?? {};
  return { id, index, isCommitted: id !== 0n, durableCommit: 0 };
}

/** Whether two members cannot belong to one branch of one timeline. The claims may be of any age, because commitment is final. */
export function areOfOtherTimelines(one: HistoryClaim, other: HistoryClaim): boolean {
  if (one.id !== other.id && (excludes(one, other) || excludes(other, one))) return true;
  if (one.lineage === undefined || other.lineage === undefined) return false;
  return haveCommittedApart(one, other) || repeatTerm(one.lineage, other.lineage);
}

/**
 * Whether `other` provably lacks the entry that `own` has at `index`, even if `other` gets more entries of its last
 * term.
 */
export function lacksEntry(other: HistoryClaim, own: HistoryClaim, index: number): boolean {
  return (
    own.lineage !== undefined && other.lineage !== undefined && differAt(own.lineage, other.lineage, index)
  );
}

/** Whether `other` is of the same timeline, and has committed writes of keys that `own` will never have. */
export function hasLostWrites(other: HistoryClaim, own: HistoryClaim): boolean {
  if (other.id !== own.id || own.lineage === undefined || other.lineage === undefined) return false;
  if (!haveCommittedApart(own, other)) return false;
  return (other.revision ?? 0) > (branchPoint(own.lineage, other.lineage)?.revision ?? Infinity);
}

function haveCommittedApart(one: HistoryClaim, other: HistoryClaim): boolean {
  return lacksEntry(one, other, Math.min(one.durableCommit, other.durableCommit));
}

/**
 * Whether `claim` rules out `other`, whose id differs. Within one timeline, no member has a different committed id, and
 * every member that has committed the entry at `claim.index` has the id of `claim`.
 */
function excludes(claim: HistoryClaim, other: HistoryClaim): boolean {
  return claim.isCommitted && (other.isCommitted || other.durableCommit >= claim.index);
}

/**
 * Whether a leader's message would join two logs that differ in their ids. Logs of one timeline that agree in the term
 * of an entry are equal up to it (Raft, section 5.3), so if either has a history id up to that entry, both have the
 * same id. `termAt` reads the receiver's log, whose id is not committed.
 */
export function wouldSplice(
  message: Message,
  sender: HistoryClaim,
  own: HistoryClaim,
  termAt: (index: number) => number | null,
): boolean {
  if (sender.id === own.id) return false;
  const firstIndex = Math.min(...[sender, own].filter(({ id }) => id !== 0n).map(({ index }) => index));
  const agrees = ({ index, term }: { readonly index: number; readonly term: number }): boolean =>
    index >= firstIndex && termAt(index) === term;
  if (message.type === 'snapshot-request') return agrees(message.snapshot);
  if (message.type !== 'append-request') return false;
  return agrees({ index: message.previousIndex, term: message.previousTerm }) || message.entries.some(agrees);
}
