import { isBytes } from '@quorate/protocol/realms';
import { printable } from '@quorate/text/printable';

type Message = Readonly<Record<string, unknown>>;

/**
 * The request fields that name something. Only these are copied, so that no value or password reaches the audit log.
 */
const namingFields = ['name', 'user', 'role', 'ID', 'memberID', 'targetID', 'to', 'peerURLs', 'revision'];

const rangesMax = 16;
/** The maximum number of nested messages and lists that are searched for ranges. */
const partsMax = 256;
const textMaxLength = 256;

/**
 * Extracts what a decoded request is about, for the audit log: the names of users, roles, leases and members, the
 * key ranges, and the limits of a quota. Long strings and many ranges are truncated, and the result says so.
 */
export function subjectOf(request: unknown): Message {
  const subject: Record<string, unknown> = {};
  if (!isMessage(request)) return subject;
  for (const field of namingFields) {
    const name = nameIn(request[field]);
    if (name !== null) subject[field] = name;
  }
  if (typeof request['maxBytes'] === 'number') subject['max_bytes'] = request['maxBytes'];
  if (typeof request['maxKeys'] === 'number') subject['max_keys'] = request['maxKeys'];
  const { ranges, isComplete } = rangesIn(request);
  if (ranges.length > 0) subject['ranges'] = ranges;
  if (!isComplete) subject['more_ranges'] = true;
  return subject;
}

/** Truncates untrusted input. */
export function shortText(text: string): string {
  if (text.length <= textMaxLength) return text;
  return `${text.slice(0, textMaxLength)}... (${text.length} characters)`;
}

function nameIn(value: unknown): string | number | readonly string[] | null {
  if (value === '' || value === 0 || value === 0n) return null;
  if (typeof value === 'string') return shortText(value);
  if (typeof value === 'number') return value;
  // Ids are hexadecimal everywhere else, too.
  if (typeof value === 'bigint') return value.toString(16);
  return Array.isArray(value) ? value.slice(0, rangesMax).map((item) => shortText(String(item))) : null;
}

/**
 * Finds the first ranges in a message and its nested messages. A range has the field `key`, or, in requests for locks
 * and elections, a `name` that is bytes. For a quota it is the `prefix`.
 */
function rangesIn(request: Message): { readonly ranges: readonly Message[]; readonly isComplete: boolean } {
  const ranges: Message[] = [];
  const waiting: Message[] = [request];
  for (let visited = 0; visited < partsMax; visited += 1) {
    const message = waiting.pop();
    if (message === undefined) return { ranges, isComplete: true };
    const { key = message['name'] ?? message['prefix'], rangeEnd } = message;
    if (isBytes(key)) {
      if (ranges.length === rangesMax) break;
      ranges.push(shortRange(key, rangeEnd));
    }
    const parts = Array.isArray(message) ? message.slice(0, partsMax) : Object.values(message);
    waiting.push(...parts.filter(isMessage).reverse());
  }
  return { ranges, isComplete: false };
}

/** A key or a range, as the audit log shows it. */
export function shortRange(key: Uint8Array, rangeEnd?: unknown): Message {
  const isRange = isBytes(rangeEnd) && rangeEnd.length > 0;
  return { key: shortKey(key), ...(isRange && { range_end: shortKey(rangeEnd) }) };
}

/** Whether a value has fields or items. */
function isMessage(value: unknown): value is Message {
  return typeof value === 'object' && value !== null && !isBytes(value);
}

function shortKey(key: Uint8Array): string {
  if (key.length <= textMaxLength) return printable(key);
  return `${printable(key.subarray(0, textMaxLength))}... (${key.length} bytes)`;
}
