import { BackupError } from '../../format/backup-error.ts';
import type { SegmentObject } from '../../format/object-name.ts';
import type { SegmentTimeMark } from '../../format/segment.ts';
import { type BackupSource, fetchSegment } from '../chain-reader.ts';

/**
 * The first mark of `segments` whose earliest time is known, or null. Segments of the older format have none. They come first
 * and may be many, so a binary search skips them. A segment that cannot be read hides those after it.
 */
export async function firstMarkWithEarliest(
  source: BackupSource,
  segments: readonly SegmentObject[],
): Promise<Required<SegmentTimeMark> | null> {
  let [low, high] = [0, segments.length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const marks = await readableMarks(source, segments[middle] as SegmentObject);
    if (marks !== null && marks[0]?.earliestMs === undefined) low = middle + 1;
    else high = middle;
  }
  for (const object of segments.slice(low)) {
    const marks = await readableMarks(source, object);
    if (marks === null) break;
    for (const { earliestMs = 0, ...mark } of marks) if (earliestMs > 0) return { ...mark, earliestMs };
  }
  return null;
}

/** Null if the segment is damaged, missing or has another key. That must not prevent the restore of a state before it. */
async function readableMarks(
  source: BackupSource,
  object: SegmentObject,
): Promise<readonly SegmentTimeMark[] | null> {
  try {
    return (await fetchSegment(source, object)).marks;
  } catch (error) {
    if (error instanceof BackupError) return null;
    throw error;
  }
}
