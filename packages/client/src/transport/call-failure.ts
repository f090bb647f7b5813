import { grpcStatus } from '@quorate/grpc/client';
import type { MemberCondition } from './connection.ts';
import { type Outcome, QuorateError, type QuorateErrorCode } from '../quorate-error.ts';
import { refusalMessage } from './refusal-message.ts';
import {
  lateConnection,
  loginWanted,
  otherCluster,
  type TransportFailure,
  wantsLogin,
} from './transport-failure.ts';

/**
 * Says when a call may be retried:
 * - `read`: always.
 * - `write`: only if it certainly had no effect.
 * - `session-write`: always, because the cluster deduplicates the writes of a client session.
 */
export type CallKind = 'read' | 'write' | 'session-write';

/**
 * What to do after a failed attempt.
 *
 * - `give-up`: another attempt cannot help, or could apply a write twice.
 * - `next-endpoint`: send the request to another endpoint at once.
 * - `pause`: send the request again after a pause.
 * - `log-in`: log in again, and then send the request again.
 * - `follow`: the write has overtaken its predecessor. Send it again behind that one.
 */
export type Advice = 'give-up' | 'next-endpoint' | 'pause' | 'log-in' | 'follow';

export type CallFailure = { readonly error: QuorateError; readonly advice: Advice };

/**
 * The errors with which every attempt of a write would be refused. Any other refusal may come from one member's limits,
 * release or state, before deduplication. Another attempt of the write may then have taken effect.
 */
export const refusesAllAttempts: ReadonlySet<QuorateErrorCode> = new Set<QuorateErrorCode>([
  // Every member refuses such a request.
  'key-not-provided',
  'value-provided',
  'lease-provided',
  'invalid-sort-option',
  'duplicate-key',
  // The state machine returns these, and the client session stores the answer for retries.
  'key-not-found',
  'lease-not-found',
  'quota-exceeded',
  'lease-exists',
  'compacted',
  'future-revision',
  'not-a-number',
  'overflow',
  'out-of-bounds',
  'root-required',
  'user-exists',
  'user-not-found',
  'role-exists',
  'role-not-found',
  'role-not-granted',
  'permission-not-granted',
]);

/** The errors whose cause is the condition of the member, and not the request. */
const memberFailures: ReadonlySet<QuorateErrorCode> = new Set<QuorateErrorCode>([
  'unavailable',
  'no-leader',
  'leader-changed',
  'deadline-exceeded',
  'learner',
]);

/** The error codes for messages of etcd's API, without their prefix "etcdserver: ". */
const codeOfMessage: ReadonlyMap<string, QuorateErrorCode> = new Map([
  ['key is not provided', 'key-not-provided'],
  ['key not found', 'key-not-found'],
  ['value is provided', 'value-provided'],
  ['lease is provided', 'lease-provided'],
  ['requested lease not found', 'lease-not-found'],
  ['lease already exists', 'lease-exists'],
  ['invalid sort option', 'invalid-sort-option'],
  ['too many operations in txn request', 'too-many-operations'],
  ['duplicate key given in txn request', 'duplicate-key'],
  ['request is too large', 'request-too-large'],
  ['mvcc: required revision has been compacted', 'compacted'],
  ['mvcc: required revision is a future revision', 'future-revision'],
  ['mvcc: database space exceeded', 'database-full'],
  ['too many requests', 'overloaded'],
  ['corrupt cluster', 'corrupt'],
  ['no leader', 'no-leader'],
  ['not leader', 'not-leader'],
  ['leader changed', 'leader-changed'],
  ['rpc not supported for learner', 'learner'],
  ['member not found', 'member-not-found'],
  ['member ID already exist', 'member-exists'],
  ['Peer URLs already exists', 'peer-url-exists'],
  ['can only promote a learner member', 'not-a-learner'],
  ['can only promote a learner member which is in sync with leader', 'learner-not-in-sync'],
  ['too many learner members in cluster', 'too-many-learners'],
  ['too many members in cluster', 'too-many-members'],
  ['re-configuration failed due to not enough started members', 'not-enough-started-members'],
  ['unhealthy cluster', 'unhealthy-cluster'],
  ...loginWanted.map((message) => [message, 'unauthenticated'] as const),
  ['permission denied', 'permission-denied'],
  ['authentication failed, invalid user ID or password', 'wrong-password'],
  ['authentication is not enabled', 'authentication-off'],
  ['root user does not exist', 'root-required'],
  ['root user does not have root role', 'root-required'],
  ['invalid auth management', 'root-required'],
  ['user name already exists', 'user-exists'],
  ['user name not found', 'user-not-found'],
  ['role name already exists', 'role-exists'],
  ['role name not found', 'role-not-found'],
  ['role is not granted to the user', 'role-not-granted'],
  ['permission is not granted to the role', 'permission-not-granted'],
  ['quorate: the session has ended, or never existed; open another one', 'session-expired'],
  ['quorate: the value is not a whole number in decimal text', 'not-a-number'],
  ['quorate: the number would be beyond 2^53 - 1', 'overflow'],
  ['quorate: the number would be below min or above max', 'out-of-bounds'],
  // These limits have the gRPC status of overload, but a retry would hit them again.
  ['quorate: too many sessions are open', 'too-many-sessions'],
  ['quorate: the answer is too large; ask for less with a limit, or for keys only', 'answer-too-large'],
  [
    'quorate: the transaction compares or reads too many keys; use shorter ranges, or read outside of it',
    'reads-too-much',
  ],
  [
    'quorate: the name is longer than 256 bytes, or there are too many users, roles or permissions',
    'auth-limit',
  ],
  ['quorate: the request has been executed, but its answer is too large to be given', 'answer-lost'],
  ['request timed out', 'deadline-exceeded'],
  ['request timed out, possibly due to previous leader failure', 'deadline-exceeded'],
  ['request timed out, possibly due to connection lost', 'deadline-exceeded'],
  ['request timed out, waiting for the applied index took too long', 'deadline-exceeded'],
  // Only an embedded member sends this message, and only to its own client.
  ['the candidacy was closed while the member had no majority', 'cancelled'],
]);

/** The message of a server that refused a request because of overload, before the request had any effect. */
const overloadedMessage = 'etcdserver: too many requests';

const outOfOrderMessage = 'quorate: a predecessor of the write has not been executed';

/** The start of a server message. Its remainder is advice, which the error already has as its hint. */
const versionTooLow = 'quorate: the cluster version is too low';

/** The start of a server message. Its remainder is the prefix. */
const quotaExceeded = 'quorate: the write would exceed the quota of the prefix';

/** The start of a server message. Its remainder is advice. */
const tooManyLeases = 'quorate: too many leases';

/** The start of the refusal of a member that serves only its own host. No role would help. */
const protectedMode = 'quorate: protected mode';
const protectedModeHint = 'docs/operating/security.md#protected-mode has the steps for the operator.';

const codeOfStatus: ReadonlyMap<number, QuorateErrorCode> = new Map<number, QuorateErrorCode>([
  [grpcStatus.invalidArgument, 'invalid-argument'],
  [grpcStatus.outOfRange, 'invalid-argument'],
  [grpcStatus.notFound, 'failed-precondition'],
  [grpcStatus.alreadyExists, 'failed-precondition'],
  [grpcStatus.failedPrecondition, 'failed-precondition'],
  [grpcStatus.permissionDenied, 'permission-denied'],
  [grpcStatus.unauthenticated, 'unauthenticated'],
  [grpcStatus.unimplemented, 'unimplemented'],
  [grpcStatus.resourceExhausted, 'overloaded'],
  [grpcStatus.unavailable, 'unavailable'],
  [grpcStatus.deadlineExceeded, 'deadline-exceeded'],
]);

/** Statuses of requests that were refused before they were proposed: such a write had no effect. */
const refusals: ReadonlySet<number> = new Set<number>([
  grpcStatus.invalidArgument,
  grpcStatus.outOfRange,
  grpcStatus.notFound,
  grpcStatus.alreadyExists,
  grpcStatus.failedPrecondition,
  grpcStatus.permissionDenied,
  grpcStatus.unauthenticated,
  grpcStatus.unimplemented,
]);

/**
 * Translates the failure of an attempt to an error, and decides whether to retry the call. The error names the
 * revision, lease or member in `request`.
 */
export function judgeFailure(
  failure: TransportFailure & { readonly condition?: MemberCondition | undefined },
  kind: CallKind,
  endpoint: string,
  responseMaxBytes: number,
  request: object = {},
): CallFailure {
  const text = failure.details.replace(/^etcdserver: /, '');
  const code = codeOf(failure, text, responseMaxBytes);
  const outcome = kind === 'read' ? 'none' : outcomeOfWrite(failure, code);
  const { grpcCode, operationIndex } = failure;
  const details = { outcome, grpcCode, endpoint, ...(operationIndex !== undefined && { operationIndex }) };
  const { member = endpoint, trouble = null } = failure.condition ?? {};
  const hasMemberStopped = trouble?.hasStopped;
  if (outcome === 'unknown' && code !== 'answer-lost') {
    const reason = trouble === null ? text : `it ${trouble.cause}`;
    const message = `${member} did not answer a write, which may or may not have taken effect (${reason})`;
    const advice = kind === 'session-write' ? adviceFor(code, failure) : 'give-up';
    return { error: new QuorateError('unknown-outcome', message, { ...details, hasMemberStopped }), advice };
  }
  const troubleCode = hasMemberStopped === true ? 'unavailable' : code;
  const error =
    trouble !== null && memberFailures.has(code)
      ? new QuorateError(troubleCode, `${member} ${trouble.cause}`, {
          ...details,
          hint: trouble.hint,
          hasMemberStopped,
        })
      : new QuorateError(
          code,
          refusalMessage(code, request) ?? messageOf(code, text, member, failure),
          text.startsWith(protectedMode) ? { ...details, hint: protectedModeHint } : details,
        );
  return { error, advice: adviceFor(code, failure) };
}

/** Whether the time of an attempt has run out, by the client's timer or by the member's. */
export function isTimeout(failure: TransportFailure): boolean {
  const text = failure.details.replace(/^etcdserver: /, '');
  return failure === lateConnection || codeOf(failure, text, 0) === 'deadline-exceeded';
}

/** Whether a member refused a stream because too many are open. */
export function isStreamLimit(message: string): boolean {
  return message.startsWith('quorate: too many streams are open');
}

function messageOf(
  code: QuorateErrorCode,
  text: string,
  endpoint: string,
  { connectionCode }: TransportFailure,
): string {
  if (code === 'unavailable' || connectionCode !== undefined) return `${endpoint} is not available: ${text}`;
  if (code === 'corrupt') return `${endpoint} serves no data because of the alarm CORRUPT or STALE (${text})`;
  if (code === 'wrong-cluster') return text.replace('quorate: the member', endpoint);
  if (text === 'user name is empty') return 'the cluster requires a login';
  if (code === 'cluster-version-too-low') return 'the cluster version is too low for this request';
  if (code === 'request-too-large' && text.includes('larger than max')) {
    return `the request is too large for the cluster: ${text}`;
  }
  if (code === 'deadline-exceeded') return `no answer from ${endpoint} in time (${text})`;
  return text.replace(/^quorate: /, '');
}

function codeOf(failure: TransportFailure, text: string, responseMaxBytes: number): QuorateErrorCode {
  if (failure.connectionCode !== undefined) return failure.connectionCode;
  if (
    failure.grpcCode === grpcStatus.resourceExhausted &&
    text.startsWith('Received message larger than max')
  ) {
    // The client's own limit gives the same message as the server's: the number tells which limit was exceeded.
    return text.endsWith(`vs ${responseMaxBytes})`) ? 'response-too-large' : 'request-too-large';
  }
  if (failure.grpcCode === grpcStatus.resourceExhausted) {
    // These messages come from gRPC for Go, which etcd and its proxy use.
    if (/^grpc: (received )?message (after decompression )?larger than max/.test(text))
      return 'request-too-large';
    if (/^(grpc: )?trying to send message larger than max/.test(text)) return 'answer-too-large';
  }
  // Proxies also answer with 500 when they lose their connection to the member, and with 408 at an idle timeout.
  if (!failure.isStated && /^HTTP status (408|500)$/.test(text)) return 'unavailable';
  if (text.startsWith(otherCluster)) return 'wrong-cluster';
  if (text.startsWith(quotaExceeded)) return 'quota-exceeded';
  if (text.startsWith(tooManyLeases)) return 'too-many-leases';
  if (text.startsWith(versionTooLow)) return 'cluster-version-too-low';
  return codeOfMessage.get(text) ?? codeOfStatus.get(failure.grpcCode) ?? 'server-error';
}

function outcomeOfWrite(failure: TransportFailure, code: QuorateErrorCode): Outcome {
  if (failure.neverSent) return 'none';
  if (failure.statedOutcome !== null) return failure.statedOutcome;
  // Trust a refusal only if the server sent it: a proxy can refuse the answer after the server has executed the write.
  if (failure.isStated && refusals.has(failure.grpcCode)) return 'none';
  // A server refuses for overload before it proposes the write. But the status alone, without the server's message,
  // proves nothing: a connection that ends with ENHANCE_YOUR_CALM gives the same status.
  if (code === 'overloaded') return failure.details === overloadedMessage ? 'none' : 'unknown';
  return code === 'request-too-large' || code === 'database-full' ? 'none' : 'unknown';
}

/** Decides whether and how to retry, for a call that is safe to retry. */
function adviceFor(code: QuorateErrorCode, failure: TransportFailure): Advice {
  if (code === 'unavailable' || failure.connectionCode !== undefined) return 'next-endpoint';
  if (wantsLogin(failure.details)) return 'log-in';
  if (failure.details === outOfOrderMessage) return 'follow';
  if (code === 'corrupt' || code === 'learner') return 'next-endpoint';
  if (code === 'no-leader' || code === 'leader-changed' || code === 'overloaded') return 'pause';
  if (code === 'session-expired') return 'pause';
  if (code === 'deadline-exceeded' || code === 'wrong-cluster') return 'next-endpoint';
  // The connection broke during the answer.
  if (code === 'server-error' && failure.details.startsWith('Received RST_STREAM')) return 'next-endpoint';
  return 'give-up';
}
