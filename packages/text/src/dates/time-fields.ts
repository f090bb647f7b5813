/** The ways in which people and programs write a date and a time of day. */

/** The parts of a time as they were written. `left` and `right` are day and month, in an unknown order. */
export type TimeFields = Readonly<
  Partial<
    Record<
      | 'weekday'
      | 'word'
      | 'year'
      | 'month'
      | 'day'
      | 'left'
      | 'right'
      | 'hour'
      | 'minute'
      | 'second'
      | 'fraction'
      | 'half'
      | 'zone',
      string
    >
  >
>;

export const months: readonly string[] =
  'january february march april may june july august september october november december'.split(' ');
export const weekdays: readonly string[] = 'sunday monday tuesday wednesday thursday friday saturday'.split(
  ' ',
);

const anyOf = (names: readonly string[]): string =>
  names.flatMap((name) => [name, name.slice(0, 3)]).join('|');
const weekday = `(?:(?<weekday>${anyOf(weekdays)}),? )?`;
const monthName = `(?<month>sept|${anyOf(months)})`;
const year = String.raw`(?<year>\d{4})`;
const day = String.raw`(?<day>\d\d?)`;
const seconds = String.raw`(?<second>\d\d)(?:[.,](?<fraction>\d+))?`;
const clock = String.raw`(?<hour>\d\d?):(?<minute>\d\d)(?::${seconds})?(?: ?(?<half>[ap])\.?m\b\.?)?`;
const zone = '(?: ?(?<zone>[a-z+-].*))?';
/** Where a number after a sign could be a time of day, only a zone that begins with a letter may follow. */
const namedZone = '(?: ?(?<zone>[a-z].*))?';
/** After a date alone, a hyphen begins an offset only if a space precedes it. One digit could be a number of days. */
const zoneOfDate = String.raw`(?: ?(?![+-]\d$)(?<zone>(?:[a-z+]|(?<= )-).*))?`;

const isoDate = String.raw`${year}[-/.](?<month>\d\d?)[-/.]${day}`;
const compactDate = String.raw`${year}(?<month>\d\d)(?<day>\d\d)`;
const compactClock = String.raw`(?<hour>\d\d)(?<minute>\d\d)`;
const namedDays = [`${monthName} ${day}`, `${day}[ /-]${monthName}`];
const dates = [
  isoDate,
  compactDate,
  String.raw`${day}\.(?<month>\d\d?)\.${year}`,
  String.raw`(?<left>\d\d?)[/-](?<right>\d\d?)[/-]${year}`,
  ...namedDays.map((date) => `${date}(?:,?[ /-]${year})?`),
];

/** The first form that fits counts. */
const forms: readonly RegExp[] = [
  // The names of snapshot files, of chains and of their objects.
  String.raw`(?:.*[-/\\])?${compactDate}T${compactClock}(?<second>\d\d)(?<fraction>\d{3})?(?<zone>Z)(?:(?:-[\da-f]+)*\.(?:snapshot|segment)|-[\da-f]{8,}(?:(?:-[\da-f]+)*-[\da-f]{8,})?)?`,
  // git and `date` write the year after the time of day.
  ...namedDays.map((date) => `${weekday}${date} ${clock} ${year}${zone}`),
  ...namedDays.map((date) => String.raw`${weekday}${date} ${clock} (?<zone>\S+) ${year}`),
  ...dates.map((date) => String.raw`${weekday}${date}(?:[T_-]|(?<=\d{4}):|,? (?:at |- )?)${clock}${zone}`),
  // `date -Ihours`
  String.raw`${isoDate}T(?<hour>\d\d)(?<zone>[+-]\d\d:\d\d)`,
  // File names have no colons.
  String.raw`${isoDate}[T _-](?<hour>\d\d)[.-](?<minute>\d\d)[.-]${seconds}${zone}`,
  `${compactDate}[T _-]?${compactClock}${seconds}${zone}`,
  `${compactDate}[T _-]?${compactClock}${namedZone}`,
  ...dates.map((date) => `${weekday}${date}${zoneOfDate}`),
  `(?:(?<word>today|yesterday)(?:[T-]|,? (?:at )?)|T)?${clock}${zone}`,
  `(?<word>today|yesterday)${zoneOfDate}`,
].map((form) => new RegExp(`^${form}$`, 'i'));

/** Null if the text, which has single spaces, is in no known form. */
export function timeFields(text: string): TimeFields | null {
  if (isPeriod(text)) return null;
  return forms.find((form) => form.test(text))?.exec(text)?.groups ?? null;
}

/** After a date, `09:00-10:00` is how programs write an offset, and also how people write a period of a few hours. */
export function mayBePeriod(text: string): boolean {
  const [, from, to] = / (\d\d?):\d\d-(\d\d?):\d\d$/.exec(text) ?? [];
  return (Number(to) - Number(from) + 24) % 24 <= 4;
}

/** `09:00-10:00` and `23:00-01:00` are periods, while `14:05-05:00` has an offset. */
function isPeriod(text: string): boolean {
  const [, from, to] = /^\D*(\d\d?):\d\d-(\d\d?)(?::\d\d)?$/.exec(text) ?? [];
  const hours = Number(to) - Number(from);
  return hours >= 0 || hours + 24 <= 4;
}
