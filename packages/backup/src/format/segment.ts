import { decodeCommand, type DecodedCommand, isAuthChange, type StoreEntry, timestampIn } from '@quorate/kv';
import { assert, type Entry } from '@quorate/raft';
import { crc32 } from '@quorate/storage';
import { BackupError, damagedObject } from './backup-error.ts';
import type { Bucket } from './bucket.ts';
import {
  type ChainId,
  type LogTimeMark,
  objectName,
  type SegmentObject,
  type TimeRange,
} from './object-name.ts';
import type { Sealer } from './sealer.ts';

/**
 * No entry since the mark before took effect before `earliestMs`, which is 0 if the uploader does not know. Segments from before
 * cluster version 4 lack it.
 */
export type SegmentTimeMark = LogTimeMark & { readonly earliestMs?: number };

/** Consecutive entries, at least one. The marks ascend, and the last one is that of the last entry. */
export type Segment = {
  readonly entries: readonly StoreEntry[];
  readonly marks: readonly SegmentTimeMark[];
  /** For its name: see `SegmentObject`. */
  readonly range?: TimeRange;
};

/** The most bytes of an encoded segment, which is held in memory. It has room for the largest entry. */
export const segmentMaxBytes = 64 * 1024 * 1024;

const headerBytes = 4;
/** Added to the number of marks if they have `earliestMs`. */
const earliestFlag = 2 ** 31;
const markBytesOf = (hasEarliest: boolean): number => (hasEarliest ? 32 : 24);
const entryPrefixBytes = 12;

/** An entry as a backup has it: without memberships, and without the key for tokens, with which a thief could act as any user. */
export function toBackupEntry(entry: Entry): StoreEntry {
  const { index, term } = entry;
  return { index, term, data: entry.kind === 'command' && !isTokenKey(entry.data) ? entry.data : null };
}

/** Whether a backup leaves this command out. */
export function isTokenKey(data: Uint8Array): boolean {
  if (!isAuthChange(data)) return false;
  const { body } = decodeCommand(data);
  return body.$case === 'authChange' && body.authChange.change?.$case === 'tokenKey';
}

/** The link after these entries of `toBackupEntry`. It does not depend on how entries are divided among segments. */
export function linkAfter(previousLink: number, entries: readonly StoreEntry[]): number {
  const prefix = new DataView(new ArrayBuffer(entryPrefixBytes));
  let link = previousLink;
  for (const entry of entries) {
    writeEntryPrefix(prefix, 0, entry);
    link = crc32(prefix, link);
    if (entry.data !== null) link = crc32(entry.data, link);
  }
  return link;
}

/** Stamps the marks from the entry `sinceIndex` on by the timestamps in the log. `previous` is the mark before the segment. */
export function withLoggedTimes(
  { entries, marks }: Segment,
  previous: LogTimeMark,
  sinceIndex: number,
): Segment {
  let { wallMs } = previous;
  const range = { lowMs: wallMs, highMs: wallMs };
  let isInOrder = true;
  const stamped: SegmentTimeMark[] = [];
  for (const [at, mark] of marks.entries()) {
    const fromIndex = (marks[at - 1] ?? previous).index;
    if (mark.index < sinceIndex) {
      stamped.push(mark);
      continue;
    }
    let earliestMs = fromIndex + 1 < sinceIndex ? (mark.earliestMs ?? 0) : Infinity;
    for (const { index, data } of entries.slice(fromIndex - previous.index, mark.index - previous.index)) {
      if (index < sinceIndex) continue;
      const { wallMs: nextMs, stepMs } = timestampIn(data) ?? { wallMs, stepMs: 0 };
      isInOrder &&= nextMs >= wallMs && stepMs >= 0;
      wallMs = nextMs;
      earliestMs = Math.min(earliestMs, wallMs);
      range.lowMs = Math.min(range.lowMs, wallMs);
      range.highMs = Math.max(range.highMs, wallMs, wallMs - stepMs);
    }
    stamped.push({ ...mark, wallMs, earliestMs });
  }
  return { entries, marks: stamped, ...(!isInOrder && { range }) };
}

/** Encodes entries of `toBackupEntry` (FORMAT.md, "Segment"). Seal `bytes`, and store them as `objectName(object)`. */
export function encodeSegment(
  { clusterId, chain }: ChainId,
  previousLink: number,
  { entries, marks, range }: Segment,
): { readonly object: SegmentObject; readonly bytes: Uint8Array } {
  const [first, end] = [entries[0], marks.at(-1)];
  assert(first !== undefined && end !== undefined, 'a segment has an entry and a mark');
  assert(end.index === first.index + entries.length - 1, 'the last mark is that of the last entry');
  assert(areAscending(marks, first.index), 'the marks ascend within the segment');
  const hasEarliest = end.earliestMs !== undefined;
  const entriesAt = headerBytes + marks.length * markBytesOf(hasEarliest);
  const length = entries.reduce((sum, { data }) => sum + entryPrefixBytes + (data?.length ?? 0), entriesAt);
  assert(length <= segmentMaxBytes, 'a segment fits in memory');
  const bytes = new Uint8Array(length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, marks.length + (hasEarliest ? earliestFlag : 0), true);
  let at = headerBytes;
  for (const { index, revision, wallMs, earliestMs = 0 } of marks) {
    for (const value of [index, revision, Math.floor(wallMs), ...(hasEarliest ? [earliestMs] : [])]) {
      view.setBigUint64(at, BigInt(value), true);
      at += 8;
    }
  }
  for (const entry of entries) {
    writeEntryPrefix(view, at, entry);
    if (entry.data !== null) bytes.set(entry.data, at + entryPrefixBytes);
    at += entryPrefixBytes + (entry.data?.length ?? 0);
  }
  const link = crc32(bytes.subarray(entriesAt), previousLink);
  const point = { index: end.index, revision: end.revision, wallMs: Math.floor(end.wallMs), link };
  return {
    object: {
      kind: 'segment',
      clusterId,
      chain,
      ...point,
      firstIndex: first.index,
      previousLink,
      ...(range && { range }),
    },
    bytes,
  };
}

function writeEntryPrefix(view: DataView, at: number, { term, data }: StoreEntry): void {
  view.setBigUint64(at, BigInt(term), true);
  view.setUint32(at + 8, data?.length ?? 0, true);
}

function areAscending(marks: readonly LogTimeMark[], firstIndex: number): boolean {
  return marks.every(({ index }, at) => index > (marks[at - 1]?.index ?? firstIndex - 1));
}

/** Decodes a segment, and checks it against its name. The entries are views of `bytes`. Throws a BackupError `damaged`. */
export function decodeSegment(object: SegmentObject, bytes: Uint8Array): Segment {
  const damaged = (found: string): Error => damagedObject(objectName(object), found);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const numberAt = (at: number): number => Number(view.getBigUint64(at, true));
  const header = bytes.length < headerBytes ? 0 : view.getUint32(0, true);
  const hasEarliest = header >= earliestFlag;
  const markBytes = markBytesOf(hasEarliest);
  const entriesAt = headerBytes + (header % earliestFlag) * markBytes;
  if (entriesAt >= bytes.length) throw damaged('it has no entries');
  if (crc32(bytes.subarray(entriesAt), object.previousLink) !== object.link) {
    throw damaged('its entries do not match the checksum in its name');
  }
  const marks: SegmentTimeMark[] = [];
  for (let at = headerBytes; at < entriesAt; at += markBytes) {
    const mark = { index: numberAt(at), revision: numberAt(at + 8), wallMs: numberAt(at + 16) };
    marks.push(hasEarliest ? { ...mark, earliestMs: numberAt(at + 24) } : mark);
  }
  const entries: StoreEntry[] = [];
  for (let at = entriesAt; at < bytes.length; ) {
    const start = at + entryPrefixBytes;
    const end = start > bytes.length ? Infinity : start + view.getUint32(at + 8, true);
    if (end > bytes.length) throw damaged('it ends within an entry');
    const data = end === start ? null : bytes.subarray(start, end);
    entries.push({ index: object.firstIndex + entries.length, term: numberAt(at), data });
    at = end;
  }
  const last = marks.at(-1);
  const isAsNamed =
    entries.at(-1)?.index === object.index &&
    last?.index === object.index &&
    last.revision === object.revision &&
    last.wallMs === object.wallMs;
  if (!isAsNamed || !areAscending(marks, object.firstIndex)) throw damaged('it is not what its name says');
  return { entries, marks };
}

/** Downloads and decodes a segment. Rejects with a BackupError or a BucketError. */
export async function readSegment(
  { bucket, sealer }: { readonly bucket: Bucket; readonly sealer: Sealer },
  object: SegmentObject,
  signal?: AbortSignal,
): Promise<Segment> {
  const name = objectName(object);
  const pieces: Uint8Array[] = [];
  let length = 0;
  for await (const piece of sealer.open(name, bucket.read(name, signal))) {
    length += piece.length;
    if (length > segmentMaxBytes) throw damagedObject(name, 'it is larger than any segment');
    pieces.push(piece);
  }
  const bytes = new Uint8Array(length);
  let at = 0;
  for (const piece of pieces) {
    bytes.set(piece, at);
    at += piece.length;
  }
  return decodeSegment(object, bytes);
}

/** The command of an entry, if it has one. Throws a BackupError `newer-format`. */
export function decodeEntry({ index, data }: StoreEntry): DecodedCommand | undefined {
  try {
    return data === null ? undefined : decodeCommand(data);
  } catch (cause) {
    throw new BackupError(
      'newer-format',
      `this release does not know the command in entry ${index} of the backup: use the release that wrote it, or a newer one`,
      { cause },
    );
  }
}
