/** Offsets from UTC, in milliseconds. A zone is an IANA name, and undefined for that of this host. */

export type Refuse = (problem: string, hint?: string) => Error;

export const minuteMs = 60_000;
export const dayMs: number = 24 * 60 * minuteMs;
const zoneHint = 'Write UTC, an offset such as +01:00, or a name such as Europe/Berlin.';

/** Abbreviations with one meaning, in hours. CST is not among them: it is in America, China and Cuba. */
const abbreviations: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  'Europe/Lisbon': { WET: 0, WEST: 1 },
  'Europe/Berlin': { CET: 1, CEST: 2 },
  'Europe/Athens': { EET: 2, EEST: 3 },
  'Europe/Moscow': { MSK: 3 },
  'Africa/Lagos': { WAT: 1 },
  'Africa/Maputo': { CAT: 2 },
  'Africa/Johannesburg': { SAST: 2 },
  'Africa/Nairobi': { EAT: 3 },
  'America/St_Johns': { NST: -3.5, NDT: -2.5 },
  'America/New_York': { EST: -5, EDT: -4 },
  'America/Denver': { MST: -7, MDT: -6 },
  'America/Los_Angeles': { PDT: -7 },
  'America/Anchorage': { AKST: -9, AKDT: -8 },
  'Asia/Jerusalem': { IDT: 3 },
  'Asia/Karachi': { PKT: 5 },
  'Asia/Jakarta': { WIB: 7 },
  'Asia/Makassar': { WITA: 8 },
  'Asia/Hong_Kong': { HKT: 8 },
  'Asia/Seoul': { KST: 9 },
  'Asia/Tokyo': { JST: 9 },
  'Australia/Perth': { AWST: 8 },
  'Australia/Adelaide': { ACST: 9.5, ACDT: 10.5 },
  'Australia/Sydney': { AEST: 10, AEDT: 11 },
  'Pacific/Auckland': { NZST: 12, NZDT: 13 },
  'Pacific/Honolulu': { HST: -10 },
};

/** What `date` prints in zones for which `Intl` has only a long name. */
const abbreviationOfName: Readonly<Record<string, string>> = {
  'China Standard Time': 'CST',
  'Taipei Standard Time': 'CST',
  'Taiwan Standard Time': 'CST',
  'Israel Standard Time': 'IST',
  'Philippine Standard Time': 'PST',
};

/**
 * Reads a zone as an offset or an IANA name. `localMs` is the time that it belongs to, taken as UTC. A name after an offset
 * is ignored, as Go and JavaScript print it.
 */
export function parseZone(
  text: string,
  localMs: number,
  hostZone: string | undefined,
  refuse: Refuse,
): number | string {
  if (/^(?:z|utc|gmt)$/i.test(text)) return 0;
  const offset =
    /^(?:utc|gmt)? ?([+-])([01]?\d)(?::?([0-5]\d))?(?: [a-z]{3,5}| \1\2\3?| \(.+\)|\[.+\])?$/i.exec(text);
  if (offset !== null) {
    const [, sign, hours, minutes = '0'] = offset;
    const total = Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes));
    if (total >= -12 * 60 && total <= 14 * 60 && total % 15 === 0) return total * minuteMs;
    throw refuse(`has the offset ${text}, which no zone has`, zoneHint);
  }
  if (!text.includes('/')) return parseAbbreviation(text, localMs, hostZone, refuse);
  try {
    offsetAt(0, text);
    return text;
  } catch (error) {
    throw error instanceof RangeError ? refuse(`has the unknown zone "${text}"`, zoneHint) : error;
  }
}

function parseAbbreviation(
  text: string,
  localMs: number,
  hostZone: string | undefined,
  refuse: Refuse,
): number {
  const name = text.toUpperCase();
  const own = offsetsOf(localMs, hostZone).find((offset) => isCalled(name, localMs - offset, hostZone));
  if (own !== undefined) return own;
  for (const [zone, { [name]: hours }] of Object.entries(abbreviations)) {
    if (hours === undefined) continue;
    const offsetMs = hours * 60 * minuteMs;
    if (offsetsOf(localMs, zone).includes(offsetMs)) return offsetMs;
    // People write EST all year, and mean the clocks of New York.
    throw refuse(
      `has the zone ${name}, which ${zone} did not have then`,
      `Write ${zone} or ${formatOffset(offsetMs)}.`,
    );
  }
  throw refuse(`has the zone "${text}", which is unknown or ambiguous`, zoneHint);
}

/** Each locale knows only the abbreviations of its own region. */
function isCalled(name: string, ms: number, zone: string | undefined): boolean {
  return (
    abbreviationOfName[zoneName(ms, zone, 'long')] === name ||
    ['en-US', 'en-GB', 'en-IE', 'en-IN', 'en-AU'].some(
      (locale) => zoneName(ms, zone, 'short', locale) === name,
    )
  );
}

function zoneName(
  ms: number,
  timeZone: string | undefined,
  timeZoneName: 'short' | 'long' | 'longOffset',
  locale = 'en',
): string {
  const parts = new Intl.DateTimeFormat(locale, { timeZone, timeZoneName }).formatToParts(ms);
  return parts.find(({ type }) => type === 'timeZoneName')?.value ?? '';
}

/** The offsets with which the clocks of a zone showed this time: none or two when they were changed. */
export function offsetsOf(localMs: number, zone: string | undefined): readonly number[] {
  return offsetsAround(localMs, zone).filter((offset) => offsetAt(localMs - offset, zone) === offset);
}

export function offsetsAround(ms: number, zone: string | undefined): readonly number[] {
  return [...new Set([offsetAt(ms - dayMs, zone), offsetAt(ms + dayMs, zone)])];
}

export function offsetAt(ms: number, timeZone: string | undefined): number {
  if (timeZone === undefined) return -new Date(ms).getTimezoneOffset() * minuteMs;
  const text = zoneName(ms, timeZone, 'longOffset');
  const [, sign = '+', hours = '0', minutes = '0'] = /GMT([+-])(\d\d):(\d\d)/.exec(text) ?? [];
  return Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)) * minuteMs;
}

export function formatOffset(offsetMs: number): string {
  if (offsetMs === 0) return 'UTC';
  return `${offsetMs < 0 ? '-' : '+'}${new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)}`;
}
