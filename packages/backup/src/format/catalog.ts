import type { Bucket, ListedObject } from './bucket.ts';
import { parseBootstrapRecord } from './bootstrap-record.ts';
import { timelineOf, type TimelineRecord, isCheckedRecord, parseTimelineRecord } from './timeline-record.ts';
import {
  type BackupObject,
  type ChainId,
  chainPrefix,
  parseObjectName,
  type SegmentObject,
  type SnapshotObject,
} from './object-name.ts';
import { parseRecordName, type RestoreRecord, undisputed } from './restore-record.ts';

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
  /** Undefined below cluster version 5, and in the catalog of a single chain. */
  readonly historyId?: bigint | undefined;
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
  readonly restores: readonly RestoreRecord[];
  /** The number of objects with other names. */
  readonly unknownObjects: number;
};

/** Lists a bucket, or what is under a `clusterPrefix` or a `chainPrefix`. Rejects with a BucketError. */
export async function readCatalog(bucket: Bucket, prefix = '', signal?: AbortSignal): Promise<Catalog> {
  const catalog = await catalogOf(bucket.list(prefix, {}, signal));
  const chains: Chain[] = [];
  for (const chain of catalog.chains) {
    if (isUnbroken(chain)) {
      chains.push(chain);
      continue;
    }
    // A listing is not atomic. It shows a gap if a snapshot arrives or expires after the segments were listed.
    const again = await relist(bucket, chain, signal);
    const isVanishing =
      again === undefined || (again.spans.length === 0 && again.sizeBytes < chain.sizeBytes);
    if (!isVanishing || !isSuperseded(catalog, chain))
      chains.push({ ...(again ?? chain), historyId: chain.historyId });
  }
  return { ...catalog, chains };
}

function isUnbroken(chain: Chain): boolean {
  return chain.spans.length === 1 && chain.spans[0]?.end === lastObjectOf(chain);
}

/**
 * Lists a chain with the snapshots that exist both before and after its segments are listed. A snapshot is uploaded after the
 * segments that lead to it, and removed before those that follow it, so a gap between these is real.
 */
async function relist(bucket: Bucket, id: ChainId, signal?: AbortSignal): Promise<Chain | undefined> {
  const before = new Set<string>();
  for await (const { name } of bucket.list(chainPrefix(id, 'snapshot'), {}, signal)) before.add(name);
  async function* listing(): AsyncGenerator<ListedObject> {
    yield* bucket.list(chainPrefix(id, 'segment'), {}, signal);
    let isFirst = true;
    for await (const snapshot of bucket.list(chainPrefix(id, 'snapshot'), {}, signal)) {
      if (isFirst || before.has(snapshot.name)) yield snapshot;
      isFirst = false;
    }
  }
  return (await catalogOf(listing())).chains[0];
}

/** Whether a later chain or cluster has taken over, so that retention may remove all of this chain. */
function isSuperseded({ chains, restores }: Catalog, { clusterId, chain }: ChainId): boolean {
  return (
    chains.some((other) => other.clusterId === clusterId && other.chain > chain && other.spans.length > 0) ||
    undisputed(restores).some(({ replacedId }) => replacedId === clusterId)
  );
}

/**
 * The index from which retention has kept a chain of `catalog` by now; Infinity if it has removed the chain. An object that
 * ends before it has expired, and any other that is missing was lost.
 */
export async function keptFrom(
  bucket: Bucket,
  catalog: Catalog,
  id: ChainId,
  signal?: AbortSignal,
): Promise<number> {
  const { chains } = await catalogOf(bucket.list(chainPrefix(id, 'snapshot'), {}, signal));
  return chains[0]?.spans[0]?.start.index ?? (isSuperseded(catalog, id) ? Infinity : 0);
}

/** The object with the highest index, whether or not a snapshot leads to it. */
export function lastObjectOf({ spans, stranded }: Chain): BackupObject {
  const ends = [...spans.map(({ end }) => end), ...stranded.slice(-1)];
  return ends.reduce((a, b) => (b.index > a.index ? b : a));
}

/** `listing` is in the order of the names. */
export async function catalogOf(
  listing: AsyncIterable<ListedObject> | Iterable<ListedObject>,
): Promise<Catalog> {
  type Found = { id: ChainId; snapshots: SnapshotObject[]; segments: SegmentObject[]; sizeBytes: number };
  const found = new Map<string, Found>();
  const restores: RestoreRecord[] = [];
  const timelines: TimelineRecord[] = [];
  let unknownObjects = 0;
  for await (const { name, sizeBytes } of listing) {
    const object = parseObjectName(name);
    if (object === null) {
      const [restore, history] = [parseRecordName(name), parseTimelineRecord(name)];
      if (restore !== null) restores.push(restore);
      else if (history !== null) timelines.push(history);
      else if (parseBootstrapRecord(name) === null && !isCheckedRecord(name)) unknownObjects += 1;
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
    historyId: timelineOf(timelines, id),
    ...spansOf(snapshots, segments),
    sizeBytes,
  }));
  return { chains, restores, unknownObjects };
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
