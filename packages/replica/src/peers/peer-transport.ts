import type { LoggedConfiguration, LogIndex, MemberId, Message } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { PeerRequest, PeerResponse, ResponseTo } from './peer-call.ts';

/** The connections of a member with its peers. Messages may be lost, duplicated or late, but never altered. */
export interface PeerTransport {
  /**
   * Sets the peers. Closes the connections to all other members, with their timers.
   *
   * `committed` is the last configuration that is known to be committed, or null. An unknown caller is refused, and is
   * told that configuration's index. A caller that knows a later configuration may have been added since. If the peers
   * confirm that, the caller is accepted until this member has that configuration, too.
   */
  setPeers(peers: readonly Peer[], committed: LoggedConfiguration | null): void;
  /**
   * Sends messages. Never blocks and never throws. Drops a message and reports `unreachable` if the peer's queue is
   * full or the peer is not connected. Returns the dropped messages, which no peer will ever get.
   */
  send(messages: readonly Message[]): readonly Message[];
  /**
   * Sends a request to a peer, which receives it at most once. Rejects with a `PeerCallError` at the deadline at the
   * latest, and at once if there is no connection or the connection ends.
   */
  call<Request extends PeerRequest>(
    peer: MemberId,
    request: Request,
    call: Call,
  ): Promise<ResponseTo<Request>>;
  /** Closes all connections, and rejects waiting calls. */
  close(): Promise<void>;
}

export type Peer = { readonly id: MemberId; readonly urls: readonly string[] };

/** The events of a transport. Each function returns at once. */
export interface PeerEvents {
  receive(message: Message): void;
  /** The peer is connected. */
  connected(peer: MemberId): void;
  /** The peer's host has closed the connection, because its process has ended or is stopping. */
  closed(peer: MemberId): void;
  /** Messages to the peer may have been lost. */
  unreachable(peer: MemberId): void;
  /**
   * The peer does not know this member. `asOf` is the log index of the peer's last committed configuration, which lacks
   * this member.
   */
  turnedAway(peer: MemberId, asOf: LogIndex): void;
  /** The peer knows that this member has run before, with another data directory. Nothing was sent. */
  knownBefore(peer: MemberId): void;
  /**
   * A peer has sent a request. The response must have its type. A rejection becomes a refusal with the code of the
   * ReplicaError or StoreError.
   */
  asked(from: MemberId, request: PeerRequest): Promise<PeerResponse>;
}
