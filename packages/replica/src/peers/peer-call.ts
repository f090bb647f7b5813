import type { ClientsReport, ClientsRequest, DurableWrite, MemberState } from '@quorate/protocol';
import type { MemberId } from '@quorate/raft';
import type { SnapshotOffer } from '@quorate/storage';
import type { MembershipChange, MembershipOutcome } from './membership-change.ts';

/**
 * Requests between members that are not part of the consensus protocol.
 *
 * - `ping`: asks for the peer's time, its release, and the cluster version that it understands.
 * - `snapshot-open`: asks the peer to keep a snapshot of this entry or a later one. It may have to write one first.
 *   It then offers the part that is written so far.
 * - `snapshot-read`: reads a chunk of an opened snapshot. The response has exactly `maxBytes` bytes, unless the file
 *   ends before.
 * - `digest`: asks for the checksum of the records at these positions, if the store is compacted at this revision.
 * - `change-membership`: asks the leader for a change. Any other member refuses with `not-leader`, without effect.
 * - `transfer-leadership`: asks the leader to hand leadership over to a voter. Any other member refuses with
 *   `not-leader`.
 * - `condition`: asks how well the peer could lead.
 * - `raise-version`: asks the leader to raise the cluster version. Any other member refuses with `not-leader`.
 * - `renew-lease`: asks the leader to renew a lease. Can be retried without harm.
 * - `lease-remaining`: asks the leader for the remaining time of a lease.
 * - `lease-times`: the same for several leases. See `LeaseQuestion`.
 * - `durability-log`: a new leader asks for the writes that are durable and are not in the log yet, from a position
 *   on. A member that is not in this term refuses with `not-applied`.
 * - `report`: asks for the peer's state, with its latest `samples` samples.
 */
export type PeerRequest =
  | { readonly type: 'ping' }
  | { readonly type: 'snapshot-open'; readonly index: number }
  | {
      readonly type: 'snapshot-read';
      readonly digest: string;
      readonly draft?: number | undefined;
      readonly offset: number;
      readonly maxBytes: number;
    }
  | {
      readonly type: 'digest';
      readonly firstPosition: number;
      readonly lastPosition: number;
      readonly compactedRevision: number;
      /**
       * The caller had these records at this log index. A peer that has applied that index answers even if it has fewer
       * records.
       */
      readonly appliedIndex?: number | undefined;
    }
  | { readonly type: 'change-membership'; readonly changes: readonly MembershipChange[] }
  | { readonly type: 'transfer-leadership'; readonly to: MemberId }
  | { readonly type: 'condition' }
  | { readonly type: 'raise-version'; readonly onlyIfNew: boolean }
  | { readonly type: 'renew-lease'; readonly id: bigint }
  | { readonly type: 'lease-remaining'; readonly id: bigint }
  | ({ readonly type: 'lease-times' } & LeaseQuestion)
  | ({ readonly type: 'durability-log'; readonly term: number } & LogPosition)
  | { readonly type: 'report'; readonly samples: number }
  | { readonly type: 'clients'; readonly request: ClientsRequest };

/** How well a member could lead. */
export type Condition = {
  /** By how many milliseconds its disk or its event loop has delayed requests lately. */
  readonly delayMs: number;
  readonly priority: number;
  /** Whether it declines to lead, because it has just started or handed over, or its data is in doubt. */
  readonly declines: boolean;
};

/** What members compare of a range of records: see `RecordDigest`. */
export type SliceChecksum = {
  readonly crc: number;
  readonly records: number;
};

/** The progress of a store. The other numbers follow from `appliedIndex` on every member, and never fall. */
export type StoreCounters = {
  readonly appliedIndex: number;
  readonly revision: number;
  readonly compactedRevision: number;
  readonly nextPosition: number;
};

/** Asks for the remaining times of these leases, and of the `soonest` leases that end first. */
export type LeaseQuestion = { readonly ids: readonly bigint[]; readonly soonest: number };

/** The remaining time of a lease in milliseconds. 0 if it has expired and will end soon. */
export type LeaseTime = { readonly id: bigint; readonly remainingMs: number };

/** A cursor for paging through a durability log, which is sorted by timestamp, client session and sequence number. */
export type LogPosition = {
  readonly afterTimestamp: number;
  readonly afterSession: bigint;
  readonly afterSequence: number;
};

/** The responses. Each has the type of its request. */
export type PeerResponse =
  | {
      readonly type: 'ping';
      /** Milliseconds since 1970 on the peer's clock. */
      readonly wallMs: number;
      readonly version: string;
      /** The highest cluster version that the peer understands. Absent if its release announces none. */
      readonly clusterVersionMax?: number | undefined;
      /** Whether the peer forbids the leader to raise the cluster version by itself. */
      readonly holdsClusterVersion?: boolean | undefined;
    }
  | ({ readonly type: 'snapshot-open' } & SnapshotOffer)
  | { readonly type: 'snapshot-read'; readonly bytes: Uint8Array }
  | {
      readonly type: 'digest';
      /** Null if the peer cannot be compared, for example because it does not have all of the records yet. */
      readonly digest: SliceChecksum | null;
      /** Absent within an entry and during the installation of a snapshot. */
      readonly counters?: StoreCounters | undefined;
    }
  | { readonly type: 'change-membership'; readonly outcome: MembershipOutcome }
  | { readonly type: 'transfer-leadership' }
  | ({ readonly type: 'condition' } & Condition)
  | { readonly type: 'raise-version' }
  /** The lease's TTL, which starts now. 0 if there is no such lease. */
  | { readonly type: 'renew-lease'; readonly ttlSeconds: number }
  /** Null if there is no such lease. 0 if it has expired and will end soon. */
  | { readonly type: 'lease-remaining'; readonly remainingMs: number | null }
  /** Sorted by remaining time, shortest first. Leases that do not exist are missing. */
  | { readonly type: 'lease-times'; readonly times: readonly LeaseTime[] }
  | {
      readonly type: 'durability-log';
      readonly writes: readonly DurableWrite[];
      readonly hasMore: boolean;
    }
  | { readonly type: 'report'; readonly state: MemberState }
  | { readonly type: 'clients'; readonly report: ClientsReport };

/** The response to a type of request. */
export type ResponseTo<Request extends PeerRequest> = Extract<
  PeerResponse,
  { readonly type: Request['type'] }
>;

/**
 * Why a peer has refused a request.
 *
 * `code` is the code of a ReplicaError, StoreError or StorageError on the peer, or
 * - `overloaded`: the peer is answering too many calls already,
 * - `unsupported-request`: its release does not know this type of request,
 * - `response-too-large`: the response exceeds the limit of the transport,
 * - `snapshot-gone`: the peer does not keep the snapshot any more, and it must be opened again,
 * - `not-applied`: the peer has no suitable snapshot, and cannot make one,
 * - `internal`: anything else.
 */
export type PeerRefusal = { readonly code: string; readonly message: string };

/** The answer to a call. */
export type PeerAnswer =
  | { readonly ok: true; readonly response: PeerResponse }
  | { readonly ok: false; readonly refusal: PeerRefusal };

/**
 * Why a call has no response. After `lost`, `timed-out` and `cancelled` the peer may have executed the request, or may
 * still do so. After the other codes it has not.
 *
 * - `not-connected`: there is no connection to the peer. The request was not sent.
 * - `lost`: the connection ended before the answer arrived.
 * - `timed-out`: no answer arrived before the deadline.
 * - `cancelled`: the caller cancelled the call.
 * - `overloaded`: too many calls to this peer wait for an answer. The request was not sent.
 * - `too-large`: the request exceeds the limit of the transport. It was not sent.
 * - `refused`: the peer has refused the request. `refusal` says why.
 */
export type PeerCallErrorCode =
  | 'not-connected'
  | 'lost'
  | 'timed-out'
  | 'cancelled'
  | 'overloaded'
  | 'too-large'
  | 'refused';

/** A call to a peer has failed. */
export class PeerCallError extends Error {
  override readonly name = 'PeerCallError';
  readonly code: PeerCallErrorCode;
  /** The peer's refusal. Null unless the code is `refused`. */
  readonly refusal: PeerRefusal | null;

  constructor(code: PeerCallErrorCode, message: string, refusal: PeerRefusal | null = null) {
    super(message);
    this.code = code;
    this.refusal = refusal;
  }
}

/** Thrown by a handler to refuse a call with a code that is used only between members. */
export class PeerRefused extends Error {
  override readonly name = 'PeerRefused';
  readonly code: 'overloaded' | 'snapshot-gone' | 'not-applied' | 'stopped';

  constructor(code: PeerRefused['code'], message: string) {
    super(message);
    this.code = code;
  }
}
