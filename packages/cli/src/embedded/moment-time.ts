import { isDate } from 'node:util/types';
import { describeArgument } from '@quorate/client/internal';
import { ConfigurationError } from '@quorate/server/configuration';
import { parseTime } from '../command-line/backup/parse-time.ts';
import { CliError } from '../command-line/cli-error.ts';

/** Reads the option `at` as the command reads `--at`, to milliseconds since 1970. Throws a `ConfigurationError`. */
export function timeOf(at: unknown): number {
  const text = isDate(at) ? at.toJSON() : at;
  if (typeof text !== 'string') {
    const got = isDate(at) ? String(at) : describeArgument(at);
    const message = `at must be a Date in the past, or text such as '10m ago', got ${got}`;
    throw new ConfigurationError([{ source: null, message }]);
  }
  try {
    return parseTime('at', text);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    const message = isDate(at) ? error.message : `${error.message}. ${error.hint}`;
    throw new ConfigurationError([{ source: null, message }]);
  }
}
