import {
  dayMs,
  formatOffset,
  minuteMs,
  offsetAt,
  parseAbsolute,
  parseEpoch,
  type Present,
} from '@quorate/text/dates';
import { parseDuration } from '@quorate/server/duration';

const examples = 'For example: "2026-12-26 14:05", "2026-12-26T13:05:30Z", "yesterday 14:05" or "10m ago".';

const units: readonly (readonly [RegExp, number])[] = [
  [/^(?:sec|second)s?$/, 1_000],
  [/^(?:min|minute)s?$/, minuteMs],
  [/^(?:hr|hour)s?$/, 60 * minuteMs],
  [/^(?:d|days?)$/, dayMs],
  [/^(?:w|weeks?)$/, 7 * dayMs],
];

/**
 * Parses a time in the past as people type or paste it, to milliseconds since 1970. A date alone means the start of that day. It
 * refuses what could mean two moments. `what` names the option in errors, and `toError` makes them.
 */
export function readTime(
  what: string,
  typed: string,
  toError: (message: string, hint: string) => Error,
  { nowMs, zone }: Present = { nowMs: Date.now() },
): number {
  const text = typed
    .trim()
    .replace(/^["'([](.*)["')\]]$/, '$1')
    .replaceAll(/\s+/g, ' ')
    .replaceAll('\u2212', '-');
  const refuse = (problem: string, hint = examples): Error =>
    toError(`${what} ${JSON.stringify(typed)} ${problem}`, hint);
  if (/(?<![Hh] ?\d*)\d ?M\b/.test(text)) throw refuse('could mean minutes or months');
  const ms =
    parseEpoch(text) ??
    parseRelative(text.toLowerCase(), nowMs) ??
    parseAbsolute(text, { nowMs, zone }, refuse);
  if (!(ms >= 0)) throw refuse('is before 1970');
  if (ms > 8e15) throw refuse('is not a time');
  if (ms <= nowMs) return ms;
  throw refuse(
    `is in the future: it means ${formatTime(ms, zone)}, and now it is ${formatTime(nowMs, zone)}`,
    'If it is the time of another zone, add that, such as "UTC" or "+01:00".',
  );
}

/** Such as `2026-12-26 14:05:00.250 +01:00`, which `parseTime` reads. */
export function formatTime(ms: number, zone?: string): string {
  const offsetMs = offsetAt(ms, zone);
  const local = new Date(ms + offsetMs)
    .toISOString()
    .slice(0, -1)
    .replace('T', ' ')
    .replace(/\.000$/, '');
  return `${local} ${formatOffset(offsetMs)}`;
}

function parseRelative(text: string, nowMs: number): number | null {
  if (text === 'now') return nowMs;
  const length = /^(.+?) ?ago$/.exec(text)?.[1] ?? /^(?:now ?)?- ?(.+)$/.exec(text)?.[1];
  if (length === undefined) return null;
  let agoMs = 0;
  const rest = length
    .replace(/^an? /, '1 ')
    .replaceAll(/(\d+(?:\.\d+)?) ?([a-z]+)(?:,? (?:and )?)?/g, (_, amount: string, unit: string) => {
      const unitMs = units.find(([pattern]) => pattern.test(unit))?.[1];
      agoMs += unitMs === undefined ? parseDuration(amount + unit, 's') : Number(amount) * unitMs;
      return '';
    });
  return rest === '' && !Number.isNaN(agoMs) ? nowMs - Math.round(agoMs) : null;
}
