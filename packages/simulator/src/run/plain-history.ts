import assert from 'node:assert/strict';
import {
  type Compare,
  Compare_CompareResult as Comparison,
  IncrementRequest,
  KeyValue,
  PutRequest,
  type RequestOp,
  ResponseHeader,
  type ResponseOp,
} from '@quorate/protocol';
import type { WatchTruth } from '../checkers/watch-truth.ts';
import type { Answer, Call, CallRecord } from '../workload/call.ts';
import type { HttpResponse } from '../plain/plain-client.ts';
import type { KeyRequest, PlainFinding, PlainRecord, Tag } from '../plain/plain-record.ts';
import {
  deleteOperation,
  get,
  modifiedAt,
  rangeRequest,
  toBytes,
  toText,
  transaction,
} from '../workload/requests.ts';

type Truth = Pick<WatchTruth, 'versionsOf' | 'statesAt'>;

/** `isLate` says that the answer is from the log, so that the call may have taken effect at any later time. */
type Translation = { readonly call: Call; readonly answer: Answer | null; readonly isLate?: true };

type Write = Extract<KeyRequest, { readonly kind: 'put' | 'increment' }>;

/**
 * Translates a request of plain HTTP to the call that its documentation promises, for the history of all clients. Empty
 * if it proves nothing. What HTTP does not tell, such as versions and the ids of leases, comes from the log.
 */
export function toCallRecords({ finding, ...record }: PlainRecord, truth: Truth): CallRecord[] {
  const translation = translate(finding, truth);
  if (translation === null) return [];
  const { call, answer, isLate } = translation;
  const returned = answer === null ? null : isLate === true ? Number.MAX_SAFE_INTEGER : record.return;
  return [{ ...record, return: returned, call, answer, writeId: null, isTranslated: true }];
}

function translate(finding: PlainFinding, truth: Truth): Translation | null {
  if (finding.kind === 'key') return translateRequest(finding.request, finding.response, truth);
  const { revision } = finding;
  if (finding.kind === 'gone') {
    const request = rangeRequest({ key: toBytes('k0'), revision });
    return { call: { kind: 'range', request }, answer: { kind: 'refused', code: 'compacted' } };
  }
  const { start, end } = finding.watched;
  const request = rangeRequest({ key: toBytes(start), rangeEnd: toBytes(end ?? '\0'), countOnly: true });
  const count = truth.statesAt(
    { name: '', watched: finding.watched, listing: null, sessions: [] },
    revision,
  ).size;
  const response = { header: headerOf(revision), kvs: [], count, more: false };
  return { call: { kind: 'range', request }, answer: { kind: 'range', response } };
}

function translateRequest(
  request: KeyRequest,
  response: HttpResponse | null,
  truth: Truth,
): Translation | null {
  const status = response?.status ?? 0;
  if (status === 412) {
    // A GET fails only by If-Match.
    const compare =
      request.kind === 'get' ? comparesOf(request.key, request.ifMatch, true) : conditionsOf(request);
    return { call: transaction(compare, [], []), answer: transactionAnswer(false, [], undefined) };
  }
  if (request.kind === 'put' || request.kind === 'increment') return translateWrite(request, response, truth);
  if (request.kind === 'delete') return translateDeletion(request, response);
  if (status === 404) return reading(request.key, []);
  if (response === null || (status !== 200 && status !== 304)) return null;
  const stored = truth.versionsOf(request.key).find(({ modRevision }) => modRevision === response.tag);
  const told = { modRevision: response.tag, ...(status === 200 ? { value: toBytes(response.body) } : {}) };
  return reading(request.key, [KeyValue.create({ ...stored, ...told })]);
}

function reading(key: string, kvs: KeyValue[]): Translation {
  const response = { header: undefined, kvs, count: kvs.length, more: false };
  return { call: get(key), answer: { kind: 'range', response } };
}

/** Nothing tells one deletion of a key from another, so the search must find out what became of one without an answer. */
function translateDeletion(request: KeyRequest, response: HttpResponse | null): Translation | null {
  const [compare, status] = [conditionsOf(request), response?.status];
  const isAnswered = status === 204 || status === 404;
  if (!isAnswered && response?.hadNoEffect === true) return null;
  const result = { header: undefined, deleted: status === 204 ? 1 : 0, prevKvs: [] };
  if (compare.length === 0) {
    const deleteRange = { key: toBytes(request.key), rangeEnd: toBytes(''), prevKv: false };
    return {
      call: { kind: 'command', body: { $case: 'deleteRange', deleteRange } },
      answer: isAnswered
        ? { kind: 'command', response: { $case: 'deleteRange', deleteRange: result } }
        : null,
    };
  }
  if (status === 404) return reading(request.key, []);
  const inner: ResponseOp = { response: { $case: 'responseDeleteRange', responseDeleteRange: result } };
  return {
    call: transaction(compare, [deleteOperation(request.key)], []),
    answer: isAnswered ? transactionAnswer(true, [inner], undefined) : null,
  };
}

function translateWrite(request: Write, response: HttpResponse | null, truth: Truth): Translation | null {
  const versions = truth.versionsOf(request.key);
  if (response?.status === 200 || response?.status === 204) {
    const stored = versions.find(({ modRevision }) => modRevision === response.tag);
    return written(request, response.tag, response.body, stored);
  }
  if (response?.status === 409 || response?.status === 507) {
    const { call } = written(request, 0, '', undefined);
    const lack = response.body.includes('database space exceeded') ? 'no-space' : 'quota-exceeded';
    return { call, answer: { kind: 'refused', code: response.status === 409 ? 'not-a-number' : lack } };
  }
  if (response?.hadNoEffect === true) return null;
  const stored = versions.find(({ value, version }, at) => {
    if (request.kind === 'put') return toText(value) === request.value;
    const before = version === 1 ? undefined : versions[at - 1];
    return Number(toText(value)) - (before === undefined ? 0 : Number(toText(before.value))) === request.by;
  });
  if (stored === undefined) return null;
  return { ...written(request, stored.modRevision, toText(stored.value), stored), isLate: true };
}

/** A write that has made a revision. `sum` counts only for an increment, and `stored` is what the log has there. */
function written(request: Write, revision: number, sum: string, stored: KeyValue | undefined): Translation {
  const { ttl = 0 } = request;
  const [key, compare, header] = [toBytes(request.key), conditionsOf(request), headerOf(revision)];
  const { lease = 0n } = stored ?? {};
  if (stored !== undefined && (request.kind === 'put' || stored.version === 1)) {
    assert.equal(lease !== 0n, ttl > 0, `${JSON.stringify(request)} has given its key the lease ${lease}`);
  }
  const inTransaction = (operation: RequestOp['request'], response: ResponseOp['response']): Translation => ({
    call: transaction(compare, [{ request: operation }], []),
    answer: transactionAnswer(true, [{ response }], header),
  });
  if (request.kind === 'increment') {
    return inTransaction(
      {
        $case: 'requestIncrement',
        requestIncrement: IncrementRequest.create({ key, by: request.by, ttl, lease }),
      },
      { $case: 'responseIncrement', responseIncrement: { value: Number(sum), lease } },
    );
  }
  const put = PutRequest.create({ key, value: toBytes(request.value), lease });
  const result = { header, prevKv: undefined };
  if (compare.length > 0) {
    return inTransaction(
      { $case: 'requestPut', requestPut: put },
      { $case: 'responsePut', responsePut: result },
    );
  }
  return {
    call: { kind: 'command', body: { $case: 'put', put } },
    answer: { kind: 'command', response: { $case: 'put', put: result } },
  };
}

function conditionsOf({ key, ifMatch, ifNoneMatch }: KeyRequest): readonly Compare[] {
  return [...comparesOf(key, ifMatch, true), ...comparesOf(key, ifNoneMatch, false)];
}

function comparesOf(key: string, tag: Tag | undefined, mustMatch: boolean): readonly Compare[] {
  if (tag === undefined) return [];
  if (tag === '*')
    return [{ ...modifiedAt(key, 0), result: mustMatch ? Comparison.GREATER : Comparison.EQUAL }];
  return [{ ...modifiedAt(key, tag), result: mustMatch ? Comparison.EQUAL : Comparison.NOT_EQUAL }];
}

function transactionAnswer(
  succeeded: boolean,
  responses: ResponseOp[],
  header: ResponseHeader | undefined,
): Answer {
  return { kind: 'command', response: { $case: 'txn', txn: { header, succeeded, responses } } };
}

function headerOf(revision: number): ResponseHeader {
  return ResponseHeader.create({ revision });
}
