/** The units of Go, and days of 24 hours. Go has two characters for micro: the sign and the Greek letter. */
const unitsMs = {
  ns: 1e-6,
  us: 1e-3,
  '\u00b5s': 1e-3,
  '\u03bcs': 1e-3,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
} as const;

export type DurationUnit = 'ms' | 's' | 'm' | 'h';

const part = new RegExp(String.raw`(\d+(?:\.\d*)?|\.\d+)(${Object.keys(unitsMs).join('|')})`, 'g');
const whole = new RegExp(String.raw`^\+?(?:${part.source})+$`);

/**
 * Parses a time as Go writes it, such as `500ms`, `10s` or `1h30m`, or with days, to whole milliseconds. A number without a unit counts
 * `plainUnit`. Returns NaN if the text is not a time, or is negative. Members and commands share this format.
 */
export function parseDuration(text: string, plainUnit: DurationUnit): number {
  if (/^\d+(\.\d+)?$/.test(text)) return Math.round(Number(text) * unitsMs[plainUnit]);
  if (!whole.test(text)) return Number.NaN;
  let ms = 0;
  for (const [, amount, unit] of text.matchAll(part)) {
    ms += Number(amount) * unitsMs[unit as keyof typeof unitsMs];
  }
  return Math.round(ms);
}

/** Formats a time in the largest unit that gives a whole number. */
export function formatDuration(ms: number): string {
  const unit = (['h', 'm', 's'] as const).find((each) => ms >= unitsMs[each] && ms % unitsMs[each] === 0);
  return unit === undefined ? `${ms}ms` : `${ms / unitsMs[unit]}${unit}`;
}
