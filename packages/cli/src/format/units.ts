import { parseDuration as readDuration } from '@quorate/server/duration';
import { usageError } from '../cli-error.ts';

/**
 * Parses a duration such as `5s`, `500ms` or `1h30m` to milliseconds, from `minMs` to a day. A plain number means seconds.
 * `what` names it in the error.
 */
export function parseDuration(what: string, text: string, minMs: 0 | 1 = 1, maxDays = 1): number {
  const milliseconds = readDuration(text, 's');
  if (milliseconds >= minMs && milliseconds <= maxDays * 86_400_000) return milliseconds;
  throw usageError(
    `${what}: ${JSON.stringify(text)} is not a duration from ${minMs}ms to ${maxDays}d`,
    'For example: 500ms, 5s or 1m.',
  );
}

/** Parses the TTL of a lease, written as a duration, to seconds, rounded up. `what` names it in the error. */
export function parseTtl(what: string, text: string): number {
  const seconds = Math.ceil(readDuration(text, 's') / 1_000);
  if (Number.isSafeInteger(seconds) && seconds >= 1) return seconds;
  throw usageError(`${what} must be a duration, not ${JSON.stringify(text)}`, 'For example: 30s or 10m.');
}

/** Parses a whole number of at least `min`. `what` names it in the error. */
export function parseCount(what: string, text: string, min = 0, max = Number.MAX_SAFE_INTEGER): number {
  const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  if (value >= min && value <= max) return value;
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  throw usageError(`${what} must be a whole number ${range}, not ${JSON.stringify(text)}`);
}

/** A number of bytes with a unit, such as `1.5 MiB`. */
export function formatBytes(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let value = bytes;
  let unit = 0;
  while (value >= 1_024 && unit < units.length - 1) {
    value /= 1_024;
    unit += 1;
  }
  const digits = unit === 0 || value >= 100 ? 0 : 1;
  return `${value.toFixed(digits)} ${units[unit]}`;
}

/** The id of a member, a cluster or a lease in hexadecimal, as the tools of etcd print it. */
export function formatId(id: bigint): string {
  return id.toString(16);
}

/** `1 key`, `2 keys`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
