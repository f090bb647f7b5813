import { inspect } from 'node:util';

/** Reads an option that may be the text of an environment variable. Throws a `RangeError` unless it is above 0. */
export function positiveNumber(name: string, value: unknown, unit: 'seconds' | 'milliseconds'): number {
  const number = typeof value === 'string' ? Number(value) : value;
  if (typeof number === 'number' && number > 0) return number;
  throw new RangeError(`${name} must be a positive number of ${unit}, got ${inspect(value)}`);
}
