// Converts the arguments and options that programs give. BullMQ passes on any JavaScript value, whatever its types say,
// and Redis converts it, for example from text to a number. This backend must do the same.

/** Stored in place of `Infinity`, which JSON would turn into `null`. */
export const noLimit = Number.MAX_SAFE_INTEGER;

/**
 * BullMQ passes this token if the program has given none. A fetch then takes no lock, and other calls do not check the
 * lock.
 */
export const noToken = '0';

/** The longest delay of a timer. Node.js fires a timer with a longer delay at once. */
export const timerMaxMs: number = 2 ** 31 - 1;

/**
 * Converts a numeric argument that may be text. `NaN` is kept, because a default such as 0 could make a call remove
 * more than was meant.
 */
export function numberOf(given: number | string): number {
  return Number(given);
}

/**
 * Converts an option to a finite number. Returns undefined for `NaN`, `null`, a boolean, or text that is not a number.
 */
export function optionOf(given: unknown): number | undefined {
  if (given === undefined || given === null || typeof given === 'boolean') return undefined;
  if (typeof given === 'string' && given.trim() === '') return undefined;
  const number = Number(given);
  return Number.isNaN(number) ? undefined : Math.max(-noLimit, Math.min(number, noLimit));
}

/**
 * Converts the duration of a lock or a wait. Returns `defaultMs` unless it is above 0. `Infinity` becomes the longest
 * delay of a timer.
 */
export function durationOf(given: unknown, defaultMs: number): number {
  const ms = optionOf(given) ?? 0;
  if (ms <= 0) return defaultMs;
  return ms === noLimit ? timerMaxMs : ms;
}

/**
 * Converts `keepLogs`, the number of log lines to keep. Returns `Infinity` for 0, and for a value that is not a number.
 */
export function linesOf(given: unknown): number {
  return Math.trunc(optionOf(given) ?? 0) || Infinity;
}

/** Converts a value such as a job id to text, because a program may give a number. */
export function textOf(given: string | number): string {
  return String(given);
}

/** Like `textOf`, but leaves `undefined` and `null` as they are. */
export function nameOf<Name>(given: Name | number): Name | string {
  return typeof given === 'number' ? textOf(given) : given;
}
