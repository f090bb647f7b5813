import { SnapshotError } from '@quorate/kv';
import { SnapshotFileDecoder, StorageError } from '@quorate/storage';
import { BackupError, damagedObject } from '../format/backup-error.ts';
import { type Bucket, BucketError } from '../format/bucket.ts';
import {
  type BackupObject,
  type ChainPoint,
  objectName,
  type SegmentObject,
  type SnapshotObject,
} from '../format/object-name.ts';
import type { Sealer } from '../format/sealer.ts';
import { linkAfter, readSegment, type Segment } from '../format/segment.ts';
import type { ScratchSource } from './scratch-store.ts';

/** An opened bucket. `signal` ends all work on it. */
export type BackupSource = ScratchSource & {
  readonly bucket: Bucket;
  readonly sealer: Sealer;
  /** The wall-clock time after the listing. With it, a restore by time notices marks from a clock that was ahead. */
  readonly nowMs?: number | undefined;
};

export type ReadSegment = Segment & { readonly object: SegmentObject };

/** Segments are small, and each costs a round trip. */
const segmentsAhead = 8;

export async function fetchSegment(source: BackupSource, object: SegmentObject): Promise<ReadSegment> {
  try {
    return { ...(await readSegment(source, object, source.signal)), object };
  } catch (error) {
    throw objectError(object, error);
  }
}

/** Yields segments in their order, and downloads a few ahead. */
export async function* fetchSegments(
  source: BackupSource,
  objects: readonly SegmentObject[],
): AsyncGenerator<ReadSegment> {
  source.signal?.throwIfAborted();
  const ended = new AbortController();
  const { signal } = ended;
  source.signal?.addEventListener('abort', () => ended.abort(source.signal?.reason), { signal });
  const fetching: Promise<ReadSegment>[] = [];
  try {
    for (let next = 0; next < objects.length || fetching.length > 0; ) {
      for (const object of objects.slice(next, next + segmentsAhead - fetching.length)) {
        const segment = fetchSegment({ ...source, signal }, object);
        segment.catch(() => undefined); // It is reported in its turn.
        fetching.push(segment);
        next += 1;
      }
      yield await (fetching.shift() as Promise<ReadSegment>);
    }
  } finally {
    ended.abort();
    await Promise.allSettled(fetching);
  }
}

/** The chunks of the state machine in a snapshot. `onBytes` gets the number of downloaded bytes. */
export async function* snapshotContent(
  { bucket, sealer, signal }: BackupSource,
  object: SnapshotObject,
  onBytes: (bytes: number) => void = () => undefined,
): AsyncGenerator<Uint8Array> {
  const name = objectName(object);
  async function* download(): AsyncGenerator<Uint8Array> {
    let total = 0;
    for await (const bytes of bucket.read(name, signal)) {
      onBytes((total += bytes.length));
      yield bytes;
    }
  }
  const decoder = new SnapshotFileDecoder(name);
  try {
    for await (const bytes of sealer.open(name, download())) yield* decoder.push(bytes);
    decoder.expectEnd();
  } catch (error) {
    throw objectError(object, error);
  }
  if (decoder.header?.description.index !== object.index)
    throw damagedObject(name, 'it is not what its name says');
}

/** Turns an error that is the fault of one object into a BackupError, and returns any other. */
export function objectError(object: BackupObject, error: unknown): unknown {
  const name = objectName(object);
  if (error instanceof BucketError && error.code === 'missing') {
    return new BackupError('missing', `the object ${name} was removed while it was needed`, { cause: error });
  }
  if (!(error instanceof StorageError || error instanceof SnapshotError)) return error;
  const code = error.code === 'newer-format' ? 'newer-format' : 'damaged';
  return new BackupError(code, `the object ${name} cannot be used: ${error.message}`, { cause: error });
}

/** The link after the entry `index` of a segment, or before its first entry. */
export function linkWithin({ object, entries }: ReadSegment, index: number): number {
  if (index === object.index) return object.link;
  return linkAfter(object.previousLink, entries.slice(0, index + 1 - object.firstIndex));
}

/**
 * The segments that lead from the entry after `from` to `to`, which `segments` must cover. Where they overlap, it follows the
 * links backwards, so that it passes by what a deposed leader or a copy of the cluster has written.
 */
export function segmentsBetween(
  segments: readonly SegmentObject[],
  from: number,
  to: Pick<ChainPoint, 'index' | 'link'>,
): readonly SegmentObject[] {
  const later = segments.filter(({ index }) => index > from);
  const byEnd = new Map(later.map((segment) => [`${segment.index} ${segment.link}`, segment]));
  const path: SegmentObject[] = [];
  for (let { index, link } = to; index > from; ) {
    const covering = (one: SegmentObject): boolean => one.firstIndex <= index && index <= one.index;
    const segment =
      byEnd.get(`${index} ${link}`) ??
      later.find((one) => covering(one) && one.index > index) ??
      later.find(covering);
    if (segment === undefined) throw new RangeError('a span has no gap');
    path.push(segment);
    [index, link] = [segment.firstIndex - 1, segment.previousLink];
  }
  return path.reverse();
}
