import type { Bucket, ListedObject } from './bucket.ts';
import {
  type BackupObject,
  type ChainId,
  chainPrefix,
  parseObjectName,
  type SegmentObject,
  type SnapshotObject,
} from './object-name.ts';

/** A part of a chain without a gap. Every moment from its first snapshot to `end` can be restored. */
export type Span = {
  readonly start: SnapshotObject;
  readonly end: BackupObject;
  /** By index; the first is `start`. */
  readonly snapshots: readonly SnapshotObject[];
  /** By last index. They overlap if a deposed leader has written one. */
  readonly segments: readonly SegmentObject[];
};

export type Chain = ChainId & {
  /** By index. Between two there is a gap. */
  readonly spans: readonly Span[];
  /** Segments that no snapshot leads to, by last index: older than the oldest snapshot, or behind a gap. */
  readonly stranded: readonly SegmentObject[];
  readonly sizeBytes: number;
};

/** What the names in a bucket say. No object was read for it. */
export type Catalog = {
  /** By cluster, then by age. */
  readonly chains: readonly Chain[];
  /** The number of objects with other names. */
  readonly unknownObjects: number;
};

/** Lists a bucket, or what is under a `clusterPrefix` or a `chainPrefix`. Rejects with a BucketError. */
export function readCatalog(bucket: Bucket, prefix = '', signal?: AbortSignal): Promise<Catalog> {
  return catalogOf(bucket.list(prefix, {}, signal));
}

/** `listing` is in the order of the names. */
export async function catalogOf(
  listing: AsyncIterable<ListedObject> | Iterable<ListedObject>,
): Promise<Catalog> {
  type Found = { id: ChainId; snapshots: SnapshotObject[]; segments: SegmentObject[]; sizeBytes: number };
  const found = new Map<string, Found>();
  let unknownObjects = 0;
  for await (const { name, sizeBytes } of listing) {
    const object = parseObjectName(name);
    if (object === null) {
      unknownObjects += 1;
      continue;
    }
    const id = { clusterId: object.clusterId, chain: object.chain };
    const chain = found.get(chainPrefix(id)) ?? { id, snapshots: [], segments: [], sizeBytes: 0 };
    found.set(chainPrefix(id), chain);
    chain.sizeBytes += sizeBytes;
    if (object.kind === 'snapshot') chain.snapshots.push({ ...object, sizeBytes });
    else chain.segments.push(object);
  }
  const chains = [...found.values()].map(({ id, snapshots, segments, sizeBytes }) => ({
    ...id,
    ...spansOf(snapshots, segments),
    sizeBytes,
  }));
  return { chains, unknownObjects };
}

/** Both lists are sorted by last index. */
export function spansOf(
  snapshots: readonly SnapshotObject[],
  segments: readonly SegmentObject[],
): Pick<Chain, 'spans' | 'stranded'> {
  type Growing = Omit<Span, 'end'> & {
    end: BackupObject;
    snapshots: SnapshotObject[];
    segments: SegmentObject[];
  };
  const spans: Growing[] = [];
  const stranded: SegmentObject[] = [];
  // A segment comes before a snapshot of its last entry, and after one of the entry before its first.
  const needs = (object: BackupObject): number =>
    object.kind === 'segment' ? object.firstIndex - 0.5 : object.index;
  for (const object of [...snapshots, ...segments].sort((a, b) => needs(a) - needs(b))) {
    const span = spans.at(-1);
    if (span !== undefined && Math.floor(needs(object)) <= span.end.index) {
      if (object.kind === 'segment') span.segments.push(object);
      else span.snapshots.push(object);
      if (object.index > span.end.index) span.end = object;
    } else if (object.kind === 'segment') {
      stranded.push(object);
    } else {
      // The snapshot may have been taken within a segment.
      const around = stranded.filter(({ index }) => index > object.index);
      for (const segment of around) stranded.splice(stranded.lastIndexOf(segment), 1);
      const end = around.reduce<BackupObject>((a, b) => (b.index > a.index ? b : a), object);
      spans.push({ start: object, end, snapshots: [object], segments: around });
    }
  }
  for (const list of [stranded, ...spans.map((span) => span.segments)])
    list.sort((a, b) => a.index - b.index);
  return { spans, stranded };
}
