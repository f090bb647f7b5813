/** Puts and deletions with the option `held`. They have the results and errors of those without it. */
import type { DeleteRangeRequest, RequestOp } from '@quorate/protocol/internal';
import type { Bytes } from '../bytes.ts';
import type { Caller } from '../calls/caller.ts';
import { isGiven } from '../options/option-names.ts';
import { QuorateError } from '../quorate-error.ts';
import { withJson } from '../with-json.ts';
import { lacksResult, type WriteOptions } from './held.ts';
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

export async function putIfHeld(
  caller: Caller,
  key: Bytes,
  value: Bytes,
  put: PutOptions & ExpiringPutOptions,
  options: WriteOptions,
): Promise<PutResult> {
  const { ttlSeconds } = put;
  // In a transaction, the answer to a put does not name its new lease, and neither does a read with `keysOnly`.
  const operations: RequestOp['request'][] = isGiven(ttlSeconds)
    ? [
        { $case: 'requestPutWithTtl', requestPutWithTtl: toExpiringPut(key, value, ttlSeconds, put) },
        operation.get(key).wire.request,
      ]
    : [{ $case: 'requestPut', requestPut: toPutRequest(key, value, put) }];
  const { revision, results } = await send(caller, operations, options);
  const [written, read] = results;
  if (written?.kind !== 'put') throw lacksResult();
  const lease = read?.kind === 'range' ? (read.items[0]?.lease ?? 0n) : 0n;
  return withJson({ revision, previous: written.previous, lease });
}

export async function deleteIfHeld(
  caller: Caller,
  requestDeleteRange: DeleteRangeRequest,
  options: WriteOptions,
): Promise<DeleteResult> {
  const operations = [{ $case: 'requestDeleteRange', requestDeleteRange }] as const;
  const { revision, results } = await send(caller, operations, options);
  const [deletion] = results;
  if (deletion?.kind !== 'delete') throw lacksResult();
  return { revision, deleted: deletion.deleted, previous: deletion.previous };
}

async function send(
  caller: Caller,
  operations: readonly RequestOp['request'][],
  options: WriteOptions,
): Promise<TransactionResult> {
  const request = { compare: [], success: operations.map((each) => ({ request: each })), failure: [] };
  try {
    return await sendTransaction(caller, { request, kind: 'session-write' }, options, options.held);
  } catch (error) {
    // The program has made no transaction.
    if (error instanceof QuorateError) Reflect.deleteProperty(error, 'operationIndex');
    throw error;
  }
}
