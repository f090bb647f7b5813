/** Puts and deletions with `held` or `ifRevision`. While those hold, they have the results and errors of plain ones. */
import type { DeleteRangeRequest, RequestOp } from '@quorate/protocol/internal';
import type { Bytes } from '../bytes.ts';
import type { Caller } from '../calls/caller.ts';
import { isGiven } from '../options/option-names.ts';
import { QuorateError } from '../quorate-error.ts';
import { withJson } from '../with-json.ts';
import { lacksResult, type WriteOptions } from './held.ts';
import { hasRevision, staleRevision } from './if-revision.ts';
import {
  type DeleteResult,
  type ExpiringPutOptions,
  operation,
  type PutOptions,
  type PutResult,
  toExpiringPut,
  toPutRequest,
} from './operation.ts';
import { sendTransaction, type TransactionResult } from './transaction.ts';

export async function putConditionally(
  caller: Caller,
  key: Bytes,
  value: Bytes,
  put: PutOptions & ExpiringPutOptions,
  options: WriteOptions,
  ifRevision: number | undefined,
): Promise<PutResult> {
  const { ttlSeconds } = put;
  // In a transaction, the answer to a put does not name its new lease, and neither does a read with `keysOnly`.
  const operations: RequestOp['request'][] = isGiven(ttlSeconds)
    ? [
        { $case: 'requestPutWithTtl', requestPutWithTtl: toExpiringPut(key, value, ttlSeconds, put) },
        operation.get(key).wire.request,
      ]
    : [{ $case: 'requestPut', requestPut: toPutRequest(key, value, put) }];
  const { revision, results } = await send(caller, operations, options, key, ifRevision);
  const [written, read] = results;
  if (written?.kind !== 'put') throw lacksResult();
  const lease = read?.kind === 'range' ? (read.items[0]?.lease ?? 0n) : 0n;
  return withJson({ revision, previous: written.previous, lease });
}

export async function deleteConditionally(
  caller: Caller,
  requestDeleteRange: DeleteRangeRequest,
  options: WriteOptions,
  ifRevision?: number,
): Promise<DeleteResult> {
  const operations = [{ $case: 'requestDeleteRange', requestDeleteRange }] as const;
  const { revision, results } = await send(caller, operations, options, requestDeleteRange.key, ifRevision);
  const [deletion] = results;
  if (deletion?.kind !== 'delete') throw lacksResult();
  return { revision, deleted: deletion.deleted, previous: deletion.previous };
}

async function send(
  caller: Caller,
  operations: readonly RequestOp['request'][],
  options: WriteOptions,
  key: Bytes,
  ifRevision: number | undefined,
): Promise<TransactionResult> {
  const request = {
    compare: isGiven(ifRevision) ? [hasRevision(key, ifRevision).wire] : [],
    success: operations.map((each) => ({ request: each })),
    failure: [],
  };
  try {
    const result = await sendTransaction(caller, { request, kind: 'session-write' }, options, options.held);
    if (result.succeeded) return result;
    throw staleRevision(ifRevision ?? 0);
  } catch (error) {
    // The program has made no transaction.
    if (error instanceof QuorateError) Reflect.deleteProperty(error, 'operationIndex');
    throw error;
  }
}
