import { BackupError } from '../../format/backup-error.ts';
import { clockToleranceMs, type SegmentObject } from '../../format/object-name.ts';
import type { ReadSegment } from '../chain-reader.ts';

/** After a long pause in the writes, a restore would otherwise download the segments of as long a time. */
const readSegmentsMax = 64;

/**
 * Those of `segments` that begin with a step back of the clock. In the older format, the later marks of a segment may make up for
 * the step, so that its name does not show it.
 *
 * The segments follow a time, and the object before them is `pauseMs` before it. Writes that were stamped late can only have been
 * made in that pause, so the search covers as long a stretch of their timestamps.
 */
export async function hiddenStepsBack(
  segments: readonly SegmentObject[],
  pauseMs: number,
  fetch: (object: SegmentObject) => Promise<ReadSegment>,
): Promise<ReadonlySet<SegmentObject>> {
  const found = new Set<SegmentObject>();
  const untilMs = (segments[0]?.wallMs ?? 0) + pauseMs + clockToleranceMs;
  for (const [at, object] of segments.slice(0, readSegmentsMax).entries()) {
    const previousMs = segments[at - 1]?.wallMs ?? 0;
    if (previousMs > untilMs) break;
    try {
      const [first] = (await fetch(object)).marks;
      if (first === undefined || first.earliestMs !== undefined) break;
      if (first.wallMs + clockToleranceMs < previousMs) found.add(object);
    } catch (error) {
      // A segment that is damaged, missing or has another key must not prevent the restore of a state before it.
      if (!(error instanceof BackupError)) throw error;
      break;
    }
  }
  return found;
}
