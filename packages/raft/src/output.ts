import type { Entry, HardState, SnapshotDescription } from './entry.ts';
import type { LogRead } from './input.ts';
import type { LogIndex, MemberId, Term } from './identifiers.ts';
import type { Message, RefusalReason } from './message.ts';

/**
 * What the caller must do after a step:
 *
 * 1. Send `messages` at once, in any order. They may be lost.
 * 2. Write each `persist` in the order of the steps, and make it durable. Then pass a `persisted` input to the core.
 * 3. Send `messagesAfterPersist` only when `persist` of this output **and of every earlier output** is durable. These
 *    messages may be sent before or after the core receives the `persisted` input.
 * 4. Apply `entriesToApply` in order. Then pass an `applied` input to the core. Answer each read in `readsReady` once
 *    the entries up to that read's index are applied.
 *
 * No output repeats the requests of an earlier one.
 */
export type Output = {
  readonly messages: readonly Message[];
  readonly persist: Persist | null;
  readonly messagesAfterPersist: readonly Message[];
  /** Committed entries that are on this member's disk. They continue the entries of earlier outputs without a gap. */
  readonly entriesToApply: readonly Entry[];
  readonly readsReady: readonly ReadReady[];
  readonly readsRefused: readonly Refusal[];
  /** Proposals of this member that are in no log and never will be. */
  readonly proposalsRefused: readonly Refusal[];
  readonly logReads: readonly LogRead[];
  /** A snapshot that this member needs. Fetch it, or a later one, from the member `from`. */
  readonly snapshotToInstall: { readonly from: MemberId; readonly snapshot: SnapshotDescription } | null;
  /** What happened, for logs, metrics and tests. The core never logs. */
  readonly events: readonly RaftEvent[];
};

/**
 * One write to the log on disk. If `entries` is not empty, first remove every stored entry whose index is
 * `entries[0].index` or greater.
 */
export type Persist = {
  /** The sequence number of this write. Each core numbers its writes consecutively, starting at 1. */
  readonly batch: number;
  readonly hardState: HardState | null;
  readonly entries: readonly Entry[];
  /** False if only the commit index changed. Such a batch counts as durable once it is written, without an fsync. */
  readonly sync: boolean;
};

export type ReadReady = { readonly id: number; readonly index: LogIndex };
export type Refusal = { readonly id: number; readonly reason: RefusalReason };

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

export type RaftEvent =
  | {
      readonly type: 'role-changed';
      readonly role: Role;
      readonly term: Term;
      readonly leader: MemberId | null;
      readonly reason: string;
    }
  | { readonly type: 'leader-changed'; readonly term: Term; readonly leader: MemberId | null }
  | { readonly type: 'voted'; readonly term: Term; readonly candidate: MemberId }
  | { readonly type: 'suffix-overwritten'; readonly from: LogIndex; readonly through: LogIndex }
  | { readonly type: 'committed'; readonly index: LogIndex; readonly term: Term }
  | { readonly type: 'configuration-changed'; readonly index: LogIndex; readonly joint: boolean }
  | {
      readonly type: 'peer-state-changed';
      readonly peer: MemberId;
      readonly state: 'probe' | 'replicate' | 'snapshot';
    }
  | { readonly type: 'transfer-started'; readonly to: MemberId }
  | { readonly type: 'transfer-aborted'; readonly to: MemberId };
