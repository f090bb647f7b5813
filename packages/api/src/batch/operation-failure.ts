import type { OperationFailure } from '@quorate/protocol';
import type { ApiError } from '../errors/api-error.ts';
import { toApiError } from '../errors/error-table.ts';
import { statusNumbers } from '../errors/status-numbers.ts';

/** What a client is told of an error. Throws the error if it is a fault of the server. */
export function failureOf(error: unknown): ApiError {
  const failure = toApiError(error);
  if (failure === null) throw error;
  return failure;
}

export function toOperationFailure({ status, message, outcome }: ApiError): OperationFailure {
  return { code: statusNumbers[status], message, mayHaveEffect: outcome === 'unknown' };
}
