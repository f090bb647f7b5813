import { type CallStatus, grpcStatus, localStatus } from '@quorate/grpc/client';
import type { OperationFailure } from '@quorate/protocol';
import type { ConnectionProblem } from './connection-problem.ts';
import type { Outcome, QuorateErrorCode } from '../quorate-error.ts';

/** The failure of one attempt. `judgeFailure` decides what it means for the call. */
export type TransportFailure = {
  /** The gRPC status code. */
  readonly grpcCode: number;
  /** The gRPC status message. */
  readonly details: string;
  /** True if the server sent the status. False if the status came from a proxy, or from the client itself. */
  readonly isStated: boolean;
  /** The value of the server's trailer `quorate-outcome`, or null. */
  readonly statedOutcome: Outcome | null;
  /**
   * True if the server certainly did not process the request: either the request never reached the server, or the
   * server reported that it did not process the request.
   */
  readonly neverSent: boolean;
  /**
   * For a refused transaction: the index of the operation that caused the refusal. Absent if the server gave no index.
   */
  readonly operationIndex?: number;
  /** The error code that says why connecting failed. Present only if there was no connection to send the request on. */
  readonly connectionCode?: QuorateErrorCode;
};

/** Translates the status of a failed call. */
export function toFailure({ code, message, trailers, isUnprocessed }: CallStatus): TransportFailure {
  const outcome = trailers?.get('quorate-outcome');
  const operation = trailers?.get('quorate-operation') ?? '';
  return {
    grpcCode: code,
    details: message,
    isStated: trailers !== null,
    statedOutcome: outcome === 'none' || outcome === 'unknown' ? outcome : null,
    neverSent: isUnprocessed,
    ...(/^\d+$/.test(operation) && { operationIndex: Number(operation) }),
  };
}

/** The failure of a request that was not sent, because there was no connection. */
export function unsent({ reason, code }: ConnectionProblem): TransportFailure {
  const failure = toFailure(localStatus(grpcStatus.unavailable, reason));
  return { ...failure, neverSent: true, connectionCode: code };
}

/** The failure of a request whose time to connect has run out. */
export const lateConnection = unsent({ reason: 'no connection in time', code: 'unavailable' });

/** Builds a `TransportFailure` from a member's error response to one request on the shared `OperationStream`. */
export function refusalOf({
  code: grpcCode,
  message: details,
  mayHaveEffect,
  operationIndex,
}: OperationFailure): TransportFailure {
  const statedOutcome = mayHaveEffect ? 'unknown' : 'none';
  return {
    grpcCode,
    details,
    isStated: true,
    statedOutcome,
    neverSent: false,
    ...(operationIndex !== undefined && { operationIndex }),
  };
}

/**
 * The start of the error message with which a member refuses a request whose cluster id or history id differs from the
 * member's own. A cluster gets a new history id with each bootstrap, restore or forced recovery.
 */
export const otherCluster = 'quorate: the member belongs to cluster';

/**
 * Whether a member refused a request because of the cluster id or history id that the request names: the member's own
 * ids differ, or it does not know its history id yet.
 */
function isForTimeline(message: string): boolean {
  return message.startsWith(otherCluster) || message.startsWith('quorate: the member knows no history id');
}

/**
 * The error messages with which a member tells the client to log in, either again or for the first time. A member that
 * answers with one of these messages has not started to execute the request.
 */
export const loginWanted: readonly string[] = [
  'invalid auth token',
  'revision of auth store is old',
  'user name is empty',
  'quorate: the login with which the stream was opened has ended',
];

/** Whether a member's error message tells the client to log in, because the auth token is missing or not valid. */
export function wantsLogin(message: string): boolean {
  return loginWanted.includes(message.replace(/^etcdserver: /, ''));
}

/**
 * Whether a member refused a stream before reading any of its messages, so that no request on the stream was executed.
 * True in two cases:
 *
 * - The gRPC code is `unavailable`, and the member has refused the stream's cluster id or history id.
 * - The gRPC code is any other, and the message is a login or permission error.
 *
 * A login or permission error with the code `unavailable` does not count. A member uses that code to end a stream that
 * it has already served.
 */
export function isRefusedUnseen({ grpcCode, details }: TransportFailure): boolean {
  return grpcCode === grpcStatus.unavailable ? isForTimeline(details) : isForUser(details);
}

/** Whether a member refused a request because of authentication or permissions. */
export function isForUser(message: string): boolean {
  return wantsLogin(message) || message === 'etcdserver: permission denied';
}
