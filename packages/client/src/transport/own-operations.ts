import { grpcStatus } from '@quorate/grpc/client';
import { kvService, operationsService, type RequestOp, type TxnRequest, WireError } from '@quorate/protocol';
import type { UnaryAttempt, UnaryResult } from './connection.ts';

const { txn } = kvService.methods;

/**
 * Sends a request as a separate call, outside the operation stream. A transaction with operations that etcd lacks goes
 * to `Operations/Txn`, because etcd's gRPC proxy crashes on those operations in `KV/Txn`. So does a transaction that
 * compares a count, because etcd would ignore the count.
 */
export function askInOwnCall(
  connection: { askAlone(attempt: UnaryAttempt, token: string | null): Promise<UnaryResult> },
  attempt: UnaryAttempt,
  token: string | null,
): Promise<UnaryResult> {
  if (attempt.path !== txn.path || isForEtcd(attempt.body)) return connection.askAlone(attempt, token);
  const own = { ...attempt, path: operationsService.methods.txn.path };
  return connection.askAlone(own, token).then((result) => {
    if (result.ok || result.failure.grpcCode !== grpcStatus.unimplemented) return result;
    // Only Quorate states an outcome, and its message says what is missing.
    if (result.failure.statedOutcome === 'none') return result;
    return { ok: false, failure: { ...result.failure, details: `the server ${lacksOwnOperations}` } };
  });
}

export const lacksOwnOperations = 'has no increments, and no ttlSeconds in transactions';

/** Whether an operation of a transaction matches, at any depth. */
export function has({ success, failure }: TxnRequest, matches: (operation: RequestOp) => boolean): boolean {
  const test = (each: RequestOp): boolean =>
    each.request?.$case === 'requestTxn' ? has(each.request.requestTxn, matches) : matches(each);
  return success.some(test) || failure.some(test);
}

export function isOwn({ request }: RequestOp): boolean {
  return request?.$case === 'requestIncrement' || request?.$case === 'requestPutWithTtl';
}

function isForEtcd(body: Uint8Array): boolean {
  try {
    const request = txn.request.decode(body);
    return !has(request, isOwn) && request.compare.every(({ count }) => count === undefined);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    // The request exceeds the decoder's limits. Send it on, so that the member reports the error.
    return false;
  }
}
