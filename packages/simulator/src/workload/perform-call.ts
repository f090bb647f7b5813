import assert from 'node:assert/strict';
import type { CallOptions, KeyRange, OperationResult, QuorateClient, RangePage } from '@quorate/client';
import {
  type DeleteRangeRequest,
  type RangeResponse,
  type RequestOp,
  ResponseHeader,
  type ResponseOp,
} from '@quorate/protocol';
import type { Answer, Call } from './call.ts';

/** Makes a call by the public methods of the client, and translates their result back. Rejects like them. */
export async function performCall(client: QuorateClient, call: Call, options: CallOptions): Promise<Answer> {
  if (call.kind === 'range') {
    const { limit, revision, serializable } = call.request;
    const page = await client.rangePage(rangeOf(call.request), { limit, revision, serializable, ...options });
    return { kind: 'range', response: fromPage(page, headerOf(page)) };
  }
  const { body } = call;
  if (body.$case === 'put') {
    const { key, value, prevKv: previous } = body.put;
    const result = await client.put(key, value, { previous, ...options });
    const put = { header: headerOf(result), prevKv: result.previous ?? undefined };
    return { kind: 'command', response: { $case: 'put', put } };
  }
  if (body.$case === 'deleteRange') {
    const previous = body.deleteRange.prevKv;
    const result = await client.deleteRange(rangeOf(body.deleteRange), { previous, ...options });
    const deleteRange = { header: headerOf(result), deleted: result.deleted, prevKvs: [...result.previous] };
    return { kind: 'command', response: { $case: 'deleteRange', deleteRange } };
  }
  if (body.$case === 'compaction') {
    await client.compact(body.compaction.revision, options);
    return { kind: 'command', response: { $case: 'compaction', compaction: { header: undefined } } };
  }
  assert(body.$case === 'txn', `no workload makes a ${body.$case}`);
  const result = await client
    .transaction()
    .if(...body.txn.compare.map((wire) => ({ wire })))
    .then(...body.txn.success.map(toOperation))
    .else(...body.txn.failure.map(toOperation))
    .commit(options);
  const txn = {
    header: headerOf(result),
    succeeded: result.succeeded,
    responses: result.results.map(fromResult),
  };
  return { kind: 'command', response: { $case: 'txn', txn } };
}

/** The call by `set` or `remove`, which take one round trip in the mode nilext. Null if it needs a result. */
export function blindWriteOf(
  call: Call,
): ((client: QuorateClient, options: CallOptions) => Promise<void>) | null {
  if (call.kind !== 'command') return null;
  const { body } = call;
  if (body.$case === 'put' && !body.put.prevKv) {
    return async (client, options) => client.set(body.put.key, body.put.value, options);
  }
  if (body.$case !== 'deleteRange' || body.deleteRange.prevKv || body.deleteRange.rangeEnd.length > 0)
    return null;
  return async (client, options) => client.remove(body.deleteRange.key, options);
}

function rangeOf({ key, rangeEnd }: Pick<DeleteRangeRequest, 'key' | 'rangeEnd'>): KeyRange {
  if (rangeEnd.length === 0) return { key };
  return rangeEnd[0] === 0 ? { from: key } : { from: key, to: rangeEnd };
}

function toOperation(wire: RequestOp): { readonly wire: RequestOp; readonly isRead: boolean } {
  return { wire, isRead: wire.request?.$case === 'requestRange' };
}

function fromResult(result: OperationResult): ResponseOp {
  const header = undefined;
  if (result.kind === 'put') {
    return {
      response: { $case: 'responsePut', responsePut: { header, prevKv: result.previous ?? undefined } },
    };
  }
  if (result.kind === 'delete') {
    const responseDeleteRange = { header, deleted: result.deleted, prevKvs: [...result.previous] };
    return { response: { $case: 'responseDeleteRange', responseDeleteRange } };
  }
  assert(result.kind === 'range', 'no workload nests transactions');
  return { response: { $case: 'responseRange', responseRange: fromPage(result, headerOf(result)) } };
}

function fromPage({ items, count, more }: RangePage, header: ResponseHeader): RangeResponse {
  return { header, kvs: [...items], count, more };
}

function headerOf({ revision }: { readonly revision: number }): ResponseHeader {
  return ResponseHeader.create({ revision });
}
