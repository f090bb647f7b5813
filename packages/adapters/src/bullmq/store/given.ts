// BullMQ passes on whatever a JavaScript program gives it, and Redis converts it. So must we, whatever the types say.

/** Stands for `Infinity`, which JSON would turn into `null`. */
export const noLimit = Number.MAX_SAFE_INTEGER;

/** BullMQ passes this token if the program has given none. A claim then takes no lock, and other calls check none. */
export const noToken = '0';

/** Node.js fires a longer timer at once. */
const timerMaxMs = 2 ** 31 - 1;

/** Takes a numeric argument that may be text. `NaN` stays, so that a call never removes more for it than for a number. */
export function numberOf(given: number | string): number {
  return Number(given);
}

/** Takes a numeric option as a finite number. It is not given if it is `NaN`, `null`, a boolean, or text without a number. */
export function optionOf(given: unknown): number | undefined {
  if (given === undefined || given === null || typeof given === 'boolean') return undefined;
  if (typeof given === 'string' && given.trim() === '') return undefined;
  const number = Number(given);
  return Number.isNaN(number) ? undefined : Math.max(-noLimit, Math.min(number, noLimit));
}

/** Takes the milliseconds of a lock or a wait, which must be above 0. `Infinity` becomes the longest time of a timer. */
export function durationOf(given: unknown, defaultMs: number): number {
  const ms = optionOf(given) ?? 0;
  if (ms <= 0) return defaultMs;
  return ms === noLimit ? timerMaxMs : ms;
}

/** Takes the number of a log's lines that stay. Without a number, or with 0, all of them stay. */
export function linesOf(given: unknown): number {
  return Math.trunc(optionOf(given) ?? 0) || Infinity;
}

/** Takes a text that may be a number, such as a job id. */
export function textOf(given: string | number): string {
  return String(given);
}

/** Like `textOf`, for a name that may be missing. */
export function nameOf<Name>(given: Name | number): Name | string {
  return typeof given === 'number' ? textOf(given) : given;
}
