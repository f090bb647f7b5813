import { isUnbounded, validateRange } from '@quorate/kv';
import {
  type KeyValue,
  type RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  type RangeStreamResponse,
} from '@quorate/protocol';
import { type Call, streamRange } from '@quorate/replica';
import { ApiError } from '../errors/api-error.ts';
import type { MemberParts } from '../method.ts';
import { keysOf, readRange } from './kv-reads.ts';
import { headerAt } from '../member.ts';
import type { StreamContext } from '../calls/stream-context.ts';

/** The size of one part of the answer in bytes. A part may exceed it by one value. */
const partMaxBytes = 256 * 1024;
/** An upper bound for the bytes that a key's revisions, version and lease add to a part. */
const numbersMaxBytes = 48;

/**
 * Streams a range in parts. Each part is read when the client has room for it. Only the last part has a header, a count
 * and `more`, because clients merge the parts. Like etcd, it refuses requests with a sort order other than ascending by
 * key, or with revision filters. Clients then use Range.
 */
export async function* answerRangeStream(
  parts: MemberParts,
  request: RangeRequest,
  context: StreamContext,
): AsyncGenerator<RangeStreamResponse> {
  const { member } = parts;
  validateRange(request);
  refuseUnordered(request);
  if (!request.serializable) await member.linearize(context.call(), () => keysOf(request));
  const call = { ...context.call(), deadlineMs: Infinity };
  if (request.sortTarget !== SortTarget.KEY) {
    yield* answerSorted(parts, request, call);
    return;
  }
  for await (const { kvs, end } of streamRange(member, request, partMaxBytes, call)) {
    const header = end === null ? undefined : headerAt(member, end.revision);
    yield {
      rangeResponse: { header, kvs: [...kvs], more: end?.more ?? false, count: end?.count ?? 0 },
    };
  }
}

/**
 * A sort target without an order means an ascending order, and etcd accepts it here. Sorting needs all keys, so the range
 * is read at once, within the limits of Range.
 */
async function* answerSorted(
  parts: MemberParts,
  request: RangeRequest,
  call: Call,
): AsyncGenerator<RangeStreamResponse> {
  const response = await readRange(parts, request, call);
  let kvs: KeyValue[] = [];
  let bytes = 0;
  for (const kv of response.kvs) {
    if (bytes >= partMaxBytes) {
      yield { rangeResponse: { header: undefined, kvs, more: false, count: 0 } };
      kvs = [];
      bytes = 0;
    }
    kvs.push(kv);
    bytes += kv.key.length + kv.value.length + numbersMaxBytes;
  }
  yield { rangeResponse: { ...response, kvs } };
}

function refuseUnordered(request: RangeRequest): void {
  const isSorted =
    request.sortOrder !== SortOrder.NONE &&
    (request.sortOrder !== SortOrder.ASCEND || request.sortTarget !== SortTarget.KEY);
  if (isSorted || !isUnbounded(request)) {
    const message = 'RangeStream answers in the order of the keys and without bounds of revisions; use Range';
    throw new ApiError('unimplemented', message, 'none');
  }
}
