import type { QuorateClient } from '@quorate/client';

/** A member of a cluster that runs inside this process, or with `shared` in one of the processes that have opened its directory. */
export type EmbeddedMember = AsyncDisposable & {
  /**
   * A client that reaches the cluster through this member, without a port. Closed with the member. If a call fails because
   * the member has stopped or cannot reach the others, its error says so.
   */
  readonly client: QuorateClient;
  /** The URLs at which the member listens for other clients. With `shared` they are the host's, and there are none between two hosts. */
  readonly clientUrls: readonly string[];
  /** Whether this member leads its cluster, as far as it knows. With `shared` it is the same in all processes: use `client.lead` to choose one. */
  readonly isLeader: boolean;
  /**
   * Resolves when the member can serve for the first time: it has reached a majority and has caught up, and one that joins
   * has got its vote. It waits for that without a time limit.
   *
   * Rejects with the error of `failed` if the member stops first, and with a `ServerError` with the code `start-cancelled`
   * if it is closed first. A program that never looks at it gets no unhandled rejection.
   */
  readonly ready: Promise<void>;
  /**
   * Resolves if the member had to stop, for example because its disk failed. Calls that it cannot serve then fail at once, with
   * `unavailable` and the cause. Call `close` then. Never rejects.
   *
   * With `shared` it resolves in all processes, also if the start fails at a takeover. The end of the host is no failure.
   */
  readonly failed: Promise<Error>;
  /**
   * Saves this member's data to a file for `restoreMember`, while the member serves. The file appears, or replaces an older
   * one, only when it is complete and on disk. Its directory must exist. With logins, `user` needs the role root.
   * Rejects with a `ConfigurationError`, a `QuorateError`, or a `ServerError` if the file cannot be written.
   */
  saveBackup(file: string): Promise<void>;
  /**
   * Transfers leadership, closes `client` and closes the files. Loops over `client.watch` and `client.observe` end without
   * an error. Calls in flight reject with `client-closed`. Idempotent.
   *
   * With `shared` it ends only this process's use of the member. If this is the host, another process takes over.
   */
  close(): Promise<void>;
};
