import { parseDuration } from '@quorate/server/duration';
import { type CliError, usageError } from '../cli-error.ts';
import { mayBePeriod, months, type TimeFields, timeFields, weekdays } from './time-fields.ts';
import {
  dayMs,
  formatOffset,
  minuteMs,
  offsetAt,
  offsetsAround,
  offsetsOf,
  parseZone,
  type Refuse,
} from './time-zone.ts';

/** The present, and the IANA zone of a time that names none. Default: that of this host. */
export type Present = { readonly nowMs: number; readonly zone?: string | undefined };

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
 * refuses what could mean two moments. `what` names the option in errors.
 */
export function parseTime(
  what: string,
  typed: string,
  { nowMs, zone }: Present = { nowMs: Date.now() },
): number {
  const text = typed
    .trim()
    .replace(/^["'([](.*)["')\]]$/, '$1')
    .replaceAll(/\s+/g, ' ')
    .replaceAll('\u2212', '-');
  const refuse = (problem: string, hint = examples): CliError =>
    usageError(`${what} ${JSON.stringify(typed)} ${problem}`, hint);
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

/** Seconds since 1970, also with the offset that git adds. 13, 16 and 19 digits are smaller units. */
function parseEpoch(text: string): number | null {
  // This could as well be a date with an hour.
  if (/^20\d\d[01]\d[0-3]\d[0-2]\d$/.test(text)) return null;
  const [, seconds, fraction = ''] =
    /^@?(\d{10})((?:\d{3}){1,3})$/.exec(text) ??
    /^(@\d+|\d{10})(?:\.(\d+))?(?: [+-]\d{4})?$/.exec(text) ??
    [];
  return seconds === undefined ? null : Number(seconds.replace('@', '') + milliseconds(fraction));
}

/** Rounds down, because a later state may have the mistake that is to be undone. */
function milliseconds(fraction: string): string {
  return fraction.padEnd(3, '0').slice(0, 3);
}

function parseAbsolute(text: string, present: Present, refuse: Refuse): number {
  const fields = timeFields(text);
  if (fields === null) throw refuse(/^\d\d?[/-]\d\d?[/-]\d/.test(text) ? unknownOrder : 'is not a time');
  if (/^\d\d:\d\d:\d\d\.\d{3}$/.test(text) && offsetAt(present.nowMs, present.zone) !== 0) {
    throw refuse("could be local time, or UTC as in a member's log", 'Add UTC, or the offset.');
  }
  // People type a time without a date, and may then mean "14:05 -5" as five minutes earlier.
  if (
    fields.month === undefined &&
    fields.left === undefined &&
    /^[+-](?:[1-9]\d?|\d:\d\d)$/.test(fields.zone ?? '')
  ) {
    throw refuse(
      `ends in "${fields.zone}", which could be a zone or a time to count from there`,
      `Write UTC${fields.zone} for the zone, or write the time that results.`,
    );
  }
  const zoneAt = (localMs: number): number | string | undefined =>
    fields.zone === undefined ? present.zone : parseZone(fields.zone, localMs, present.zone, refuse);
  const date = dateOf(fields, present.nowMs, refuse) ?? recentDate(fields, present.nowMs, zoneAt);
  const localMs = localTimeOf(date, fields, refuse);
  const zone = zoneAt(localMs);
  if (typeof zone === 'number') {
    if (mayBePeriod(text) && !offsetsOf(localMs, present.zone).includes(zone)) {
      throw refuse(
        'could be a period, or have an offset',
        'Give one time, or put a space before the offset.',
      );
    }
    return localMs - zone;
  }
  const [offsetMs, other] = offsetsOf(localMs, zone);
  const hint = `Give the offset that you mean: ${offsetsAround(localMs, zone).map(formatOffset).join(' or ')}.`;
  if (offsetMs === undefined) throw refuse('did not occur, because the clocks were put forward', hint);
  if (other !== undefined) throw refuse('occurred twice, because the clocks were put back', hint);
  return localMs - offsetMs;
}

const unknownOrder = 'could have the day or the month first';

/** Such as `2026-12-26`. Null if the fields name no day of a month. */
function dateOf({ year, month, day, left, right }: TimeFields, nowMs: number, refuse: Refuse): string | null {
  if (left !== undefined) {
    const [low = 0, high = 0] = [left, right].map(Number).toSorted((a, b) => a - b);
    if (high <= 12 && low !== high) throw refuse(unknownOrder);
    return `${year}-${two(low)}-${two(high)}`;
  }
  if (month === undefined) return null;
  const number = months.findIndex((name) => name.startsWith(month.toLowerCase())) + 1 || month;
  const inYear = `${two(number)}-${two(day)}`;
  // Journals omit the year. A day that is soon to come is a mistake, and does not mean last year's.
  const latest = new Date(nowMs + 30 * dayMs);
  return `${year ?? latest.getUTCFullYear() - (inYear > latest.toISOString().slice(5, 10) ? 1 : 0)}-${inYear}`;
}

/** The date of today or yesterday, in the zone of the time. */
function recentDate(
  { word }: TimeFields,
  nowMs: number,
  zoneAt: (localMs: number) => number | string | undefined,
): string {
  const ms = nowMs - (word?.toLowerCase() === 'yesterday' ? dayMs : 0);
  const zone = zoneAt(ms);
  return new Date(ms + (typeof zone === 'number' ? zone : offsetAt(nowMs, zone))).toISOString().slice(0, 10);
}

/** What the clock showed, taken as UTC. */
function localTimeOf(date: string, fields: TimeFields, refuse: Refuse): number {
  const { weekday = '', hour = '0', minute, second, fraction = '', half } = fields;
  const hours = half === undefined ? hour : (Number(hour) % 12) + (half.toLowerCase() === 'p' ? 12 : 0);
  const iso = `${date}T${two(hours)}:${two(minute)}:${two(second)}.${milliseconds(fraction)}Z`;
  const local = new Date(iso);
  if (local.toJSON() !== iso || (half !== undefined && Number(hour) > 12)) {
    throw refuse('is a date or a time of day that does not exist');
  }
  if (weekdays[local.getUTCDay()]?.startsWith(weekday.toLowerCase()) !== true) {
    throw refuse(`has a day of the week that ${date} is not`, 'Correct one of the two.');
  }
  return local.getTime();
}

function two(value: string | number = 0): string {
  return String(value).padStart(2, '0');
}
