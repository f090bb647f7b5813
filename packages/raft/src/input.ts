import type { Configuration } from './configuration.ts';
import type { Entry, SnapshotDescription } from './entry.ts';
import type { LogIndex, MemberId } from './identifiers.ts';
import type { Message, Proposal } from './message.ts';

/** Everything that can happen to a member. */
export type Input =
  /** One tick of the clock has passed. Ticks may be late or come in bunches, but never early. */
  | { readonly type: 'tick' }
  | { readonly type: 'message'; readonly message: Message }
  /** Commands of clients, in order. */
  | { readonly type: 'propose'; readonly proposals: readonly Proposal[] }
  | { readonly type: 'propose-configuration'; readonly id: number; readonly configuration: Configuration }
  /** A client wants a linearizable read. A later output answers it in `readsReady` or `readsRefused`. */
  | { readonly type: 'read'; readonly id: number }
  /** The `persist` with this number and all earlier ones are durable. */
  | { readonly type: 'persisted'; readonly batch: number }
  /** The state machine has applied everything up to `index`. */
  | { readonly type: 'applied'; readonly index: LogIndex }
  /**
   * Answers a `LogRead`. `entries` starts at its `first` and may be shorter than requested. It is empty only if
   * compaction removed the entries before they could be read.
   */
  | { readonly type: 'log-read'; readonly read: LogRead; readonly entries: readonly Entry[] }
  /** A connection to the peer has opened. */
  | { readonly type: 'peer-connected'; readonly peer: MemberId }
  /** The peer's host closed the connection, so the peer's process has ended. */
  | { readonly type: 'peer-closed'; readonly peer: MemberId }
  /** The leader has been silent for much longer than usual, but not yet for an election timeout. */
  | { readonly type: 'leader-silent' }
  /** Messages to this peer may have been lost. */
  | { readonly type: 'peer-unreachable'; readonly peer: MemberId }
  | { readonly type: 'transfer-leadership'; readonly to: MemberId }
  /** Start a campaign without waiting for the election timeout. */
  | { readonly type: 'campaign' }
  /** A snapshot of this member's state machine is durable. The log may drop its entries up to `through`. */
  | { readonly type: 'compact'; readonly snapshot: SnapshotDescription; readonly through: LogIndex }
  /**
   * Says how the transfer of a snapshot to a peer ended. Give it for every `snapshot-request`, even if the request
   * could not be sent: until then the peer receives no entries.
   */
  | { readonly type: 'snapshot-sent'; readonly peer: MemberId; readonly delivered: boolean }
  /**
   * The caller has fetched a snapshot for which `core.needsSnapshot` returned true, and begins to replace the state
   * machine with it. Until it is installed the member applies and appends nothing, and does not campaign. Only a
   * restart can cancel the installation.
   */
  | { readonly type: 'snapshot-installing'; readonly snapshot: SnapshotDescription }
  /** The snapshot is installed, and all writes are durable. The log on disk is empty and continues after it. */
  | { readonly type: 'snapshot-installed'; readonly snapshot: SnapshotDescription };

/** Asks the caller for entries that the core no longer has in memory. */
export type LogRead = {
  readonly purpose: { readonly kind: 'replicate'; readonly peer: MemberId } | { readonly kind: 'apply' };
  readonly first: LogIndex;
  readonly last: LogIndex;
  /** The caller stops after the entry that reaches this many bytes, and returns at least one entry. */
  readonly maxBytes: number;
};
