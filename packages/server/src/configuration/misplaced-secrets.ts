import { existsSync } from 'node:fs';
import { looksLikeKey } from '@quorate/text';
import { ConfigurationError } from './configuration-error.ts';
import { findValue, type GivenValues } from './given-values.ts';
import type { Option } from './option.ts';
import { configFileOption, options } from './options.ts';
import { anyText } from './value-type.ts';

const keyForPath = 'names no file, and looks like the key or the secret itself; give the path of its file';

/** Among base URLs, only the path of a socket may contain `@`. */
const socketUrl = /(^|[,=])\s*unixs?:[^,]*/gi;

/**
 * Throws a `ConfigurationError` for a key in place of its path, or a password in a URL. Call it first, because other
 * errors quote the values.
 */
export function refuseMisplacedSecrets(given: GivenValues): void {
  const problems = [...Object.values<Option<unknown>>(options), configFileOption].flatMap((option) => {
    const found = findValue(option.name, given);
    const message = found === null ? null : problemOf(option, anyText.parseFileValue(found.written));
    return found === null || message === null ? [] : [{ source: found.source, message }];
  });
  if (problems.length > 0) throw new ConfigurationError(problems);
}

function problemOf(option: Option<unknown>, value: string): string | null {
  const isKey = (path: string): boolean => looksLikeKey(path) && !existsSync(path);
  // The member creates this file, so its absence says nothing.
  if (option === options.auditLog) return null;
  if (option.type.placeholder === 'FILE') return isKey(value) ? keyForPath : null;
  if (option === options.authToken) {
    const paths = value.split(',').map((part) => part.replace(/^[\w-]+=(?=[^=])/, ''));
    return [value, ...paths].some(isKey) ? keyForPath : null;
  }
  // The errors about a bucket quote nothing, and say where its keys belong.
  if (option === options.backupUrl || option === options.backupS3Endpoint) return null;
  const hasUrls = option.type.placeholder.includes('URL') || option === options.cors;
  const hasUser = hasUrls && /[@?]/.test(value.replaceAll(socketUrl, ''));
  return hasUser ? 'has a user, a password or a query in a URL; leave them out' : null;
}
