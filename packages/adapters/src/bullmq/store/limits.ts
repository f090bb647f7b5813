import { QuorateError } from '@quorate/client';
import { textOf } from './given.ts';

/** A member's default limit for one write is 1.5 MiB. The rest is left for the request's own fields and a key prefix. */
export const commitMaxBytes = 1_400 * 1024;

/** These limits let every later change of a job fit into one commit. A result is written three times: see the layout. */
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

/** A failure must always be stored, so its texts are cut instead of refused. The limits are in UTF-16 code units. */
const failureMaxLength = 16 * 1024;
const stacktraceMaxLength = 64 * 1024;

export function cutFailure(text: string): string {
  if (text.length <= failureMaxLength) return text;
  return `${text.slice(0, failureMaxLength)}… (cut at the limit of ${failureMaxLength} characters)`;
}

/** Keeps the newest traces that fit. */
export function cutStacktrace(traces: readonly string[]): string[] {
  let length = 0;
  const cut = traces.map((trace) => cutFailure(textOf(trace)));
  return cut.slice(cut.findLastIndex((trace) => (length += trace.length) > stacktraceMaxLength) + 1);
}
