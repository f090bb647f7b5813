import type { TransportFailure } from '@quorate/client';
import { ApiError, statusNumbers } from '@quorate/server';

/** Translates an error of the member's API for the client. Throws errors that are faults of the member. */
export function failureOf(error: unknown): TransportFailure {
  if (!(error instanceof ApiError)) throw error;
  const { status, message, outcome, operationIndex } = error;
  return {
    grpcCode: statusNumbers[status],
    details: message,
    isStated: true,
    statedOutcome: outcome,
    neverSent: false,
    ...(operationIndex !== undefined && { operationIndex }),
  };
}

export function unknownMethod(path: string): TransportFailure {
  return failureOf(new ApiError('unimplemented', `there is no method ${path}`, 'none'));
}

export function notStarted(): TransportFailure {
  return failureOf(new ApiError('unavailable', 'the member has not started yet', 'none'));
}

export function noAnswer(): TransportFailure {
  return failureOf(new ApiError('deadline-exceeded', 'the member gave no answer in time', 'unknown'));
}
