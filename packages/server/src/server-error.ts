import { carryAdvice, type Wording } from '@quorate/text';
import { recognizeAcrossCopies } from '@quorate/protocol/runtime';
import type { StorageErrorCode } from '@quorate/storage';

/**
 * Why a member could not start. An invalid configuration is a `ConfigurationError` instead.
 *
 * - `port-in-use`: another process listens there, or the member has the port in two options.
 * - `address-unavailable`: this machine has no such address.
 * - `port-not-permitted`: only a privileged user may listen there.
 * - `listen-failed`: the system refused for another reason.
 * - `invalid-certificate`: a file for TLS cannot be used.
 * - `engine-unavailable`: the chosen engine is not installed, or cannot be loaded.
 * - `engine-failed`: the engine could not be opened.
 * - `inconsistent-data`: the log and the engine do not belong together.
 * - `cluster-unreachable`: no member of the cluster to join answers, or none is named.
 * - `clusters-differ`: the named members belong to several clusters, or to a cluster other than this member's.
 * - `not-added`: the cluster does not know this member. Add it first.
 * - `already-started`: this member has run before, but its data is not in this directory.
 * - `runs-alone`: the directory has a cluster of this member alone, and the configuration names others.
 * - `discovery-failed`: the members could not be found by DNS.
 * - `unusable-token-key`: a key that `auth-token` names is missing, or does not fit.
 * - `unusable-backup`: a file or a variable for `backup-url` is missing or wrong. A failing bucket does not cause
 *   this error: it only delays a first start.
 * - `backup-exists`: the member has no data, and would bootstrap an empty cluster beside the backup of that cluster, or
 *   in a directory whose restore did not finish. Or its directory was created without the backup, which has an older history.
 * - `removed`: the member was removed from its cluster.
 * - `other-history`: the data directory and the running cluster have two different timelines. The data is unchanged.
 * - `no-host`: `openMember` has `mayHost: false`, and no process hosts the directory.
 * - `thread-failed`: the thread of a member with `thread: true` has died, for example for lack of memory.
 * - `start-cancelled`: the start was cancelled.
 *
 * The other codes are those of `StorageError`, for the log or for the engine's files.
 */
export type ServerErrorCode =
  | 'port-in-use'
  | 'address-unavailable'
  | 'port-not-permitted'
  | 'listen-failed'
  | 'invalid-certificate'
  | 'engine-unavailable'
  | 'engine-failed'
  | 'inconsistent-data'
  | 'cluster-unreachable'
  | 'clusters-differ'
  | 'not-added'
  | 'already-started'
  | 'runs-alone'
  | 'discovery-failed'
  | 'unusable-token-key'
  | 'unusable-backup'
  | 'backup-exists'
  | 'removed'
  | 'other-history'
  | 'no-host'
  | 'thread-failed'
  | 'start-cancelled'
  | StorageErrorCode;

/** An operating error of the server. Its message is one line that says what happened and what to do. */
export class ServerError extends Error {
  static {
    recognizeAcrossCopies(ServerError, 'ServerError');
  }

  override readonly name = 'ServerError';
  readonly code: ServerErrorCode;
  /**
   * @internal Set with `runs-alone`: whether the peer URL in the member's log differs from its options, so that no peer
   * could join it. The property is not enumerable, so it is neither printed nor cloned.
   */
  declare readonly hasOutdatedPeerUrl?: boolean;

  constructor(code: ServerErrorCode, message: string, cause?: unknown);
  /** For Quorate's own packages: accepts a message with structured advice. */
  constructor(code: ServerErrorCode, message: Wording, cause?: unknown);
  constructor(code: ServerErrorCode, message: Wording, cause?: unknown) {
    super(String(message), cause === undefined ? undefined : { cause });
    carryAdvice(this, message);
    this.code = code;
  }
}
