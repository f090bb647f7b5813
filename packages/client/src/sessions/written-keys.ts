import { expiringService, kvService, tellEffects, type TxnRequest } from '@quorate/protocol';

/** A key or, if `rangeEnd` is not empty, a range, as in the API. */
export type Span = { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array; readonly lease?: bigint };

const { put, deleteRange, txn } = kvService.methods;

/** What a request may change. Null if it names no keys. */
export function writtenKeysOf(path: string, request: object): readonly Span[] | null {
  if (path === txn.path) return spansOf(request as TxnRequest);
  const isOneSpan =
    path === put.path || path === deleteRange.path || path === expiringService.methods.put.path;
  return isOneSpan ? [request as Span] : null;
}

function spansOf(request: TxnRequest): Span[] {
  const spans: Span[] = [];
  const add = (span: Span): number => spans.push(span);
  tellEffects({ $case: 'txn', txn: request }, { write: add, delete: add });
  return spans;
}

export function isRange(span: Span): span is Span & { readonly rangeEnd: Uint8Array } {
  return span.rangeEnd !== undefined && span.rangeEnd.length > 0;
}

/** Whether a range contains the key. The end "\0" means that it has no upper bound. */
export function covers(range: Span, key: Uint8Array): boolean {
  if (!isRange(range) || isBelow(key, range.key)) return false;
  return hasNoEnd(range.rangeEnd) || isBelow(key, range.rangeEnd);
}

/** Whether a range contains all keys of another range. */
export function coversRange(range: Span, other: Span): boolean {
  if (!isRange(range) || !isRange(other) || !covers(range, other.key)) return false;
  return hasNoEnd(range.rangeEnd) || (!hasNoEnd(other.rangeEnd) && !isBelow(range.rangeEnd, other.rangeEnd));
}

function hasNoEnd(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

/** `Buffer.compare` would first move each short key out of V8's heap. */
function isBelow(one: Uint8Array, other: Uint8Array): boolean {
  let index = 0;
  while (index < one.length && one[index] === other[index]) index += 1;
  return (one[index] ?? -1) < (other[index] ?? -1);
}

/** FNV-1a, truncated so that V8 needs no heap number. A collision only makes two keys share a queue. */
export function hashOf(key: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < key.length; index++)
    hash = Math.imul(hash ^ (key[index] as number), 0x01000193);
  return hash >> 2;
}
