import type { RevisionSpan } from '@quorate/protocol';

const windowMaxMs = 60_000;

/**
 * Returns the longest recent window, up to a minute, in which all writes can be counted, and the revision at its start.
 * The member must have seen that revision, and the history after it must not be compacted.
 */
export function writeWindow(
  spans: readonly RevisionSpan[],
  compactedRevision: number,
  nowMs: number,
): { readonly revision: number; readonly windowMs: number } {
  const earliestMs = nowMs - windowMaxMs;
  const span = spans.find(({ revision, untilMs }) => untilMs >= earliestMs && revision >= compactedRevision);
  if (span === undefined) return { revision: Infinity, windowMs: 0 };
  const windowMs = Math.max(0, Math.round(nowMs - Math.max(span.fromMs, earliestMs)));
  return { revision: span.revision, windowMs };
}
