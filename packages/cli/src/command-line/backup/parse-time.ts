import type { Present } from '@quorate/protocol/internal/dates';
import { readTime } from '../../time-text.ts';
import { usageError } from '../cli-error.ts';

export { formatTime } from '../../time-text.ts';

/** Like `readTime`, for an option of a command. Throws a usage error. */
export function parseTime(what: string, typed: string, present?: Present): number {
  return readTime(what, typed, usageError, present);
}
