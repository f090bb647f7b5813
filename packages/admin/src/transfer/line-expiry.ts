import { parseAbsolute, parseEpoch, timeFields } from '@quorate/text/dates';

/** How the key of an exported line ends. The command and the console share it, so that their files have one format. */
export type LineExpiry = {
  /** The end in milliseconds since 1970, by the wall-clock time of the exporting cluster. Null if the line has only `ttlSeconds`. */
  readonly endMs: number | null;
  /** The most seconds that the key gets, whatever the clocks say. Null if the line has only a date. */
  readonly ttlSeconds: number | null;
  /** Whether the key belonged to a lease that a program has granted, as a lock does, or may have. */
  readonly isLeased: boolean;
};

/** The fields that follow `key` and `value` in the line of a key that expires. */
export const expiryFieldNames: readonly string[] = ['expiresAt', 'ttlSeconds', 'leased'];

/** The largest TTL that a cluster grants. */
const ttlMaxSeconds = 9_000_000_000;
const dateMaxLength = 200;
/** RFC 3339, or with a zone as `date +%z` prints it. Here any offset is valid, even one that no zone has. */
const datePattern = /^(\d{4}-\d\d-\d\d)[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:?\d\d)$/i;

/** A key that does not expire has no fields. */
export function toExpiryFields(expiry: LineExpiry | null): Readonly<Record<string, unknown>> {
  if (expiry === null) return {};
  const { endMs, ttlSeconds, isLeased } = expiry;
  return {
    ...(endMs !== null && { expiresAt: new Date(endMs).toISOString() }),
    ...(ttlSeconds !== null && { ttlSeconds }),
    ...(isLeased && { leased: true }),
  };
}

/** Null if the line's key does not expire. Throws a RangeError that says which field is wrong. */
export function parseExpiryFields(fields: Readonly<Record<string, unknown>>): LineExpiry | null {
  // jq writes null for a field that a line lacks.
  const { expiresAt = null, ttlSeconds = null, leased = null } = fields;
  if (leased !== null && typeof leased !== 'boolean')
    throw new RangeError('leased is neither true nor false');
  if (expiresAt === null && ttlSeconds === null) {
    if (leased !== true) return null;
    throw new RangeError('leased needs expiresAt or ttlSeconds, or the key would never expire');
  }
  return {
    endMs: expiresAt === null ? null : parseDate(expiresAt),
    ttlSeconds: ttlSeconds === null ? null : parseSeconds(ttlSeconds),
    isLeased: leased === true,
  };
}

/**
 * The TTL for a key that is written `elapsedMs` after its import began at the wall-clock time `startMs`. 0 if the key has expired.
 * It is rounded up, because the export has rounded down.
 */
export function secondsLeft({ endMs, ttlSeconds }: LineExpiry, startMs: number, elapsedMs = 0): number {
  const atStartMs = Math.min((endMs ?? Infinity) - startMs, (ttlSeconds ?? ttlMaxSeconds) * 1000);
  return Math.max(0, Math.ceil((atStartMs - elapsedMs) / 1000));
}

function parseDate(text: unknown): number {
  const [date = '', day = ''] = (typeof text === 'string' && datePattern.exec(text)) || [];
  const ms = Date.parse(
    date
      .toUpperCase()
      .replace(' ', 'T')
      .replace(/([+-]\d\d)(\d\d)$/, '$1:$2'),
  );
  // `Date.parse` takes 30 February for a day in March.
  if (!Number.isNaN(ms) && new Date(day).toISOString().startsWith(day)) return ms;
  if (typeof text !== 'string') throw wrongDate('is not a string');
  if (text.length > dateMaxLength) throw wrongDate('is too long');
  const words = text.split(/\s/).filter((word) => word !== '');
  return parseOtherDate(words.join(' ').replaceAll('\u2212', '-'));
}

/** The forms of `--at`, except those whose meaning would depend on the importing host or on the day of the import. */
function parseOtherDate(text: string): number {
  const epochMs = parseEpoch(text);
  if (epochMs !== null) return epochMs;
  const fields = timeFields(text);
  if (fields !== null && fields.year === undefined) throw wrongDate('has no year');
  if (fields !== null && fields.zone === undefined) throw wrongDate('has no zone');
  return parseAbsolute(text, { nowMs: 0, zone: 'UTC' }, wrongDate);
}

function wrongDate(problem: string): RangeError {
  return new RangeError(
    `expiresAt is not a date with a time zone, like "2030-01-31T12:00:00Z": it ${problem}`,
  );
}

function parseSeconds(seconds: unknown): number {
  if (typeof seconds === 'number' && Number.isInteger(seconds) && seconds >= 0 && seconds <= ttlMaxSeconds)
    return seconds;
  throw new RangeError(`ttlSeconds is not a whole number from 0 to ${ttlMaxSeconds}`);
}
