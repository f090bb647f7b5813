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

/** The offsets in hours that zones have or had, other than whole ones. */
const fractionalOffsets = [
  -9.5, -4.5, -3.5, -2.5, 3.5, 4.5, 5.5, 5.75, 6.5, 8.5, 8.75, 9.5, 10.5, 11.5, 12.75, 13.75,
];

const notAZoneHint = 'Write the time that results, such as "14:00", or a time before now, such as "5m ago".';

/** Reads a zone as an offset or an IANA name. `localMs` is the time that it belongs to, taken as UTC. */
export function parseZone(
  text: string,
  localMs: number,
  hostZone: string | undefined,
  refuse: Refuse,
): number | string {
  if (/^(?:z|utc|gmt)$/i.test(text)) return 0;
  if (/^(?:utc|gmt)? ?[+-]/i.test(text)) return parseOffset(text, localMs, refuse);
  return text.includes('/') ? knownZone(text, refuse) : parseAbbreviation(text, localMs, hostZone, refuse);
}

function knownZone(name: string, refuse: Refuse): string {
  try {
    offsetAt(0, name);
    return name;
  } catch (error) {
    throw error instanceof RangeError ? refuse(`has the unknown zone "${name}"`, zoneHint) : error;
  }
}

/** An offset may be followed by the name of its zone, as Go and JavaScript print it, but by no other word, such as a unit. */
function parseOffset(text: string, localMs: number, refuse: Refuse): number {
  const [, base, sign, hours = '', minutes, rest = ''] =
    /^(utc|gmt)? ?([+-])([01]?\d)(?::?([0-5]\d))?( [a-z]{3,5}| \2\3\4?| \(.+\)|\[.+\])?$/i.exec(text) ?? [];
  const notAZone = (): Error =>
    refuse(`ends in "${text}", which as a zone is unknown or ambiguous`, notAZoneHint);
  // `-300` could as well be seconds or minutes.
  if (sign === undefined || /^[+-]\d00\b/.test(text)) throw notAZone();
  const offsetHours = Number(`${sign}1`) * (Number(hours) + Number(minutes ?? 0) / 60);
  const isWhole = Number.isInteger(offsetHours) && offsetHours >= -12 && offsetHours <= 14;
  if (!isWhole && !fractionalOffsets.includes(offsetHours)) {
    throw refuse(`has the offset ${text}, which no zone has`, zoneHint);
  }
  const offsetMs = offsetHours * 60 * minuteMs;
  const name = /^[ [(]+!?([^\])]*)/.exec(rest)?.[1];
  if (name === undefined || /^(?:utc|gmt|(?:utc|gmt)?[+-]\d\d(?::?\d\d)?)$/i.test(name)) return offsetMs;
  const namedOffsets = rest.startsWith('[')
    ? offsetsOf(localMs, knownZone(name, refuse))
    : offsetsCalled(name.toUpperCase());
  if (namedOffsets === undefined) {
    // A program prints an offset in full. It may be followed by any abbreviation, or by a name in any language.
    const isFull = base !== undefined || (hours.length === 2 && minutes !== undefined);
    const isName = /^[A-Z]{2}T$/.test(name) || (isFull && /^ (?:[A-Z]{3,5}$|\w{2,4}[tT]$|\()/.test(rest));
    if (!isName || /^(?:m|min|minute|h|hr|hour|s|sec|second|d|day)s?\b/i.test(name)) throw notAZone();
  } else if (!namedOffsets.includes(offsetMs)) {
    throw refuse(
      `has the offset ${formatOffset(offsetMs)}, which does not fit ${name}`,
      'Give only one of the two.',
    );
  }
  return offsetMs;
}

/** The offsets of the zone that has this abbreviation, in winter and in summer. */
function offsetsCalled(name: string): readonly number[] | undefined {
  const zone = Object.values(abbreviations).find((each) => name in each);
  return zone && Object.values(zone).map((hours) => hours * 60 * minuteMs);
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
