import { StoreError } from '@quorate/kv';

/** The gRPC statuses that this server answers with. */
export type StatusName =
  | 'cancelled'
  | 'unknown'
  | 'invalid-argument'
  | 'deadline-exceeded'
  | 'not-found'
  | 'permission-denied'
  | 'resource-exhausted'
  | 'failed-precondition'
  | 'out-of-range'
  | 'unimplemented'
  | 'internal'
  | 'unavailable'
  | 'data-loss'
  | 'unauthenticated';

/**
 * What is known about the effect of a failed request.
 *
 * - `none`: the request had no effect and never will. It is safe to retry it.
 * - `unknown`: the request may have taken effect, or may still do so.
 */
export type Outcome = 'none' | 'unknown';

/** A failed request, as the client sees it: a gRPC status, and a message that etcd's clients compare. */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly status: StatusName;
  readonly outcome: Outcome;

  constructor(status: StatusName, message: string, outcome: Outcome, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.status = status;
    this.outcome = outcome;
  }

  /** The index of the transaction's operation that the store refused, if it is known. */
  get operationIndex(): number | undefined {
    return this.cause instanceof StoreError ? this.cause.operationIndex : undefined;
  }
}
