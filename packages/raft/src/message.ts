import type { Entry, SnapshotDescription } from './entry.ts';
import type { LogIndex, MemberId, MonotonicMs, Term } from './identifiers.ts';

/**
 * A client's command that is not in the log yet. `id` identifies it at the member that proposed it. Do not use an id
 * twice, not even after a restart, because a refusal may arrive late: start counting at a random number.
 */
export type Proposal = { readonly id: number; readonly data: Uint8Array };

type Envelope = { readonly from: MemberId; readonly to: MemberId; readonly term: Term };

/** The messages between members. `term` is the sender's term, except in pre-votes. */
export type Message =
  | PreVoteRequest
  | PreVoteResponse
  | VoteRequest
  | VoteResponse
  | AppendRequest
  | AppendResponse
  | HeartbeatRequest
  | HeartbeatResponse
  | SnapshotRequest
  | SnapshotResponse
  | TimeoutNow
  | ForwardedProposals
  | ProposalsRefused
  | ForwardedRead
  | ForwardedReadResponse
  | ForwardedReadRefused;

/** Asks for a pre-vote (dissertation, section 9.6). `term` is the term of the planned election. */
export type PreVoteRequest = Envelope & {
  readonly type: 'pre-vote-request';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
};
/** `term` is the term of the request if the vote is granted, and the responder's own otherwise. */
export type PreVoteResponse = Envelope & { readonly type: 'pre-vote-response'; readonly granted: boolean };

/** RequestVote of Raft, figure 2. */
export type VoteRequest = Envelope & {
  readonly type: 'vote-request';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /**
   * The leader invited this candidate, so voters may vote although they hear the leader (dissertation, sections 3.10
   * and 4.2.3).
   */
  readonly leadershipTransfer: boolean;
};
export type VoteResponse = Envelope & { readonly type: 'vote-response'; readonly granted: boolean };

/** AppendEntries of Raft, figure 2. */
export type AppendRequest = Envelope & {
  readonly type: 'append-request';
  readonly previousIndex: LogIndex;
  readonly previousTerm: Term;
  readonly entries: readonly Entry[];
  readonly commit: LogIndex;
};
export type AppendResponse = Envelope & {
  readonly type: 'append-response';
  /** `matched`: the log up to `matchIndex` is durable on the sender and equals the leader's. */
  readonly result:
    | { readonly kind: 'matched'; readonly matchIndex: LogIndex }
    /**
     * `rejected`: the follower has no entry at `previousIndex` with the term `previousTerm` of the request. `hintIndex`
     * and `hintTerm` describe its last entry whose term is at most `previousTerm`, so that the leader may skip back
     * over whole terms (Raft, end of section 5.3).
     */
    | {
        readonly kind: 'rejected';
        readonly previousIndex: LogIndex;
        readonly hintIndex: LogIndex;
        readonly hintTerm: Term;
      };
  /**
   * Set if no client is waiting at the follower, so the leader may delay sending it the new commit index. The core
   * neither sets nor reads this field.
   */
  readonly commitMayWait?: boolean;
};

/** An empty AppendEntries. It has a type of its own because its answer does not wait for the disk. */
export type HeartbeatRequest = Envelope & {
  readonly type: 'heartbeat-request';
  /** The commit index, but at most the receiver's match index: the receiver may not have later entries. */
  readonly commit: LogIndex;
  /** The number of the leader's confirmation round, which the answer repeats. Linearizable reads and leases need it. */
  readonly round: number;
};
export type HeartbeatResponse = Envelope & {
  readonly type: 'heartbeat-response';
  readonly round: number;
  /** For how long after the heartbeat the sender promises not to help elect another leader; 0 for no promise. */
  readonly promiseMs: MonotonicMs;
};

/** Offers a snapshot (Raft, section 7). The caller transfers the bytes and tells the core how that ended. */
export type SnapshotRequest = Envelope & {
  readonly type: 'snapshot-request';
  readonly snapshot: SnapshotDescription;
};
export type SnapshotResponse = Envelope & {
  readonly type: 'snapshot-response';
  readonly matchIndex: LogIndex;
};

/** Invites the receiver to campaign at once, without a pre-vote (dissertation, section 3.10). */
export type TimeoutNow = Envelope & { readonly type: 'timeout-now' };

/**
 * A follower forwards its clients' commands to the leader of `term`. The transport must not duplicate this message or
 * the refusal, because a command would be applied twice.
 */
export type ForwardedProposals = Envelope & {
  readonly type: 'forwarded-proposals';
  readonly proposals: readonly Proposal[];
};
/**
 * Refuses forwarded proposals. None of them was appended, so they have no effect. `term` is that of the forwarded
 * proposals.
 */
export type ProposalsRefused = Envelope & {
  readonly type: 'proposals-refused';
  readonly ids: readonly number[];
  readonly reason: RefusalReason;
};

/**
 * A follower asks the leader for a read index (dissertation, section 6.4). The leader may count the request as the
 * follower's confirmation of its term, so the answer serves only reads that began before the request was made.
 */
export type ForwardedRead = Envelope & { readonly type: 'forwarded-read'; readonly id: number };
export type ForwardedReadResponse = Envelope & {
  readonly type: 'forwarded-read-response';
  readonly id: number;
  readonly index: LogIndex;
};
/** Refuses a forwarded read. The client may ask again. */
export type ForwardedReadRefused = Envelope & {
  readonly type: 'forwarded-read-refused';
  readonly id: number;
  readonly reason: RefusalReason;
};

/** Why a member refused a proposal or a read, which then had no effect. */
export type RefusalReason =
  /** No leader is known. */
  | 'no-leader'
  /** The receiver of a forwarded proposal or read no longer leads. */
  | 'not-leader'
  /** Uncommitted entries would exceed `uncommittedMaxBytes`: the cluster is slower than its clients. */
  | 'uncommitted-limit'
  /** `pendingReadsMax` reads are waiting already. */
  | 'read-limit'
  /** The leader is handing over leadership. */
  | 'transferring'
  /** Another change of membership is not committed yet, or the proposed one breaks the rules. */
  | 'configuration-change';
