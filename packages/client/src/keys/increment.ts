import { kvService, type TxnRequest, type TxnResponse } from '@quorate/protocol';
import type { Bytes } from '../bytes.ts';
import type { Caller } from '../calls/caller.ts';
import { sendIfHeld, type WriteOptions } from './held.ts';
import { hasRevision, staleRevision } from './if-revision.ts';
import { type IncrementOptions, type RevisionOptions, toIncrementRequest } from './operation.ts';
import { QuorateError } from '../quorate-error.ts';
import { lacksOwnOperations } from '../transport/own-operations.ts';

/**
 * Sends an increment as a transaction with one operation. A member batches the increments that arrive in one message
 * into one log entry.
 */
export function increment(
  caller: Caller,
  key: Bytes,
  by: number,
  options: IncrementOptions & RevisionOptions & WriteOptions,
): Promise<number> {
  const requestIncrement = toIncrementRequest(key, by, options);
  const { ifRevision } = options;
  const request: TxnRequest = {
    compare: ifRevision === undefined ? [] : [hasRevision(key, ifRevision).wire],
    success: [{ request: { $case: 'requestIncrement', requestIncrement } }],
    failure: [],
  };
  const toResult =
    ifRevision === undefined
      ? toNumber
      : (answer: TxnResponse): number => {
          if (!answer.succeeded) throw staleRevision(ifRevision);
          return toNumber(answer);
        };
  if (options.held)
    return sendIfHeld(caller, request, options.held, options).then(toResult, rejectAsUnsupported);
  const call = { method: kvService.methods.txn, request, kind: 'session-write', to: 'leader' } as const;
  return caller.callFor(call, options, toResult).catch(rejectAsUnsupported);
}

/**
 * Rethrows `key-not-found` as `unimplemented`, and any other error unchanged. etcd decodes an increment or a put with a
 * TTL as an empty operation, and answers it with "key not found".
 */
export function rejectAsUnsupported(error: unknown): never {
  if (!(error instanceof QuorateError) || error.code !== 'key-not-found') throw error;
  const message = `${error.endpoint ?? 'the server'} ${lacksOwnOperations}`;
  throw new QuorateError('unimplemented', message, { outcome: error.outcome, cause: error });
}

function toNumber({ responses }: TxnResponse): number {
  const response = responses[0]?.response;
  if (response?.$case === 'responseIncrement') return response.responseIncrement.value;
  throw new QuorateError('server-error', 'the answer lacks the result of the increment', {
    outcome: 'unknown',
  });
}
