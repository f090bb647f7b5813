import { EngineError, QuotaExceeded, StoreError, type StoreErrorCode, toBytes } from '@quorate/kv';
import { ReplicaError, type ReplicaErrorCode } from '@quorate/replica';
import { printable } from '@quorate/text/printable';
import { AuthenticationError, type AuthenticationErrorCode } from './authentication-error.ts';
import { ApiError, type Outcome, type StatusName } from './api-error.ts';

/** One error as clients see it. */
export type WireError = {
  readonly status: StatusName;
  /** The exact text of etcd, because its clients compare it. */
  readonly message: string;
  readonly outcome: Outcome;
};

/** The answer to every login that has ended. It is the only one after which all of etcd's clients log in again. */
const invalidToken = refused('unauthenticated', 'etcdserver: invalid auth token');

/** Errors of the state machine. */
export const storeErrors: Readonly<Record<StoreErrorCode, WireError>> = {
  'key-not-provided': refused('invalid-argument', 'etcdserver: key is not provided'),
  'key-not-found': refused('invalid-argument', 'etcdserver: key not found'),
  'value-provided': refused('invalid-argument', 'etcdserver: value is provided'),
  'lease-provided': refused('invalid-argument', 'etcdserver: lease is provided'),
  'too-many-operations': refused('invalid-argument', 'etcdserver: too many operations in txn request'),
  'duplicate-key': refused('invalid-argument', 'etcdserver: duplicate key given in txn request'),
  compacted: refused('out-of-range', 'etcdserver: mvcc: required revision has been compacted'),
  'future-revision': refused('out-of-range', 'etcdserver: mvcc: required revision is a future revision'),
  'invalid-sort-option': refused('invalid-argument', 'etcdserver: invalid sort option'),
  'lease-not-found': refused('not-found', 'etcdserver: requested lease not found'),
  'lease-exists': refused('failed-precondition', 'etcdserver: lease already exists'),
  'lease-ttl-too-large': refused('out-of-range', 'etcdserver: too large lease TTL'),
  installing: refused('unavailable', 'etcdserver: the member is installing a snapshot'),
  'no-space': refused('resource-exhausted', 'etcdserver: mvcc: database space exceeded'),
  // Not `resource-exhausted`, which earlier clients take for an overload, and retry. The prefix follows this text.
  'quota-exceeded': refused('failed-precondition', 'quorate: the write would exceed the quota of the prefix'),
  'invalid-quota': refused(
    'invalid-argument',
    'quorate: a quota needs a prefix of 1 to 256 bytes, and a limit of bytes or keys from 0 to 2^53 - 1',
  ),
  'too-many-quotas': refused(
    'failed-precondition',
    'quorate: a cluster can have at most 1024 quotas; remove one',
  ),
  // etcd has no such limit.
  'answer-too-large': refused(
    'resource-exhausted',
    'quorate: the answer is too large; ask for less with a limit, or for keys only',
  ),
  'reads-too-much': refused(
    'resource-exhausted',
    'quorate: the transaction compares or reads too many keys; use shorter ranges, or read outside of it',
  ),
  'answer-lost': {
    status: 'resource-exhausted',
    message: 'quorate: the request has been executed, but its answer is too large to be given',
    outcome: 'unknown',
  },
  // etcd has no increments.
  'not-a-number': refused('failed-precondition', 'quorate: the value is not a whole number in decimal text'),
  overflow: refused('out-of-range', 'quorate: the number would be beyond 2^53 - 1'),
  'out-of-bounds': refused('out-of-range', 'quorate: the number would be below min or above max'),
  'invalid-alarm': refused('invalid-argument', 'etcdserver: unknown alarm'),
  // etcd has no such sessions.
  'session-expired': refused(
    'failed-precondition',
    'quorate: the session has ended, or never existed; open another one',
  ),
  'session-exists': refused('failed-precondition', 'quorate: the session already exists'),
  'session-shared': refused(
    'failed-precondition',
    'quorate: another request has this number in the session; each client needs a session of its own',
  ),
  'request-finished': {
    status: 'failed-precondition',
    message: 'quorate: the client has said that it no longer awaits the answer to this request',
    outcome: 'unknown',
  },
  'out-of-order': refused('failed-precondition', 'quorate: a predecessor of the write has not been executed'),
  'too-many-sessions': refused('resource-exhausted', 'quorate: too many sessions are open'),
  'too-many-answers': refused(
    'resource-exhausted',
    'quorate: too many answers are kept for this client; say which ones it has received',
  ),
  'permission-denied': refused('permission-denied', 'etcdserver: permission denied'),
  'auth-revision-old': invalidToken,
  'root-user-missing': refused('failed-precondition', 'etcdserver: root user does not exist'),
  'root-role-missing': refused('failed-precondition', 'etcdserver: root user does not have root role'),
  'user-name-empty': refused('invalid-argument', 'etcdserver: user name is empty'),
  'user-exists': refused('failed-precondition', 'etcdserver: user name already exists'),
  'user-not-found': refused('failed-precondition', 'etcdserver: user name not found'),
  'role-name-empty': refused('invalid-argument', 'etcdserver: role name is empty'),
  'role-exists': refused('failed-precondition', 'etcdserver: role name already exists'),
  'role-not-found': refused('failed-precondition', 'etcdserver: role name not found'),
  'role-not-granted': refused('failed-precondition', 'etcdserver: role is not granted to the user'),
  'permission-not-given': refused('invalid-argument', 'etcdserver: permission not given'),
  'permission-not-granted': refused(
    'failed-precondition',
    'etcdserver: permission is not granted to the role',
  ),
  'invalid-auth-change': refused('invalid-argument', 'etcdserver: invalid auth management'),
  // etcd has no such limits.
  'auth-limit': refused(
    'resource-exhausted',
    'quorate: the name is longer than 256 bytes, or there are too many users, roles or permissions',
  ),
};

/** Errors of the replica. */
export const replicaErrors: Readonly<Record<ReplicaErrorCode, WireError>> = {
  'no-leader': refused('unavailable', 'etcdserver: no leader'),
  'unknown-outcome': {
    status: 'unavailable',
    message: 'etcdserver: request timed out, possibly due to previous leader failure',
    outcome: 'unknown',
  },
  'timed-out': refused('unavailable', 'etcdserver: request timed out'),
  overloaded: refused('resource-exhausted', 'etcdserver: too many requests'),
  'request-too-large': refused('invalid-argument', 'etcdserver: request is too large'),
  // etcd has no such limit. Not `resource-exhausted`, which clients take for an overload, and retry.
  'too-many-leases': refused(
    'failed-precondition',
    'quorate: too many leases of this user last more than 300 seconds and hold no key; revoke the unused ones, wait until they expire, or grant shorter ones',
  ),
  cancelled: { status: 'cancelled', message: 'etcdserver: request canceled', outcome: 'unknown' },
  stopped: refused('unavailable', 'etcdserver: server stopped'),
  // etcd has no such error.
  'disk-hung': refused('unavailable', 'quorate: the disk of this member does not answer; use another member'),
  'not-leader': refused('failed-precondition', 'etcdserver: not leader'),
  'bad-transferee': refused('failed-precondition', 'etcdserver: bad leader transferee'),
  corrupt: refused('data-loss', 'etcdserver: corrupt cluster'),
  // etcd has no such error. Its leader queues changes and lets clients wait.
  'change-running': refused('unavailable', 'etcdserver: another change of membership is in progress'),
  'member-exists': refused('failed-precondition', 'etcdserver: member ID already exist'),
  'peer-url-exists': refused('failed-precondition', 'etcdserver: Peer URLs already exists'),
  'member-not-found': refused('not-found', 'etcdserver: member not found'),
  'not-a-learner': refused('failed-precondition', 'etcdserver: can only promote a learner member'),
  'learner-not-in-sync': refused(
    'failed-precondition',
    'etcdserver: can only promote a learner member which is in sync with leader',
  ),
  'too-many-learners': refused('failed-precondition', 'etcdserver: too many learner members in cluster'),
  // etcd has no such limit.
  'too-many-members': refused('failed-precondition', 'etcdserver: too many members in cluster'),
  'not-enough-started-members': refused(
    'failed-precondition',
    'etcdserver: re-configuration failed due to not enough started members',
  ),
  'unhealthy-cluster': refused('unavailable', 'etcdserver: unhealthy cluster'),
  // Clients fall back after this status, as they do with etcd.
  'cluster-version-too-low': refused(
    'unimplemented',
    'quorate: the cluster version is too low for this; upgrade all members, then run "quorate cluster-version raise"',
  ),
  'cannot-raise-version': refused(
    'failed-precondition',
    'quorate: the cluster version stays, because a member is too old or does not answer',
  ),
  learner: refused('failed-precondition', 'etcdserver: rpc not supported for learner'),
  removed: refused('unavailable', 'etcdserver: server stopped'),
  'data-lost': refused('unavailable', 'etcdserver: server stopped'),
  'other-history': refused('unavailable', 'etcdserver: server stopped'),
  'inconsistent-data': refused('data-loss', 'etcdserver: corrupt cluster'),
};

export type ConcurrencyErrorCode =
  | 'session-expired'
  | 'not-elected'
  | 'nobody-elected'
  | 'leader-not-provided';

/** Errors of locks and elections. Like etcd's, they have the status `unknown`. */
export const concurrencyErrors: Readonly<Record<ConcurrencyErrorCode, WireError>> = {
  'session-expired': refused('unknown', 'mutex: session is expired'),
  'not-elected': refused('unknown', 'election: not leader'),
  'nobody-elected': refused('unknown', 'election: no leader'),
  'leader-not-provided': refused('unknown', '"leader" field must be provided'),
};

export type AuthErrorCode =
  | 'authentication-disabled'
  | 'authentication-failed'
  | 'not-logged-in'
  | 'invalid-token'
  | 'login-ended'
  | 'protected-mode'
  | 'shuts-out-caller';

/** Errors when a user logs in. */
export const authErrors: Readonly<Record<AuthErrorCode, WireError>> = {
  'authentication-disabled': refused('failed-precondition', 'etcdserver: authentication is not enabled'),
  'authentication-failed': refused(
    'invalid-argument',
    'etcdserver: authentication failed, invalid user ID or password',
  ),
  'not-logged-in': refused('invalid-argument', 'etcdserver: user name is empty'),
  'invalid-token': invalidToken,
  // After this status, clients log in again and reopen the stream.
  'login-ended': refused('unavailable', 'quorate: the login with which the stream was opened has ended'),
  'protected-mode': refused(
    'permission-denied',
    'quorate: protected mode: this member demands neither a certificate nor a login, so it serves only callers from a loopback address; ' +
      'give it a CA with --trusted-ca-file, or run "quorate auth enable" at a loopback URL of --listen-client-urls, ' +
      'or start it with --allow-anonymous if you trust the network',
  ),
  'shuts-out-caller': refused(
    'failed-precondition',
    'quorate: without logins, this member would serve only callers from a loopback address, and so shut you out; ' +
      'first start the members with --trusted-ca-file or --allow-anonymous, or disable authentication at a loopback URL',
  ),
};

/** Errors of passwords, tokens and logins. etcd has none of them; their messages say what to do. */
const authenticationStatuses: Readonly<Record<AuthenticationErrorCode, StatusName>> = {
  'verify-only': 'failed-precondition',
  'user-name-too-long': 'invalid-argument',
  'empty-password': 'invalid-argument',
  'password-unfit': 'invalid-argument',
  'too-many-passwords': 'resource-exhausted',
  'too-many-attempts': 'resource-exhausted',
};

export type StreamErrorCode = 'too-many-streams' | 'too-many-streams-over-connection' | 'events-lost';

/** Errors when a stream is opened. etcd has no such limits. */
export const streamErrors: Readonly<Record<StreamErrorCode, WireError>> = {
  'too-many-streams': refused(
    'resource-exhausted',
    'quorate: too many streams are open at this member, and this client has its share of them',
  ),
  'too-many-streams-over-connection': refused(
    'resource-exhausted',
    'quorate: too many streams are open over this connection; end some, or open another connection',
  ),
  'events-lost': refused(
    'unavailable',
    'quorate: the history was compacted before the client had read all events of a revision; watch again from that revision',
  ),
};

/** Translates an error for the client. Returns null if it is a fault of the server. */
export function toApiError(error: unknown): ApiError | null {
  if (error instanceof ApiError) return error;
  if (error instanceof QuotaExceeded) {
    const entry = storeErrors[error.code];
    return fromTable({ ...entry, message: `${entry.message} "${printable(toBytes(error.prefix))}"` }, error);
  }
  if (error instanceof StoreError) return fromTable(storeErrors[error.code], error);
  // An engine error stops the member, so the client should retry at another member.
  if (error instanceof EngineError) return fromTable({ ...replicaErrors.stopped, outcome: 'unknown' }, error);
  if (error instanceof ReplicaError) {
    const entry = replicaErrors[error.code];
    // This message names the members that block the raise, and no client compares it.
    const keepsMessage = error.code === 'cannot-raise-version';
    return fromTable(keepsMessage ? { ...entry, message: `quorate: ${error.message}` } : entry, error);
  }
  if (error instanceof AuthenticationError) {
    return new ApiError(authenticationStatuses[error.code], `quorate: ${error.message}`, 'none', error);
  }
  return null;
}

/** Creates the client's error for a replica error code, for cases where the API itself detects the problem. */
export function replicaFailure(code: ReplicaErrorCode): ApiError {
  return fromTable(replicaErrors[code]);
}

export function concurrencyFailure(code: ConcurrencyErrorCode): ApiError {
  return fromTable(concurrencyErrors[code]);
}

export function authFailure(code: AuthErrorCode): ApiError {
  return fromTable(authErrors[code]);
}

export function streamFailure(code: StreamErrorCode): ApiError {
  return fromTable(streamErrors[code]);
}

/**
 * The error for a request that was executed but whose response does not fit in memory, because its client, or all
 * clients together, have left too many responses unread.
 */
export function noRoomForAnswer(): ApiError {
  return fromTable({ ...replicaErrors.overloaded, outcome: 'unknown' });
}

/**
 * Sets an error's outcome to `unknown`, for a request whose earlier steps may have taken effect. The status and the
 * message stay the same.
 */
export function withUnknownOutcome(error: unknown): unknown {
  const known = toApiError(error);
  return known === null ? error : new ApiError(known.status, known.message, 'unknown', known.cause);
}

function fromTable(entry: WireError, cause?: unknown): ApiError {
  return new ApiError(entry.status, entry.message, entry.outcome, cause);
}

function refused(status: StatusName, message: string): WireError {
  return { status, message, outcome: 'none' };
}
