import { operationsOf, type RequestOp, type TxnRequest } from '@quorate/protocol';
import { decodeText } from '../bytes.ts';
import { QuorateError } from '../quorate-error.ts';

/**
 * Adds the refused operation's key to a transaction's error. If that operation is unknown and all operations have the
 * same key, adds that key.
 */
export function addRefusedKey(error: unknown, request: TxnRequest): void {
  // Do not change the error of an outage, because several calls may share it.
  if (!(error instanceof QuorateError) || error.isOutage || error.operation !== undefined) return;
  const operations = operationsOf(request);
  const keys = operations.map(keyOf);
  const twice =
    error.code === 'duplicate-key'
      ? (secondWrite(request.success) ?? secondWrite(request.failure))
      : undefined;
  const operationIndex = twice === undefined ? error.operationIndex : operations.indexOf(twice);
  const key =
    operationIndex === undefined ? (new Set(keys).size === 1 ? keys[0] : undefined) : keys[operationIndex];
  Object.assign(
    error,
    operationIndex === undefined ? {} : { operationIndex },
    key === undefined ? {} : { key },
  );
}

/**
 * The first operation in `list` that conflicts with an earlier write to the same key. Two deletions do not conflict.
 */
function secondWrite(list: readonly RequestOp[]): RequestOp['request'] {
  const isPut = new Map<string, boolean>();
  for (const { request } of list) {
    const key = keyOf(request);
    if (key === undefined || request?.$case === 'requestRange') continue;
    const puts = request?.$case !== 'requestDeleteRange';
    if (isPut.has(key) && (puts || isPut.get(key) === true)) return request;
    isPut.set(key, puts);
  }
  return undefined;
}

function keyOf(operation: RequestOp['request']): string | undefined {
  switch (operation?.$case) {
    case 'requestRange':
      return decodeText(operation.requestRange.key);
    case 'requestPut':
      return decodeText(operation.requestPut.key);
    case 'requestPutWithTtl':
      return decodeText(operation.requestPutWithTtl.key);
    case 'requestIncrement':
      return decodeText(operation.requestIncrement.key);
    case 'requestDeleteRange':
      return decodeText(operation.requestDeleteRange.key);
    case 'requestTxn':
    case undefined:
      return undefined;
  }
}
