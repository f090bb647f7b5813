import { isDate } from 'node:util/types';
import { describeArgument } from '@quorate/client';
import { ConfigurationError } from '@quorate/server/configuration';
import { readTime } from './time-text.ts';

/** Reads the option `at` as the command reads `--at`, to milliseconds since 1970. Throws a `ConfigurationError`. */
export function timeOf(at: unknown): number {
  const text = isDate(at) ? at.toJSON() : at;
  if (typeof text !== 'string') {
    const got = isDate(at) ? String(at) : describeArgument(at);
    const message = `at must be a Date in the past, or text such as '10m ago', got ${got}`;
    throw new ConfigurationError([{ source: null, message }]);
  }
  const toError = (problem: string, hint: string): Error =>
    new ConfigurationError([{ source: null, message: isDate(at) ? problem : `${problem}. ${hint}` }]);
  return readTime('at', text, toError);
}
