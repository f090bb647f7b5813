import type { ApiMethod } from '@quorate/api';
import type { Store } from '@quorate/kv';
import type { ReplicaStatus } from '@quorate/replica';
import type { PeerConnection } from '../network/peer/tcp-peer-transport.ts';

/** A running member. */
export type RunningServer = {
  /** The base URLs on which the member listens for clients. */
  readonly clientUrls: readonly string[];
  /** The base URLs that serve only metrics and health. */
  readonly metricsUrls: readonly string[];
  /** The URLs that serve memcached's protocol. */
  readonly memcachedUrls: readonly string[];
  readonly peerUrls: readonly string[];
  /**
   * Resolves when the member has reached a majority, has caught up, and has the role for which it was added. Stays
   * pending if the member stops first.
   */
  readonly ready: Promise<void>;
  /**
   * Resolves with the error if the member has stopped because its disk failed or an invariant is broken. Call `close`
   * then. Never rejects.
   */
  readonly failed: Promise<Error>;
  /** The methods of the API by path, for clients in the same process. */
  readonly methods: ReadonlyMap<string, ApiMethod>;
  status(): ReplicaStatus;
  /** @internal The answer to `/metrics`. */
  readMetrics(): Promise<string>;
  /** The peers that this member knows. `problem` says why a peer is unreachable, and is null if it is connected. */
  peers(): readonly Pick<PeerConnection, 'id' | 'name' | 'urls' | 'problem'>[];
  /** @internal The name and the client URLs that each member has published, by id. It may include removed members. */
  memberAttributes(): ReturnType<Store['memberAttributes']>;
  /** Which members prevent the raise of the cluster version that this member needs to serve. Null if none does. */
  versionObstacle(): string | null;
  /**
   * Refuses new calls, waits for running calls to end, and closes the member, its log, its data and all connections.
   * Idempotent.
   */
  close(): Promise<void>;
};
