import type { RevisionSpan, TimeMark } from '@quorate/protocol';

type Mark = Readonly<TimeMark>;

/**
 * The time spans in which revisions were current, the oldest first. Spans do not overlap: a stretch with a wrong
 * timestamp becomes a gap.
 */
export function spansOf(marks: readonly Mark[], nowMs: number): RevisionSpan[] {
  const spans: RevisionSpan[] = [];
  for (const { revision, dateMs } of inOrder(marks.filter((mark) => mark.dateMs <= nowMs))) {
    const last = spans.at(-1);
    if (last?.revision === revision) last.untilMs = dateMs;
    else spans.push({ revision, fromMs: dateMs, untilMs: dateMs });
  }
  return spans;
}

/**
 * Where the timestamp goes back, some marks before that point contradict some after it. Either the clock was ahead and has returned,
 * or it has fallen behind. The side that lasted longer is believed. A tie keeps the earlier marks, because a write may seem
 * later than it was, but should never seem earlier.
 */
function inOrder(marks: readonly Mark[]): Mark[] {
  const kept: Mark[] = [];
  for (let index = 0; index < marks.length; ) {
    const mark = marks[index] as Mark;
    const reachedMs = kept.at(-1)?.dateMs ?? 0;
    if (mark.dateMs >= reachedMs) {
      kept.push(mark);
      index += 1;
      continue;
    }
    let end = index;
    let laterMs = 0;
    for (; (marks[end]?.dateMs ?? reachedMs) < reachedMs; end += 1) {
      laterMs = Math.max(laterMs, (marks[end] as Mark).dateMs - mark.dateMs);
    }
    const agreeing = kept.findLastIndex(({ dateMs }) => dateMs <= mark.dateMs) + 1;
    const earlierMs = reachedMs - (kept[agreeing] as Mark).dateMs;
    if (laterMs > earlierMs) kept.length = agreeing;
    else index = end;
  }
  return kept;
}

/**
 * The newest revision that is known to be `ageMs` old, or else the compacted one. Timestamps in the future are ignored.
 * A mark younger than `ageMs` protects all later revisions, whatever their timestamps.
 */
export function revisionOfAge(
  marks: readonly Mark[],
  compactedRevision: number,
  nowMs: number,
  ageMs: number,
): number {
  let found = compactedRevision;
  for (const { revision, dateMs } of marks) {
    if (revision <= found || dateMs > nowMs) continue;
    if (dateMs > nowMs - ageMs) break;
    found = revision;
  }
  return found;
}
