import type { OperationFailure } from '@quorate/protocol';
import type { FairPool } from '../calls/fair-pool.ts';
import { ApiError } from '../errors/api-error.ts';
import { statusNumbers } from '../errors/status-numbers.ts';
import type { MemberParts } from '../method.ts';
import type { Pipeline } from '../pipeline/pipeline.ts';
import type { SlowRequests } from '../slow/slow-requests.ts';

/** The dependencies of the methods whose messages carry many requests. */
export type BatchParts = MemberParts & {
  readonly pipeline: Pipeline;
  /** See `Api.memory`. */
  readonly memory: FairPool;
  /** The largest command that the member proposes, in bytes. */
  readonly requestMaxBytes: number;
  readonly slowRequests?: SlowRequests | undefined;
};

/**
 * The maximum number of requests in a message. It also limits the total puts in a message's PUT_MANY operations, and
 * the total keys that its GET_MANY operations answer.
 */
export const operationsMax = 4096;

/** Throws `invalid-argument` if a message has too many requests. */
export function checkCount({ length }: readonly unknown[], what: string): void {
  if (length <= operationsMax) return;
  throw new ApiError(
    'invalid-argument',
    `a message has ${length} ${what}, and at most ${operationsMax} are allowed`,
    'none',
  );
}

export function toOperationFailure({ status, message, outcome, operationIndex }: ApiError): OperationFailure {
  return { code: statusNumbers[status], message, mayHaveEffect: outcome === 'unknown', operationIndex };
}
