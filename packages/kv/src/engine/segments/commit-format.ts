// The bytes of a commit: see FORMAT.md.
import { crc32 } from 'node:zlib';
import type { EngineBatch, StoredRecord } from '../engine.ts';

export const headBytes = 24;
/** A table row has the item's length, and then a record's position or the length of a metadata entry's name. */
export const recordRowBytes = 12;
export const nameRowBytes = 8;
export const itemHeadBytes = 8;
const noBytes = new Uint8Array(0);

/** The key of an item: the position of a record, or the name of a metadata entry. */
export type ItemKey = number | string;

/** The head of a commit, and its table. */
export type Commit = {
  /** The checksum of the head and the table. The next commit names it as `previous`. */
  readonly link: number;
  readonly previous: number;
  /** The exclusive or of the checksums of all items. */
  readonly itemsSum: number;
  /** The length of the whole commit. */
  readonly length: number;
  readonly table: Buffer;
};

/** The encoded size of a batch: of its head and table, and of the whole commit. */
export function lengthsOf({ records, removedPositions, facts, removedFacts }: EngineBatch): {
  table: number;
  whole: number;
} {
  let table = headBytes + (records.length + removedPositions.length) * recordRowBytes;
  let items = (records.length + facts.length) * itemHeadBytes;
  for (const { header, value } of records) items += header.length + value.length;
  for (const { name, content } of facts) {
    table += nameRowBytes + Buffer.byteLength(name);
    items += content.length;
  }
  for (const name of removedFacts) table += nameRowBytes + Buffer.byteLength(name);
  return { table, whole: table + items };
}

/** Fills `target`, whose length is that of the whole commit. The result is valid until `target` changes. */
export function encodeCommit(
  batch: EngineBatch,
  previous: number,
  tableLength: number,
  target: Uint8Array,
): Commit {
  const { records, removedPositions, facts, removedFacts } = batch;
  const { buffer, byteOffset } = target;
  const table = Buffer.from(buffer, byteOffset, tableLength);
  const view = new DataView(buffer, byteOffset, target.length);
  let [row, at, sum] = [headBytes, tableLength, 0];
  const addRow = (key: ItemKey, length: number): void => {
    view.setUint32(row, length, true);
    if (typeof key === 'number') {
      view.setFloat64(row + 4, key, true);
      row += recordRowBytes;
    } else {
      const nameLength = table.write(key, row + nameRowBytes);
      view.setUint32(row + 4, nameLength, true);
      row += nameRowBytes + nameLength;
    }
  };
  const addItem = (key: ItemKey, header: Uint8Array, value: Uint8Array): void => {
    const end = at + itemHeadBytes + header.length + value.length;
    view.setUint32(at + 4, header.length, true);
    target.set(header, at + itemHeadBytes);
    target.set(value, end - value.length);
    const checksum = crc32(new Uint8Array(buffer, byteOffset + at + 4, end - at - 4), seedOf(key));
    view.setUint32(at, checksum, true);
    sum ^= checksum;
    addRow(key, end - at);
    at = end;
  };
  for (const { position, header, value } of records) addItem(position, header, value);
  for (const position of removedPositions) addRow(position, 0);
  for (const { name, content } of facts) addItem(name, noBytes, content);
  for (const name of removedFacts) addRow(name, 0);
  const fields = [tableLength, target.length, records.length + removedPositions.length, previous, sum];
  for (const [number, field] of fields.entries()) view.setUint32(4 + 4 * number, field, true);
  const link = crc32(table.subarray(4));
  view.setUint32(0, link, true);
  return { link, previous, itemsSum: sum >>> 0, length: target.length, table };
}

/** The length of the head and the table, as the unchecked head gives it. */
export function tableLengthIn(head: Uint8Array): number {
  return uint32At(head, 4);
}

/** Null if the checksum is wrong. */
export function decodeCommit(bytes: Uint8Array): Commit | null {
  const link = uint32At(bytes, 0);
  if (bytes.length < headBytes || crc32(bytes.subarray(4)) !== link) return null;
  const table = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return {
    link,
    length: uint32At(bytes, 8),
    previous: uint32At(bytes, 16),
    itemsSum: uint32At(bytes, 20),
    table,
  };
}

/** Visits the rows in their order. `offset` counts from the start of the commit. The length of a removal is 0. */
export function forEachRow(
  { table }: Commit,
  visit: (key: ItemKey, offset: number, length: number) => void,
): void {
  const view = new DataView(table.buffer, table.byteOffset, table.length);
  const namesAt = headBytes + view.getUint32(12, true) * recordRowBytes;
  let offset = table.length;
  for (let row = headBytes; row < namesAt; row += recordRowBytes) {
    const length = view.getUint32(row, true);
    visit(view.getFloat64(row + 4, true), offset, length);
    offset += length;
  }
  for (let row = namesAt; row < table.length; ) {
    const length = view.getUint32(row, true);
    const next = row + nameRowBytes + view.getUint32(row + 4, true);
    visit(table.toString('utf8', row + nameRowBytes, next), offset, length);
    offset += length;
    row = next;
  }
}

/** The size of the value in an item of this length, as its unchecked head gives it. */
export function valueBytesIn(itemHead: Uint8Array, length: number): number {
  return length - itemHeadBytes - uint32At(itemHead, 4);
}

/** Returns header and value as views of `bytes`. Null if the checksum is wrong, also for another key's item. */
export function decodeItem(
  key: ItemKey,
  bytes: Uint8Array,
  offset: number,
  length: number,
): StoredRecord | null {
  const end = offset + length;
  if (end > bytes.length || crc32(bytes.subarray(offset + 4, end), seedOf(key)) !== uint32At(bytes, offset))
    return null;
  const valueAt = offset + itemHeadBytes + uint32At(bytes, offset + 4);
  return { header: bytes.subarray(offset + itemHeadBytes, valueAt), value: bytes.subarray(valueAt, end) };
}

/** Whether `bytes`, the whole commit, contains exactly the items that were written with its table. */
export function hasAllItems(commit: Commit, bytes: Uint8Array): boolean {
  let [sum, isSound] = [commit.itemsSum, true];
  forEachRow(commit, (key, offset, length) => {
    if (length === 0) return;
    isSound &&= decodeItem(key, bytes, offset, length) !== null;
    sum ^= uint32At(bytes, offset);
  });
  return isSound && sum === 0;
}

function seedOf(key: ItemKey): number {
  return typeof key === 'number' ? key >>> 0 : crc32(key);
}

function uint32At(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at] ?? 0) |
      ((bytes[at + 1] ?? 0) << 8) |
      ((bytes[at + 2] ?? 0) << 16) |
      ((bytes[at + 3] ?? 0) << 24)) >>>
    0
  );
}
