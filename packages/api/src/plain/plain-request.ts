import { nearestName, parseDuration } from '@quorate/text';
import { unknownPageMessage } from '../kv/range-page.ts';
import { Refusal } from './plain-failure.ts';
import { headerOf, type PlainMessage } from './plain-message.ts';
import { type Preconditions, preconditionsOf, unconditional } from './preconditions.ts';

export const keysPath = '/kv/';
const keyMethods: readonly string[] = ['GET', 'HEAD', 'PUT', 'POST', 'DELETE'];

const parametersOf = {
  get: ['prefix', 'watch'],
  list: ['prefix', 'watch', 'limit', 'page'],
  watch: ['prefix', 'watch', 'after'],
  put: ['ttl'],
  increment: ['increment', 'ttl'],
  delete: [],
} as const;

type Operation = keyof typeof parametersOf;

const writes: Readonly<Record<string, Operation>> = { PUT: 'put', POST: 'increment', DELETE: 'delete' };
const pageKeysDefault = 100;
const pageKeysMax = 1000;
/** The longest key that a page token contains literally. Proxies allow 8 KiB for the request line. */
const spelledKeyMaxBytes = 1024;

export type PlainRequest = Preconditions & {
  readonly operation: Operation;
  readonly key: Uint8Array;
  /** Empty unless the request is for a prefix. */
  readonly rangeEnd: Uint8Array;
  /** In seconds; 0 for none. */
  readonly ttl: number;
  readonly by: number;
  readonly limit: number;
  /** The revision that a page shows, or after which a watch begins; 0 for the latest. */
  readonly revision: number;
  /** If not 0, the page begins after the key whose record has this position. */
  readonly afterPosition: number;
};

/** Parses the request line and the headers. Throws a Refusal. */
export function parseRequest(message: PlainMessage): PlainRequest {
  const { method, url, headers } = message;
  if (!keyMethods.includes(method)) {
    const allow = keyMethods.join(', ');
    throw new Refusal(405, `a key takes ${allow}`, { allow });
  }
  const [path = ''] = url.split('?', 1);
  const query = new URLSearchParams(url.slice(path.length));
  const isPrefix = isSet(query, 'prefix');
  const operation = writes[method] ?? (isSet(query, 'watch') ? 'watch' : isPrefix ? 'list' : 'get');
  checkNames(query, parametersOf[operation]);
  if (operation === 'increment' && !query.has('increment')) {
    throw invalid('POST needs ?increment=1; to store a value, use PUT (curl -X PUT)');
  }
  if (operation === 'watch' && method === 'HEAD') throw invalid('a watch needs GET');
  if (operation === 'put') checkContent(message);
  const key = decodeKey(path.slice(keysPath.length));
  if (key.length === 0 && !isPrefix)
    throw invalid('name a key, as in /kv/app/mode, or list all with GET /kv/?prefix');
  // A browser reconnects to the same URL, so the header wins.
  const lastId = operation === 'watch' ? String(headers['last-event-id'] ?? '') : '';
  const after = integer('after', query.get('after'), 1) ?? 0;
  return {
    operation,
    key: key.length === 0 ? Uint8Array.of(0) : key,
    rangeEnd: isPrefix ? endOf(key) : new Uint8Array(),
    ...(operation === 'list' || operation === 'watch'
      ? unconditional
      : preconditionsOf(message, operation !== 'get')),
    ttl: secondsOf(query.get('ttl')),
    by: integer('increment', query.get('increment'), Number.MIN_SAFE_INTEGER) ?? 1,
    limit: integer('limit', query.get('limit'), 1, pageKeysMax) ?? pageKeysDefault,
    revision: integer('Last-Event-ID', lastId || null, 1) ?? after,
    afterPosition: 0,
    ...startOfPage(query.get('page'), key),
  };
}

/**
 * The value of `page` that continues a list after `lastKey`: `REVISION.KEY`, or `REVISION~POSITION` for a key that is too long
 * for a URL.
 */
export function pageAfter(lastKey: Uint8Array, revision: number, lastPosition?: number): string {
  if (lastPosition !== undefined && lastKey.length > spelledKeyMaxBytes) return `${revision}~${lastPosition}`;
  return `${revision}.${Buffer.from(lastKey).toString('base64url')}`;
}

function startOfPage(page: string | null, prefix: Buffer): Partial<PlainRequest> {
  if (page === null) return {};
  const [, digits, encoded = '', position] =
    /^([1-9]\d{0,15})(?:\.([\w-]+)|~([1-9]\d{0,15}))$/.exec(page) ?? [];
  const revision = Number(digits);
  if (!Number.isSafeInteger(revision)) throw invalid(unknownPageMessage);
  if (position !== undefined) return { revision, afterPosition: Number(position) };
  const lastKey = Buffer.from(encoded, 'base64url');
  if (!prefix.equals(lastKey.subarray(0, prefix.length))) throw invalid(unknownPageMessage);
  return { revision, key: Buffer.concat([lastKey, Uint8Array.of(0)]) };
}

/** Refuses a partial body and a body with a content coding: RFC 9110, sections 14.5 and 12.5.3. */
function checkContent(message: PlainMessage): void {
  if (headerOf(message, 'content-range') !== undefined)
    throw invalid('send the whole value, without Content-Range');
  if (!/^(?:identity)?$/i.test(headerOf(message, 'content-encoding') ?? '')) {
    throw new Refusal(415, 'send the value as it is, without Content-Encoding', {
      'accept-encoding': 'identity',
    });
  }
}

function checkNames(query: URLSearchParams, names: readonly string[]): void {
  for (const name of query.keys()) {
    if (query.getAll(name).length > 1) throw invalid(`give the parameter ${name} only once`);
    if (names.includes(name)) continue;
    const nearest = nearestName(name, names);
    const advice = nearest === null ? `it takes ${names.join(', ') || 'none'}` : `did you mean ${nearest}?`;
    throw invalid(`this request has no parameter ${name}; ${advice}`);
  }
}

function isSet(query: URLSearchParams, name: string): boolean {
  const text = query.get(name) ?? 'false';
  if (!['', 'true', 'false'].includes(text))
    throw invalid(`${name} is true or false; the key goes in the path: /kv/app/?${name}`);
  return text !== 'false';
}

/** Unlike `decodeURIComponent`, this takes bytes that are not UTF-8. */
function decodeKey(text: string): Buffer {
  const decoded = text.replace(/%([\da-f]{2})?/gi, (_all, hex: string | undefined) => {
    if (hex === undefined) throw invalid('write a % in a key as %25');
    return String.fromCharCode(Number.parseInt(hex, 16));
  });
  return Buffer.from(decoded, 'latin1');
}

function endOf(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last === -1) return Uint8Array.of(0);
  return Uint8Array.from(prefix.subarray(0, last + 1), (byte, at) => (at === last ? byte + 1 : byte));
}

function secondsOf(text: string | null): number {
  if (text === null) return 0;
  const seconds = Math.ceil(parseDuration(text, 's') / 1000);
  if (!Number.isSafeInteger(seconds) || seconds < 1)
    throw invalid('ttl must be a positive time, such as 30, 30s or 5m');
  return seconds;
}

function integer(
  name: string,
  text: string | null,
  min: number,
  max = Number.MAX_SAFE_INTEGER,
): number | null {
  if (text === null) return null;
  const value = Number(text);
  if (!/^-?\d+$/.test(text) || value < min || value > max)
    throw invalid(`${name} must be a whole number from ${min} to ${max}`);
  return value;
}

function invalid(message: string): Refusal {
  return new Refusal(400, message);
}
