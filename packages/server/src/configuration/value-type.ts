import { MalformedValue } from './configuration-error.ts';
import { type DurationUnit, formatDuration, parseDuration } from './duration.ts';
import { fileBoolean, goBoolean, inDecimal } from './spellings.ts';

/** The type of an option's values, and their text format. Every parser throws `MalformedValue`. */
export type ValueType<T> = {
  /** Describes the type in messages, such as `whole number of milliseconds, 10 to 10000`. */
  readonly description: string;
  /** The placeholder for the value in the help, such as `MS`. */
  readonly placeholder: string;
  /** All allowed values, if the type is a choice among a few words. */
  readonly choices?: readonly T[];
  /** The flag may stand without a value, which means `true`. */
  readonly isSwitch?: true;
  /** Parses the value of a flag or an environment variable. */
  readonly parseText: (text: string) => T;
  /** Parses the value in a configuration file: a string, null, a list (array) or a map (`Map`). */
  readonly parseFileValue: (value: unknown) => T;
  /** Formats a value so that `parseText` can read it. */
  format(value: T): string;
};

/** Any text that is not empty, such as a path or a token. */
export function text(placeholder: string): ValueType<string> {
  return textual({
    description: 'text',
    placeholder,
    parseText: (value) => {
      if (value.trim() === '') throw new MalformedValue('is empty; give a text');
      return value;
    },
    format: (value) => value,
  });
}

/** Any value, as text. */
export const anyText: ValueType<string> = {
  description: 'text',
  placeholder: 'TEXT',
  parseText: (value) => value,
  parseFileValue: (value) => {
    const parts = Array.isArray(value) ? value : value instanceof Map ? [...value.values()] : [value];
    return parts.filter((part) => part !== null && part !== '').join(',');
  },
  format: (value) => value,
};

export const trueOrFalse: ValueType<boolean> = {
  description: '`true` or `false`; the flag alone means `true`',
  placeholder: 'true|false',
  parseText: (value) => goBoolean(value) ?? refuseBoolean(value),
  parseFileValue: (value) => fileBoolean(scalarText(value)) ?? refuseBoolean(scalarText(value)),
  format: String,
  isSwitch: true,
};

function refuseBoolean(value: string): never {
  throw new MalformedValue(`"${value}" is neither true nor false`);
}

/** The name of a member. Characters that are special in `initial-cluster` and in shells are not allowed. */
export const memberName: ValueType<string> = textual({
  description: 'letters, digits, `.`, `_` and `-`; at most 220 characters',
  placeholder: 'NAME',
  parseText: (value) => {
    if (!/^[A-Za-z0-9][A-Za-z0-9._-]{0,219}$/.test(value)) {
      throw new MalformedValue(
        `${JSON.stringify(value)} is no member name; use up to 220 letters, digits, ".", "_" and "-", such as n1`,
      );
    }
    return value;
  },
  format: (value) => value,
});

/** A DNS name, or a part of one. As in etcd, an empty string means none. */
export function dnsName(pattern: RegExp, placeholder: string, example: string): ValueType<string> {
  return textual({
    description: `a name in DNS, such as \`${example}\``,
    placeholder,
    parseText: (value) => {
      if (value === '' || (value.length <= 200 && pattern.test(value))) return value.toLowerCase();
      throw new MalformedValue(`"${value}" cannot be a name in DNS; write it as ${example}`);
    },
    format: (value) => value,
  });
}

/** Several values, separated by commas. A file may have a list instead. `empty` is the result for an empty string. */
export function listOf(items: {
  readonly description: string;
  readonly placeholder: string;
  readonly empty?: readonly string[];
  /** Returns the normal form of an item. Throws `MalformedValue`. */
  readonly parseItem: (item: string) => string;
}): ValueType<readonly string[]> {
  const { description, placeholder, empty, parseItem } = items;
  const parseText = (text: string): readonly string[] => {
    if (text.trim() === '' && empty !== undefined) return empty;
    return text.split(',').map((item) => parseItem(item.trim()));
  };
  return {
    description,
    placeholder,
    parseText,
    parseFileValue: (value) =>
      parseText(Array.isArray(value) ? value.map(scalarText).join(',') : scalarText(value)),
    format: (values) => values.join(','),
  };
}

/** A whole number in a range. */
export function wholeNumber(range: {
  min: number;
  max: number;
  unit?: string;
  placeholder: string;
}): ValueType<number> {
  const { min, max, unit, placeholder } = range;
  const kind = unit === undefined ? 'whole number' : `whole number of ${unit}`;
  const digits = min < 0 ? /^-?[0-9]+$/ : /^[0-9]+$/;
  const parseText = (value: string): number => {
    const number = digits.test(inDecimal(value)) ? Number(inDecimal(value)) : Number.NaN;
    if (!Number.isSafeInteger(number) || number < min || number > max) {
      throw new MalformedValue(`"${value}" is not a ${kind} from ${min} to ${max}`);
    }
    return number;
  };
  return {
    description: `${kind}, ${min} to ${max}`,
    placeholder,
    parseText,
    parseFileValue: (value) => parseText(scalarText(value)),
    format: String,
  };
}

const byteUnits: ReadonlyMap<string, number> = new Map([
  ['', 1],
  ['Ki', 1024],
  ['Mi', 1024 ** 2],
  ['Gi', 1024 ** 3],
  ['Ti', 1024 ** 4],
]);

/**
 * A size in bytes, as a number or with a binary unit: `1572864`, `1.5MiB`, or `1.5Mi` as in Kubernetes. Rounds up to
 * whole bytes.
 */
export function byteSize(range: { min: number; max: number }): ValueType<number> {
  const { min, max } = range;
  const limits = `${formatBytes(min)} to ${formatBytes(max)}`;
  const parseText = (value: string): number => {
    const match = /^([0-9]+)(?:\.([0-9]+))? ?([KMGT]i|)B?$/.exec(inDecimal(value));
    const [, whole, fraction = '', unit = ''] = match ?? [];
    // A value such as `1.5` has probably lost its unit. Rounding would turn it into a size of two bytes.
    const lacksUnit = unit === '' && /[1-9]/.test(fraction);
    const bytes =
      whole === undefined || lacksUnit ? Number.NaN : roundedUp(whole, fraction, byteUnits.get(unit) ?? 1);
    if (!Number.isSafeInteger(bytes) || bytes < min || bytes > max) {
      throw new MalformedValue(`"${value}" is no size of ${limits}; write it as 1572864 or 1.5MiB`);
    }
    return bytes;
  };
  return {
    description: `bytes, plainly or with a binary unit such as MiB or Mi, ${limits}`,
    placeholder: 'BYTES',
    parseText,
    parseFileValue: (value) => parseText(scalarText(value)),
    format: formatBytes,
  };
}

/**
 * Multiplies the digits of a decimal number by a unit. It uses integers, because a floating-point product can be off by
 * a byte.
 */
function roundedUp(whole: string, fraction: string, unitBytes: number): number {
  const scale = 10n ** BigInt(fraction.length);
  return Number((BigInt(whole + fraction) * BigInt(unitBytes) + scale - 1n) / scale);
}

/** As in etcd, 0 means the default. */
export function zeroForDefault(type: ValueType<number>, defaultValue: number): ValueType<number> {
  const orDefault = (parsed: number): number => (parsed === 0 ? defaultValue : parsed);
  return {
    ...type,
    description: `${type.description}; 0 for the default`,
    parseText: (value) => orDefault(type.parseText(value)),
    parseFileValue: (value) => orDefault(type.parseFileValue(value)),
  };
}

const unitNames = { ms: 'milliseconds', s: 'seconds', m: 'minutes', h: 'hours' } as const;

/**
 * A time in milliseconds, in the format of `parseDuration`. `plainUnit` is the unit of a number without one, by default
 * seconds.
 */
export function duration(range: {
  minMs: number;
  maxMs: number;
  plainUnit?: DurationUnit;
}): ValueType<number> {
  const { minMs, maxMs, plainUnit = 's' } = range;
  const limits = `${formatDuration(minMs)} to ${formatDuration(maxMs)}`;
  return textual({
    description: `time such as \`500ms\`, \`10s\` or \`1h30m\`, ${limits}; a plain number counts ${unitNames[plainUnit]}`,
    placeholder: 'TIME',
    parseText: (value) => {
      const ms = parseDuration(inDecimal(value), plainUnit);
      if (ms >= minMs && ms <= maxMs) return ms;
      throw new MalformedValue(`"${value}" is no time of ${limits}; write it as 500ms, 10s or 1h30m`);
    },
    format: formatDuration,
  });
}

/** How much history to keep. As in etcd's flags, the mode decides what a number without a unit means. */
export type Retention =
  | { readonly kind: 'number'; readonly number: number }
  | { readonly kind: 'time'; readonly ms: number };

/** The largest retention time is a century. */
const retentionTime = duration({ minMs: 1000, maxMs: 100 * 365 * 24 * 3_600_000 });

export const retention: ValueType<Retention> = textual({
  description: 'whole number, or time with units `s`, `m` or `h`',
  placeholder: 'NUMBER|TIME',
  parseText: (value) => {
    // `1.0` is not normalized to `1`: it is parsed as a duration of one second.
    const text = value.includes('.') && !/e/i.test(value) ? value.trim() : inDecimal(value);
    if (text.startsWith('-')) throw new MalformedValue(`"${value}" is negative; give 0 to keep everything`);
    if (!/^[0-9]+$/.test(text)) {
      // As in etcd, a time of 0 turns compaction off.
      if (!/[1-9]/.test(text) && parseDuration(text, 's') === 0) return { kind: 'number', number: 0 };
      return { kind: 'time', ms: retentionTime.parseText(text) };
    }
    if (!Number.isSafeInteger(Number(text))) throw new MalformedValue(`"${value}" is too large`);
    return { kind: 'number', number: Number(text) };
  },
  format: (value) => (value.kind === 'number' ? String(value.number) : formatDuration(value.ms)),
});

/**
 * One of a few words. `notBuilt` has a message for each word that will be supported later. `synonyms` maps etcd's words
 * to ours.
 */
export function choice<const Word extends string>(
  words: readonly Word[],
  notBuilt: Readonly<Record<string, string>> = {},
  synonyms: Readonly<Record<string, Word>> = {},
): ValueType<Word> {
  return textual({
    description: words.map((word) => `\`${word}\``).join(' or '),
    placeholder: words.join('|'),
    choices: words,
    parseText: (value) => {
      const word =
        words.find((candidate) => candidate === value) ??
        (Object.hasOwn(synonyms, value) ? synonyms[value] : undefined);
      if (word !== undefined) return word;
      const explanation = Object.hasOwn(notBuilt, value) ? notBuilt[value] : undefined;
      throw new MalformedValue(explanation ?? `"${value}" is none of ${words.join(', ')}`);
    },
    format: (value) => value,
  });
}

/** Adds `parseFileValue` to a type whose values look the same in a file and on the command line. */
export function textual<T>(type: Omit<ValueType<T>, 'parseFileValue'>): ValueType<T> {
  return { ...type, parseFileValue: (value) => type.parseText(scalarText(value)) };
}

/** The text of a scalar in a configuration file. Throws `MalformedValue` for lists, maps and null. */
export function scalarText(value: unknown): string {
  if (typeof value === 'string') return value;
  throw new MalformedValue(value === null ? 'has no value' : 'must be a single value, not a list or a map');
}

function formatBytes(bytes: number): string {
  for (const unit of ['Gi', 'Mi', 'Ki']) {
    const size = byteUnits.get(unit) ?? 1;
    if (bytes >= size && Number.isInteger((bytes * 2) / size)) return `${bytes / size}${unit}B`;
  }
  return String(bytes);
}
