import { usageError } from '../cli-error.ts';

/**
 * Throws a usage error if the text had bytes that are not UTF-8. Node.js has replaced them by U+FFFD, so a command
 * would read or write a wrong key. `hint` says how to write such bytes.
 */
export function refuseLostBytes(text: string, hint: string): void {
  if (text.includes('\ufffd')) throw usageError(`${JSON.stringify(text)} has bytes that are not UTF-8`, hint);
}
