import { type Bucket, type ChainPoint, objectName } from '@quorate/backup';
import type { Clock } from '../ports.ts';
import type { OwnChain } from './chain-finder.ts';
import { allOf, listObjects, type Stored } from './chain-names.ts';
import type { Attempt } from './job.ts';

/** What the names in the bucket say about the leader's chain. The check reads no object. */
export type ChainCheck =
  /** The end of the chain cannot be restored. */
  | { readonly kind: 'broken'; readonly problem: string }
  /**
   * Every moment from `start` to the end can be restored. `gap` says why the previous snapshot does not lead to
   * `start`.
   */
  | { readonly kind: 'restorable'; readonly start: ChainPoint; readonly gap: string | null };

/**
 * Checks the chain now. Null unless the member writes a chain that it believes to be restorable. Rejects with a
 * BucketError.
 */
export type CheckChain = (signal: AbortSignal) => Promise<ChainCheck | null>;

/**
 * After so many segments, or so much time, the check stops going back to earlier snapshots. S3 lists 1,000 names a
 * request.
 */
const historyMax = { segments: 10_000, ms: 500 };

/**
 * Checks that the newest snapshot and the segments after it lead to `end`, which was uploaded before the call. Then it checks
 * the earlier snapshots in the same way, the newest first, as far as that is cheap.
 */
export async function checkChain(
  bucket: Bucket,
  { id, end, snapshot: known }: Pick<OwnChain, 'id' | 'end' | 'snapshot'>,
  clock: Pick<Clock, 'monotonicMs'>,
  signal: AbortSignal,
): Promise<ChainCheck> {
  const attempt: Attempt = { signal, progressed: () => signal.throwIfAborted() };
  const listSnapshots = async () => allOf(listObjects(bucket, id, { kind: 'snapshot' }, attempt));
  const untilMs = clock.monotonicMs() + historyMax.ms;
  const snapshots = await listSnapshots();
  const [oldest] = snapshots;
  if (oldest === undefined) return { kind: 'broken', problem: `the chain ${id.chain} has no snapshot` };
  const newest = snapshots.at(-1) ?? oldest;
  if (newest.wallMs === known?.wallMs && newest.sizeBytes < known.sizeBytes) {
    return { kind: 'broken', problem: cutShort(newest) };
  }
  let later: Stored | null = null;
  let listed = 0;
  for (const snapshot of snapshots.toReversed()) {
    const { problem, segments } = await follow(bucket, snapshot, later ?? end, attempt);
    if (problem !== null) {
      // Retention removes a snapshot before its segments, so it has not made the gap if the snapshot is still there.
      const kept = await listSnapshots();
      if (kept[0] !== undefined && kept[0].index > snapshot.index)
        return { kind: 'restorable', start: kept[0], gap: null };
      return later === null
        ? { kind: 'broken', problem }
        : { kind: 'restorable', start: later, gap: problem };
    }
    later = snapshot;
    listed += segments;
    if (listed >= historyMax.segments || clock.monotonicMs() >= untilMs) break;
  }
  return { kind: 'restorable', start: oldest, gap: null };
}

/** A truncated object must be deleted first, because the leader repairs only missing objects. */
function cutShort(object: Stored): string {
  return `the object ${objectName(object)} has lost content, and must be deleted`;
}

/** Lists the segments from a snapshot to `target`. `problem` is null if they lead there. */
async function follow(
  bucket: Bucket,
  snapshot: Stored,
  target: ChainPoint,
  attempt: Attempt,
): Promise<{ readonly problem: string | null; readonly segments: number }> {
  let segments = 0;
  if (snapshot.sizeBytes === 0) return { problem: cutShort(snapshot), segments };
  if (snapshot.index >= target.index) return { problem: null, segments };
  let reached = snapshot;
  const range = { kind: 'segment', fromIndex: snapshot.index + 1 } as const;
  for await (const segment of listObjects(bucket, snapshot, range, attempt)) {
    segments += 1;
    if (segment.kind !== 'segment' || segment.firstIndex > target.index) break;
    // A later segment may still close the gap, because a deposed leader's segments overlap with its successor's.
    if (segment.firstIndex > reached.index + 1) continue;
    if (segment.sizeBytes === 0) return { problem: cutShort(segment), segments };
    if (segment.index >= target.index) return { problem: null, segments };
    reached = segment;
  }
  return {
    problem: `the chain ${snapshot.chain} lacks a segment after revision ${reached.revision}`,
    segments,
  };
}
