// Below cluster version 5 the cluster does not check the order of writes. The rules in this file describe which writes
// such a cluster keeps in order anyway, so that a hot key keeps the throughput that it had with the 0.3.0 client.
import {
  type DeleteRangeRequest,
  expiringService,
  kvService,
  type PutRequest,
  type TxnRequest,
} from '@quorate/protocol/internal';
import { isRange, type Span } from './written-keys.ts';

/**
 * A member executes the writes of one lane in the order in which it gets them. The `light` writes of a message share
 * one log entry, each `heavy` write gets an earlier entry, and an `expiring` put is a separate gRPC call.
 */
export type Lane = 'light' | 'heavy' | 'expiring';

/**
 * A larger request may bypass the operation stream, and a larger call may need several frames. Both can be overtaken.
 */
const operationMaxBytes = 256 * 1024;
const callMaxBytes = 8 * 1024;
/** A transaction that reads a range, or more keys than this, can be overtaken while the member estimates its cost. */
const readKeysMax = 16;

/** The lane of a write of `bytes` bytes. Null if the write must not be pipelined with other writes to its keys. */
export function laneOf(path: string, request: object, bytes: number): Lane | null {
  if (path === expiringService.methods.put.path) return bytes > callMaxBytes ? null : 'expiring';
  if (bytes > operationMaxBytes) return null;
  if (path !== kvService.methods.txn.path) {
    const write = request as PutRequest | DeleteRangeRequest;
    return write.prevKv || isRange(write) ? 'heavy' : 'light';
  }
  const { compare, success, failure } = request as TxnRequest;
  const isSingle = compare.length + failure.length === 0 && success.length === 1;
  if (isSingle && success[0]?.request?.$case === 'requestIncrement') return 'light';
  return keysReadBy(request as TxnRequest) > readKeysMax ? null : 'heavy';
}

/** Counts comparisons, reads and previous values in both branches, as a member does. */
function keysReadBy({ compare, success, failure }: TxnRequest): number {
  let keys = 0;
  for (const comparison of compare) keys += keysIn(comparison);
  for (const { request } of failure.length === 0 ? success : [...success, ...failure]) {
    if (request?.$case === 'requestRange') keys += keysIn(request.requestRange);
    else if (request?.$case === 'requestTxn') keys += keysReadBy(request.requestTxn);
    else if (request?.$case === 'requestPut' && request.requestPut.prevKv) keys += 1;
    else if (request?.$case === 'requestPutWithTtl' && request.requestPutWithTtl.prevKv) keys += 1;
    else if (request?.$case === 'requestDeleteRange' && request.requestDeleteRange.prevKv)
      keys += keysIn(request.requestDeleteRange);
  }
  return keys;
}

function keysIn(span: Span): number {
  return isRange(span) ? Infinity : 1;
}
