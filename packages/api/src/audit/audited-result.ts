import type { DeleteRangeResponse, TxnRequest, TxnResponse } from '@quorate/protocol';
import { shortRange } from './audited-subject.ts';

type Fields = Readonly<Record<string, unknown>>;

const operationsMax = 1_024;

/**
 * Extracts what a call did, for the audit log: the revision, the number of deleted keys, and a transaction's branch and
 * operations. It copies no value.
 */
export function resultOf(request: unknown, response: unknown): Fields {
  const { header, deleted, succeeded } = (response ?? {}) as Partial<DeleteRangeResponse & TxnResponse>;
  const result = { revision: header?.revision || undefined, deleted };
  if (succeeded === undefined) return result;
  const operations = [
    ...operationsOf(request as TxnRequest, response as TxnResponse).take(operationsMax + 1),
  ];
  return {
    ...result,
    branch: succeeded ? 'success' : 'failure',
    operations: operations.slice(0, operationsMax),
    ...(operations.length > operationsMax && { more_operations: true }),
  };
}

/** The operations that ran, in order. A nested transaction stands for the operations of its branch. */
function* operationsOf(transaction: TxnRequest, { succeeded, responses }: TxnResponse): Generator<Fields> {
  for (const [index, { request }] of (succeeded ? transaction.success : transaction.failure).entries()) {
    const response = responses[index]?.response;
    switch (request?.$case) {
      case 'requestRange':
        yield { kind: 'get', ...shortRange(request.requestRange.key, request.requestRange.rangeEnd) };
        break;
      case 'requestPut':
        yield { kind: 'put', ...shortRange(request.requestPut.key) };
        break;
      case 'requestPutWithTtl':
        yield { kind: 'put', ...shortRange(request.requestPutWithTtl.key) };
        break;
      case 'requestIncrement':
        yield { kind: 'increment', ...shortRange(request.requestIncrement.key) };
        break;
      case 'requestDeleteRange': {
        const { key, rangeEnd } = request.requestDeleteRange;
        const answer = response?.$case === 'responseDeleteRange' ? response.responseDeleteRange : undefined;
        yield { kind: 'delete', ...shortRange(key, rangeEnd), deleted: answer?.deleted };
        break;
      }
      case 'requestTxn':
        if (response?.$case === 'responseTxn') yield* operationsOf(request.requestTxn, response.responseTxn);
        break;
      case undefined:
        break;
    }
  }
}
