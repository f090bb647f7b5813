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
   * The URLs at which the member listens for other clients. With `shared`, these are the URLs of the process that runs
   * the member. The list is empty while another process is taking over from that process.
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
   * Resolves with the error if the member had to stop, for example because its disk failed. After that, any call that
   * the member cannot serve fails at once, with `unavailable` and the cause. Call `close` once this promise has
   * resolved. The promise never rejects.
   *
   * With `shared`, the promise resolves in all processes. It also resolves if a process takes over as the host but
   * cannot start the member. The exit of the host process does not count as a failure.
   */
  readonly failed: Promise<Error>;
  /**
   * Saves this member's data to a file for `restoreMember`, while the member keeps serving. The file appears, or replaces
   * an older file, only when it is complete and on disk. If authentication is on, the user named in the option `user`
   * needs the role `root`.
   *
   * Rejects with:
   * - a `ConfigurationError` if `file` is not a path in an existing directory.
   * - a `QuorateError` if the request for the data fails.
   * - a `ServerError` if the file cannot be written.
   */
  saveBackup(file: string): Promise<void>;
  /**
   * Returns the member's metrics in Prometheus' text format, for a route of your own. It needs no port and no login. With
   * `shared`, every process gets the same metrics, and the call waits up to five seconds for a host.
   *
   * Rejects with `unavailable` if the member is not running, and with `client-closed` after `close`.
   */
  metrics(): Promise<string>;
  /**
   * Transfers leadership, closes `client` and closes the files. Any loop over `client.watch` or `client.observe` ends
   * without an error. Any pending call rejects with `client-closed`. Idempotent.
   *
   * With `shared`, `close` ends only this process's use of the member. If this process is the host, another process
   * takes over.
   */
  close(): Promise<void>;
};
