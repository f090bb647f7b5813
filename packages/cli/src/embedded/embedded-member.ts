import type { QuorateClient } from '@quorate/client';

/**
 * A cluster member that runs inside this process. With the option `shared`, several processes open the same data
 * directory, and only one of them runs the member. That process is called the host.
 */
export type EmbeddedMember = AsyncDisposable & {
  /**
   * A client that reaches the cluster through this member, without opening a network port. Closing the member closes
   * the client. If a call fails because the member has stopped or cannot reach its peers, the error names that cause.
   */
  readonly client: QuorateClient;
  /**
   * The URLs at which the member listens for other clients. With `shared` they are the host's URLs, and the list is empty
   * during a takeover.
   */
  readonly clientUrls: readonly string[];
  /**
   * Whether this member is the Raft leader, as far as it knows. With `shared`, `isLeader` has the same value in all
   * processes, because they share one member. To choose one process for a task, use `client.lead`.
   */
  readonly isLeader: boolean;
  /**
   * Resolves when the member can first serve requests: it has reached a majority and has caught up. A joining member must
   * also have become a voter. There is no timeout.
   *
   * Rejects with the error of `failed` if the member stops first, and with a `ServerError` with the code
   * `start-cancelled` if the member is closed first. Ignoring this promise causes no unhandled rejection.
   */
  readonly ready: Promise<void>;
  /**
   * Resolves with the error if the member had to stop, for example because its disk failed. Calls that the member cannot
   * serve then fail at once, with `unavailable` and the cause. Call `close` afterwards. Never rejects.
   *
   * With `shared` it resolves in all processes, also if the member fails to start during a takeover. The exit of the host
   * process does not count as a failure.
   */
  readonly failed: Promise<Error>;
  /**
   * Saves this member's data to a file for `restoreMember`, while the member keeps serving. The file appears, or replaces
   * an older file, only when it is complete and on disk. Its directory must exist. If authentication is on, `user` needs
   * the role root. Rejects with a `ConfigurationError`, a `QuorateError`, or a `ServerError` if the file cannot be
   * written.
   */
  saveBackup(file: string): Promise<void>;
  /**
   * Transfers leadership, closes `client` and closes the files. Loops over `client.watch` and `client.observe` end
   * without an error. Calls in flight reject with `client-closed`. Idempotent.
   *
   * With `shared` it ends only this process's use of the member. If this process is the host, another process takes over.
   */
  close(): Promise<void>;
};
