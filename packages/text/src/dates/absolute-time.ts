import { mayBePeriod, months, type TimeFields, timeFields, weekdays } from './time-fields.ts';
import {
  dayMs,
  formatOffset,
  offsetAt,
  offsetsAround,
  offsetsOf,
  parseZone,
  type Refuse,
} from './time-zone.ts';

/** The present, and the IANA zone of a time that names none. Default: that of this host. */
export type Present = { readonly nowMs: number; readonly zone?: string | undefined };

/** Seconds since 1970, also with the offset that git adds. 13, 16 and 19 digits are smaller units. */
export function parseEpoch(text: string): number | null {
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

/** Reads a date or a time of day, written with single spaces, as milliseconds since 1970. Throws what `refuse` makes. */
export function parseAbsolute(text: string, present: Present, refuse: Refuse): number {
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
