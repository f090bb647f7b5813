import type { KeyValue, RangeRequest, ResponseHeader } from '@quorate/protocol';
import { type KeyRange, toKeyRange } from '../key-range.ts';
import { decodeHeader } from '../mvcc/record.ts';
import { responseHeader } from '../response-header.ts';
import type { DiskWait, SlicedRead } from '../sliced-read.ts';
import { limitOf } from './range-request.ts';
import type { Reader } from './reader.ts';

/** Where a page begins and ends within its range. */
export type PageBounds = {
  /** The `lastPosition` of the page before, at the same revision. With 0 the page begins where the range does. */
  readonly afterPosition: number;
  /** The page ends with the key that reaches this size. */
  readonly maxBytes: number;
  /** The size of a key and its value in the caller's format. A restarted read calls it again for the same keys. */
  readonly bytesOf: (entry: KeyValue) => number;
};

export type Page = {
  readonly header: ResponseHeader | undefined;
  readonly kvs: KeyValue[];
  readonly more: boolean;
  /**
   * The position of the last key's record, or 0 without keys. It serves as a short cursor for a key of any length,
   * because all members give a record the same position, and keep it for as long as the page's revision can be read.
   */
  readonly lastPosition: number;
};

/**
 * Reads the first keys of a range in order, up to the request's limit, the bounds, and `heldMaxBytes` of memory. It does not
 * visit the keys after them. Returns null if `afterPosition` names no key of the range. Throws as `executeRange` does.
 */
export function* readPage(
  reader: Reader,
  request: RangeRequest,
  { afterPosition, maxBytes, bytesOf }: PageBounds,
  heldMaxBytes: number,
  wait?: DiskWait,
): SlicedRead<Page | null> {
  reader.map.operations.ranges += 1;
  const header = responseHeader(reader.revision);
  const revision = reader.resolveRevision(request.revision);
  const whole = toKeyRange(request.key, request.rangeEnd);
  const range = afterPosition === 0 ? whole : rangeAfter(reader, whole, afterPosition, revision);
  if (range === null) return null;
  const limit = limitOf(request);
  const kvs: KeyValue[] = [];
  let bytes = 0;
  let lastPosition = 0;
  const next = yield* reader.walkLoading(range, revision, limit, wait, (key, version) => {
    if (kvs.length === limit || bytes >= maxBytes || reader.heldBytes >= heldMaxBytes) return false;
    const entry = reader.answer(key, version, false);
    kvs.push(entry);
    bytes += bytesOf(entry);
    lastPosition = version.position;
    return true;
  });
  return { header, kvs, more: next !== null, lastPosition };
}

/**
 * The position is untrusted input. Every invalid position gives the same null, which reveals nothing about records
 * outside the range. The user may not be allowed to read those.
 */
function rangeAfter(
  reader: Reader,
  { start, end }: KeyRange,
  position: number,
  revision: number,
): KeyRange | null {
  const record = position < reader.map.nextPosition ? reader.map.recordAt(position) : null;
  if (record === null) return null;
  const { key } = decodeHeader(record.header);
  const isInRange = key >= start && (end === null || key < end);
  return isInRange && reader.versionAt(key, revision)?.position === position
    ? { start: `${key}\0`, end }
    : null;
}
