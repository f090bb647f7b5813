import { ApiError, authErrors, replicaErrors, storeErrors, toApiError } from '@quorate/api';
import type { MetaReply } from './command.ts';

/** What a meta command may ask to learn about an item. */
export type ItemFacts = {
  readonly size?: number;
  readonly flags?: number;
  readonly cas?: number;
  /** The seconds until the item expires. Null: it never does. */
  readonly ttl?: number | null;
  /** The member does not track when items are read, so it reports every item as just accessed. */
  readonly isInUse?: boolean;
};

/** The first line of the reply to a meta command: a code, and what the flags of the command ask for. */
export function metaLine(code: string, { flags, keyText }: MetaReply, facts: ItemFacts = {}): string {
  // A base64 key is returned with the flag `b`, which marks it as base64.
  const key = flags.includes('b') ? `${keyText} b` : keyText;
  const words = flags.map((flag) => wordFor(flag, key, facts)).filter((word) => word !== null);
  return [code, ...words].join(' ');
}

function wordFor(flag: string, key: string, { size, flags, cas, ttl, isInUse }: ItemFacts): string | null {
  switch (flag.charAt(0)) {
    case 'O':
      return flag;
    case 'k':
      return `k${key}`;
    case 's':
      return size === undefined ? null : `s${size}`;
    case 'f':
      return flags === undefined ? null : `f${flags}`;
    case 'c':
      return cas === undefined ? null : `c${cas}`;
    case 't':
      return ttl === undefined ? null : `t${ttl ?? -1}`;
    case 'h':
      return isInUse === undefined ? null : 'h1';
    case 'l':
      return isInUse === undefined ? null : 'l0';
    default:
      return null;
  }
}

/** The reply of memcached to a client that has not logged in. */
export const unauthenticated = 'CLIENT_ERROR unauthenticated';

/** Clients recognize a full cache by the start of this line. */
const outOfMemory = 'SERVER_ERROR out of memory storing object';

/** Maps error messages, which are the same in all protocols, to memcached's replies. */
const knownReplies: ReadonlyMap<string, string> = new Map([
  [replicaErrors['request-too-large'].message, 'SERVER_ERROR object too large for cache'],
  [storeErrors['no-space'].message, outOfMemory],
  [storeErrors['permission-denied'].message, 'CLIENT_ERROR permission denied'],
  [storeErrors['auth-revision-old'].message, unauthenticated],
  [authErrors['not-logged-in'].message, unauthenticated],
]);

/** A write that has waited in vain for a compaction is refused as `overloaded`. */
const refusalsForRoom = [
  storeErrors['no-space'],
  storeErrors['quota-exceeded'],
  replicaErrors['request-too-large'],
  replicaErrors['too-many-leases'],
  replicaErrors.overloaded,
];

/** Whether a write was refused because there is no room for it, or for its lease. */
export function isRefusedForRoom(error: unknown): boolean {
  return refusalsForRoom.some(({ message }) => toApiError(error)?.message.startsWith(message));
}

/** The line for a failed request. */
export function errorLine(error: ApiError): string {
  const known = knownReplies.get(error.message);
  if (known !== undefined) return known;
  // A reply has one character for each byte.
  const text = Buffer.from(error.message.replaceAll(/[\r\n]/g, ' ')).toString('latin1');
  if (text.startsWith(storeErrors['quota-exceeded'].message)) return `${outOfMemory}; ${text}`;
  return `SERVER_ERROR ${text}${error.outcome === 'unknown' ? '; the command may have taken effect' : ''}`;
}
