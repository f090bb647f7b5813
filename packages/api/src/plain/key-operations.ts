import { isUtf8 } from 'node:buffer';
import {
  DeleteRangeRequest,
  IncrementRequest,
  kvService,
  PutRequest,
  PutWithTtlRequest,
  RangeRequest,
  type RequestOp,
} from '@quorate/protocol';
import type { PageRequest, PageResponse } from '../kv/range-page.ts';
import { keyJson, keyJsonBytes } from './key-json.ts';
import type { PlainCall } from './plain-call.ts';
import { Refusal } from './plain-failure.ts';
import { answerWith, jsonAnswer, type PlainAnswer } from './plain-message.ts';
import { pageAfter, type PlainRequest } from './plain-request.ts';
import { guardedWrite, matches } from './preconditions.ts';

const { methods } = kvService;
const textType = 'text/plain; charset=utf-8';
/** A page ends with the key that reaches this size in JSON, where escapes can make a value six times as long. */
const pageMaxBytes = 1024 * 1024;

const missing = (): Refusal => new Refusal(404, 'there is no such key; to list keys, use GET with ?prefix');
const unmet = (): Refusal => new Refusal(412, 'the If-Match or If-None-Match condition failed');

export async function getKey(
  call: PlainCall,
  { key, ifMatch, ifNoneMatch }: PlainRequest,
): Promise<PlainAnswer> {
  const [found] = (await call.ask(methods.range, RangeRequest.create({ key }))).kvs;
  if (found === undefined) throw missing();
  const { modRevision: revision, value: bytes } = found;
  if (ifMatch !== null && !matches(ifMatch, revision)) throw unmet();
  if (matches(ifNoneMatch, revision)) return answerWith(304, revision);
  return answerWith(200, revision, { type: isUtf8(bytes) ? textType : 'application/octet-stream', bytes });
}

/** All pages of a list are read at the revision of the first page. */
export async function listKeys(call: PlainCall, request: PlainRequest): Promise<PlainAnswer> {
  const { kvs, more, header, lastPosition } = await readPage(call, request);
  const revision = request.revision || (header?.revision ?? 0);
  const last = more ? kvs.at(-1) : undefined;
  const next = last === undefined ? null : pageAfter(last.key, revision, lastPosition);
  return jsonAnswer(200, JSON.stringify({ revision, items: kvs.map((each) => keyJson(each)), next }));
}

async function readPage(
  call: PlainCall,
  { key, rangeEnd, limit, revision, afterPosition }: PlainRequest,
): Promise<PageResponse> {
  const request: PageRequest = {
    ...RangeRequest.create({ key, rangeEnd, limit, revision }),
    page: { afterPosition, maxBytes: pageMaxBytes, bytesOf: keyJsonBytes },
  };
  return (await call.askDecoded(methods.range, request)) as PageResponse;
}

/** Puts, increments or deletes by one command in the log, so a condition that fails grants no lease. */
export async function writeKey(
  call: PlainCall,
  request: PlainRequest,
  value: Uint8Array,
): Promise<PlainAnswer> {
  const write = writeOf(request, value);
  const guarded = guardedWrite(request.key, request, { request: write });
  if (guarded === null && write.$case === 'requestPut') {
    return answerWith(204, (await call.ask(methods.put, write.requestPut)).header?.revision);
  }
  if (guarded === null && write.$case === 'requestDeleteRange') {
    return deletion(await call.ask(methods.deleteRange, write.requestDeleteRange));
  }
  const transaction = guarded ?? { compare: [], success: [{ request: write }], failure: [] };
  const { responses, header } = await call.ask(methods.txn, transaction);
  if (responses.length === 0) throw unmet();
  const response = responses[0]?.response;
  if (response?.$case === 'responseDeleteRange') return deletion(response.responseDeleteRange);
  if (response?.$case !== 'responseIncrement') return answerWith(204, header?.revision);
  const bytes = Buffer.from(String(response.responseIncrement.value));
  return answerWith(200, header?.revision, { type: textType, bytes });
}

function deletion({ deleted }: { readonly deleted: number }): PlainAnswer {
  if (deleted === 0) throw missing();
  return answerWith(204);
}

function writeOf(
  { operation, key, ttl, by }: PlainRequest,
  value: Uint8Array,
): NonNullable<RequestOp['request']> {
  if (operation !== 'put' && value.length > 0)
    throw new Refusal(400, 'only PUT takes a body; give parameters in the URL');
  if (operation === 'delete')
    return { $case: 'requestDeleteRange', requestDeleteRange: DeleteRangeRequest.create({ key }) };
  if (operation === 'increment')
    return { $case: 'requestIncrement', requestIncrement: IncrementRequest.create({ key, by, ttl }) };
  return ttl === 0
    ? { $case: 'requestPut', requestPut: PutRequest.create({ key, value }) }
    : { $case: 'requestPutWithTtl', requestPutWithTtl: PutWithTtlRequest.create({ key, value, ttl }) };
}
