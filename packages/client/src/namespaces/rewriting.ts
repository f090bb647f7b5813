/**
 * Only this file knows which fields of each message are keys. It adds a namespace's prefix to the keys of requests, and
 * removes it from the keys of responses.
 */
import {
  authService,
  browseService,
  clusterService,
  type Compare,
  type DeleteRangeResponse,
  diagnosticsService,
  type Event,
  expiringService,
  type FastWrite,
  healthService,
  type KeyValue,
  kvService,
  leaseService,
  maintenanceService,
  operationsService,
  type PutRequest,
  quotasService,
  type RangeResponse,
  reportsService,
  type RequestOp,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
  versionsService,
  type WatchCreateRequest,
} from '@quorate/protocol';
import { decodeText } from '../bytes.ts';
import type { WireRange } from '../keys/key-range.ts';
import { QuorateError } from '../quorate-error.ts';
import type { UnaryMethod } from '../transport/ask-once.ts';
import type { KeyPrefix } from './key-prefix.ts';

type Rewrite<Message> = (prefix: KeyPrefix, message: Message) => Message;
type Rule<Request, Response> = { readonly request: Rewrite<Request>; readonly response: Rewrite<Response> };
type HasPrefix = { readonly prefix: Uint8Array };
type FastOperation = NonNullable<FastWrite['operation']>;

const kv = kvService.methods;
const auth = authService.methods;
const quotas = quotasService.methods;

const methodsWithKeys = new Map<string, unknown>([
  rule(kv.range, withRange, innerPage),
  rule(kv.put, withKey, innerPrevious),
  rule(kv.deleteRange, withRange, innerDeleted),
  rule(kv.txn, wholeTxn, innerTxn),
  rule(
    operationsService.methods.awaitTurn,
    (prefix, request) => ({ ...request, read: request.read && wholeTxn(prefix, request.read) }),
    innerTxn,
  ),
  rule(expiringService.methods.put, withKey, innerPrevious),
  // Filter the lease's keys, because some may belong to other namespaces.
  rule(leaseService.methods.leaseTimeToLive, unchanged, (prefix, status) => ({
    ...status,
    keys: status.keys.filter((key) => prefix.has(key)).map((key) => prefix.innerKey(key)),
  })),
  rule(browseService.methods.versions, withKey, unchanged),
  rule(browseService.methods.usage, withPrefix, (prefix, usage) => ({
    ...usage,
    rows: usage.rows.map((row) => innerPrefix(prefix, row)),
  })),
  rule(quotas.set, withPrefix, unchanged),
  rule(quotas.remove, withPrefix, unchanged),
  rule(quotas.list, withPrefix, (prefix, list) => ({
    ...list,
    quotas: list.quotas.map((quota) => innerPrefix(prefix, quota)),
  })),
  rule(
    auth.roleGrantPermission,
    (prefix, grant) => ({ ...grant, perm: grant.perm && withRange(prefix, grant.perm) }),
    unchanged,
  ),
  rule(auth.roleRevokePermission, withRange, unchanged),
  rule(auth.roleGet, unchanged, (prefix, role) => ({
    ...role,
    perm: role.perm.flatMap((permission) => {
      const range = prefix.innerRange(permission);
      return range === null ? [] : [{ ...permission, ...range }];
    }),
  })),
]);

/** The methods that a namespace passes on unchanged, unless `methodsWithKeys` has a rule for them. */
const otherMethods: ReadonlySet<string> = new Set([
  kv.compact.path,
  ...[
    authService,
    clusterService,
    diagnosticsService,
    healthService,
    leaseService,
    maintenanceService,
    reportsService,
    versionsService,
  ].flatMap(({ methods }) => Object.values<{ readonly path: string }>(methods).map(({ path }) => path)),
]);

const withoutKeys = { request: unchanged, response: unchanged };

/**
 * The rewriting rule for a method. Throws `unimplemented` for an unlisted method, whose keys could escape the
 * namespace.
 */
export function ruleOf<Request, Response>({ path }: UnaryMethod<Request, Response>): Rule<Request, Response> {
  const found = methodsWithKeys.get(path) as Rule<Request, Response> | undefined;
  if (found !== undefined) return found;
  if (otherMethods.has(path)) return withoutKeys;
  throw new QuorateError('unimplemented', `${path} cannot be called in a namespace`);
}

function rule<Request, Response>(
  { path }: UnaryMethod<Request, Response>,
  request: Rewrite<NoInfer<Request>>,
  response: Rewrite<NoInfer<Response>>,
): [string, Rule<Request, Response>] {
  return [path, { request, response }];
}

function unchanged<Message>(_: KeyPrefix, message: Message): Message {
  return message;
}

function withKey<Message extends { readonly key: Uint8Array }>(prefix: KeyPrefix, message: Message): Message {
  return { ...message, key: prefix.wholeKey(message.key) };
}

/** Unlike a key, a prefix may be empty. It then means the whole namespace. */
function withPrefix<Message extends HasPrefix>(prefix: KeyPrefix, message: Message): Message {
  return { ...message, prefix: prefix.before(message.prefix) };
}

function innerPrefix<Message extends HasPrefix>(prefix: KeyPrefix, message: Message): Message {
  return { ...message, prefix: prefix.innerKey(message.prefix) };
}

function withRange<Message extends WireRange>(prefix: KeyPrefix, message: Message): Message {
  return { ...message, ...prefix.wholeRange(message) };
}

/** Adds the prefix to a watch request. For a watch, the empty key means "\0". */
export function wholeWatch(prefix: KeyPrefix, request: WatchCreateRequest): WatchCreateRequest {
  return withRange(prefix, request.key.length === 0 ? { ...request, key: Uint8Array.of(0) } : request);
}

export const wholePut: Rewrite<PutRequest> = withKey;

export function wholeFastWrite(prefix: KeyPrefix, write: FastOperation): FastOperation {
  return write.$case === 'put'
    ? { ...write, put: withKey(prefix, write.put) }
    : { ...write, deleteRange: withRange(prefix, write.deleteRange) };
}

/** Adds the prefix to a comparison, unless the comparison already has the full key: see `Caller.pin`. */
export function wholeCompare(prefix: KeyPrefix, compare: Compare): Compare {
  return 'hasWholeKey' in compare ? compare : withRange(prefix, compare);
}

function wholeTxn(prefix: KeyPrefix, txn: TxnRequest): TxnRequest {
  const whole = (each: RequestOp): RequestOp => ({ ...each, request: wholeOperation(prefix, each.request) });
  return {
    ...txn,
    compare: txn.compare.map((each) => wholeCompare(prefix, each)),
    success: txn.success.map(whole),
    failure: txn.failure.map(whole),
  };
}

function wholeOperation(prefix: KeyPrefix, request: RequestOp['request']): RequestOp['request'] {
  switch (request?.$case) {
    case 'requestRange':
      return { ...request, requestRange: withRange(prefix, request.requestRange) };
    case 'requestPut':
      return { ...request, requestPut: withKey(prefix, request.requestPut) };
    case 'requestPutWithTtl':
      return { ...request, requestPutWithTtl: withKey(prefix, request.requestPutWithTtl) };
    case 'requestIncrement':
      return { ...request, requestIncrement: withKey(prefix, request.requestIncrement) };
    case 'requestDeleteRange':
      return { ...request, requestDeleteRange: withRange(prefix, request.requestDeleteRange) };
    case 'requestTxn':
      return { ...request, requestTxn: wholeTxn(prefix, request.requestTxn) };
    case undefined:
      return request;
  }
}

function innerEntry(prefix: KeyPrefix, entry: KeyValue): KeyValue {
  return { ...entry, key: prefix.innerKey(entry.key) };
}

function innerPrevious<Message extends { readonly prevKv?: KeyValue | undefined }>(
  prefix: KeyPrefix,
  message: Message,
): Message {
  return message.prevKv === undefined ? message : { ...message, prevKv: innerEntry(prefix, message.prevKv) };
}

function innerPage(prefix: KeyPrefix, page: RangeResponse): RangeResponse {
  return { ...page, kvs: page.kvs.map((entry) => innerEntry(prefix, entry)) };
}

function innerDeleted(prefix: KeyPrefix, response: DeleteRangeResponse): DeleteRangeResponse {
  return { ...response, prevKvs: response.prevKvs.map((entry) => innerEntry(prefix, entry)) };
}

function innerTxn(prefix: KeyPrefix, txn: TxnResponse): TxnResponse {
  const inner = (each: ResponseOp): ResponseOp => ({ ...each, response: innerResult(prefix, each.response) });
  return { ...txn, responses: txn.responses.map(inner) };
}

function innerResult(prefix: KeyPrefix, response: ResponseOp['response']): ResponseOp['response'] {
  switch (response?.$case) {
    case 'responseRange':
      return { ...response, responseRange: innerPage(prefix, response.responseRange) };
    case 'responsePut':
      return { ...response, responsePut: innerPrevious(prefix, response.responsePut) };
    case 'responseDeleteRange':
      return { ...response, responseDeleteRange: innerDeleted(prefix, response.responseDeleteRange) };
    case 'responseTxn':
      return { ...response, responseTxn: innerTxn(prefix, response.responseTxn) };
    case 'responseIncrement':
    case undefined:
      return response;
  }
}

export function innerEvent(prefix: KeyPrefix, event: Event): Event {
  return innerPrevious(prefix, { ...event, kv: event.kv && innerEntry(prefix, event.kv) });
}

/** Removes the prefix from the `key` of an error. The message keeps the full key, so that an operator can find it. */
export function innerError<Thrown>(prefix: KeyPrefix, error: Thrown): Thrown {
  if (!(error instanceof QuorateError) || error.key === undefined) return error;
  const text = decodeText(prefix.bytes);
  return error.key.startsWith(text) ? Object.assign(error, { key: error.key.slice(text.length) }) : error;
}
