import { QuorateError } from '@quorate/client';
import { textOf } from './given.ts';

/**
 * The most bytes that one commit writes. A member accepts 1.5 MiB by default, and the difference is left for the
 * request's own fields and a key prefix.
 */
export const commitMaxBytes = 1_400 * 1024;

/**
 * With these limits, every later change of a job fits into one commit. A child's result is written three times: to its
 * status, to its parent, and to an event.
 */
const valueMaxBytes = {
  'name, data and options': 1024 * 1024,
  result: 400 * 1024,
  progress: 64 * 1024,
  'log line': 400 * 1024,
  id: 1024,
} as const;

/** Throws `request-too-large` if a part of a job is beyond its limit. */
export function checkSize(part: keyof typeof valueMaxBytes, text: string): void {
  const bytes = Buffer.byteLength(text);
  if (bytes <= valueMaxBytes[part]) return;
  const message = `the limit for a job's ${part} is ${valueMaxBytes[part] / 1024} KiB, but this one has ${bytes} bytes`;
  const hint = 'Store large values elsewhere, and give the job a reference to them.';
  throw new QuorateError('request-too-large', message, { hint });
}

/**
 * Failing a job must always succeed, so a long reason or stack trace is cut, and not refused. The limits are in UTF-16
 * code units.
 */
const failureMaxLength = 16 * 1024;
const stacktraceMaxLength = 64 * 1024;

export function cutFailure(text: string): string {
  if (text.length <= failureMaxLength) return text;
  return `${text.slice(0, failureMaxLength)}… (cut at the limit of ${failureMaxLength} characters)`;
}

/** Cuts each stack trace, and keeps the newest traces that fit into `stacktraceMaxLength` together. */
export function cutStacktrace(traces: readonly string[]): string[] {
  let length = 0;
  const cut = traces.map((trace) => cutFailure(textOf(trace)));
  return cut.slice(cut.findLastIndex((trace) => (length += trace.length) > stacktraceMaxLength) + 1);
}
