import {
  type DeleteRangeRequest,
  expiringService,
  kvService,
  type PutRequest,
  type TxnRequest,
} from '@quorate/protocol/internal';

/** A key, or with a `rangeEnd` that is not empty a range, as in the API. */
export type Span = { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array; readonly lease?: bigint };

/**
 * A member executes the writes of one lane in the order in which it gets them. The `light` writes of a message share an
 * entry of the log, each `heavy` one has an earlier entry, and an `expiring` put is a gRPC call of its own.
 */
export type Lane = 'light' | 'heavy' | 'expiring';

export type WrittenKeys = { readonly spans: readonly Span[]; readonly lane: Lane | null };

/** A larger request may leave the stream of operations, and a larger call may need several frames. Both can be overtaken. */
const operationMaxBytes = 256 * 1024;
const callMaxBytes = 8 * 1024;
/** So can a transaction that reads a range or more keys than this, while the member finds out what it costs. */
const readKeysMax = 16;

const { put, deleteRange, txn } = kvService.methods;

/** What a request of so many bytes may change. Null if it names no keys. */
export function writtenKeysOf(path: string, request: object, bytes: number): WrittenKeys | null {
  if (path === expiringService.methods.put.path)
    return { spans: [request as Span], lane: bytes > callMaxBytes ? null : 'expiring' };
  if (path === put.path || path === deleteRange.path) {
    const write = request as PutRequest | DeleteRangeRequest;
    return { spans: [write], lane: laneOf(!write.prevKv && !isRange(write), bytes) };
  }
  if (path !== txn.path) return null;
  const { compare, success, failure } = request as TxnRequest;
  const isSingle = compare.length + failure.length === 0 && success.length === 1;
  const isIncrement = isSingle && success[0]?.request?.$case === 'requestIncrement';
  const readsMuch = !isIncrement && keysReadBy(request as TxnRequest) > readKeysMax;
  return { spans: spansOf(request as TxnRequest), lane: readsMuch ? null : laneOf(isIncrement, bytes) };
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

function laneOf(isLight: boolean, bytes: number): Lane | null {
  if (bytes > operationMaxBytes) return null;
  return isLight ? 'light' : 'heavy';
}

function spansOf({ success, failure }: TxnRequest, spans: Span[] = []): Span[] {
  for (const { request } of failure.length === 0 ? success : [...success, ...failure]) {
    if (request?.$case === 'requestPut') spans.push(request.requestPut);
    else if (request?.$case === 'requestPutWithTtl') spans.push(request.requestPutWithTtl);
    else if (request?.$case === 'requestIncrement') spans.push(request.requestIncrement);
    else if (request?.$case === 'requestDeleteRange') spans.push(request.requestDeleteRange);
    else if (request?.$case === 'requestTxn') spansOf(request.requestTxn, spans);
  }
  return spans;
}

export function isRange(span: Span): span is Span & { readonly rangeEnd: Uint8Array } {
  return span.rangeEnd !== undefined && span.rangeEnd.length > 0;
}

/** Whether a range has the key. The end "\0" means that it has no upper bound. */
export function covers(range: Span, key: Uint8Array): boolean {
  if (!isRange(range) || isBelow(key, range.key)) return false;
  return (range.rangeEnd.length === 1 && range.rangeEnd[0] === 0) || isBelow(key, range.rangeEnd);
}

/** `Buffer.compare` would first move each short key out of V8's heap. */
function isBelow(one: Uint8Array, other: Uint8Array): boolean {
  let index = 0;
  while (index < one.length && one[index] === other[index]) index += 1;
  return (one[index] ?? -1) < (other[index] ?? -1);
}

/** FNV-1a, cut to a number for which V8 needs no object. Keys with the same hash only share a queue. */
export function hashOf(key: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < key.length; index++)
    hash = Math.imul(hash ^ (key[index] as number), 0x01000193);
  return hash >> 2;
}
