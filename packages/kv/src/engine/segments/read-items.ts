import assert from 'node:assert/strict';
import type { Fact, PositionedRecord, StoredRecord } from '../engine.ts';
import { decodeItem, type ItemKey } from './commit-format.ts';
import type { Location } from './record-locations.ts';
import type { Segment } from './segment.ts';

/** Items that follow each other are read together, up to this size and across gaps of this size. */
const runMaxBytes = 128 * 1024;
const gapMaxBytes = 1024;

export type Segments = ReadonlyMap<number, Segment>;
export type Located<Key> = readonly [Key, Location];

export function segmentOf(segments: Segments, { segmentId }: Location): Segment {
  const segment = segments.get(segmentId);
  assert(segment !== undefined, 'a live item is in an open segment');
  return segment;
}

/** Throws an EngineError. Neighbouring records share one buffer. */
export function readRecords(
  segments: Segments,
  located: Iterable<Located<number>>,
): Generator<PositionedRecord> {
  return readItems(segments, located, (position, { header, value }) => ({ position, header, value }));
}

/** Throws an EngineError. Each content is a copy, because a long-lived view would pin the whole read buffer. */
export function readMetadata(segments: Segments, located: Iterable<Located<string>>): Fact[] {
  return [...readItems(segments, located, (name, { value }) => ({ name, content: value.slice() }))];
}

function* readItems<Key extends ItemKey, Item>(
  segments: Segments,
  located: Iterable<Located<Key>>,
  toItem: (key: Key, record: StoredRecord) => Item,
): Generator<Item> {
  for (const { first, end, items } of runsOf(located)) {
    const segment = segmentOf(segments, first);
    const bytes = segment.bytesAt(first.offset, end - first.offset);
    for (const [key, { offset, length }] of items)
      yield toItem(
        key,
        decodeItem(key, bytes, offset - first.offset, length) ?? segment.itemAt(key, offset, length),
      );
  }
}

type Run<Key> = { readonly first: Location; end: number; readonly items: Located<Key>[] };

function* runsOf<Key>(located: Iterable<Located<Key>>): Generator<Run<Key>> {
  let run: Run<Key> | null = null;
  for (const item of located) {
    const [, location] = item;
    if (run !== null && !continues(run, location)) {
      yield run;
      run = null;
    }
    run ??= { first: location, end: 0, items: [] };
    run.end = location.offset + location.length;
    run.items.push(item);
  }
  if (run !== null) yield run;
}

function continues({ first, end }: Run<unknown>, { segmentId, offset, length }: Location): boolean {
  return (
    segmentId === first.segmentId &&
    offset >= end &&
    offset <= end + gapMaxBytes &&
    offset + length - first.offset <= runMaxBytes
  );
}
