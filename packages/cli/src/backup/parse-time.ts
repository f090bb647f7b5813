import type { Present } from '@quorate/text/dates';
import { readTime } from '@quorate/embedded/time-text';
import { usageError } from '../cli-error.ts';

export { formatTime } from '@quorate/embedded/time-text';

/** Like `readTime`, for an option of a command. Throws a usage error. */
export function parseTime(what: string, typed: string, present?: Present): number {
  return readTime(what, typed, usageError, present);
}
