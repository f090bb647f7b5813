// A list entry is a KeyValue as it stands in an encoded RangeResponse: the tag of `kvs`, a length, and the fields. The
// bytes are those of the generated codec, so consecutive entries form a piece of an answer.
import type { StoredRecord } from '../engine/engine.ts';
import { flagLease, leaseOf, varintBytes, writeVarint } from './record.ts';

/** An entry and its fields, as offsets in `memory`. The lease lies between `valueEnd` and `end`. */
export type ListEntry = {
  readonly memory: Uint8Array;
  readonly start: number;
  readonly keyStart: number;
  readonly keyEnd: number;
  readonly valueStart: number;
  readonly valueEnd: number;
  readonly end: number;
};

const kvsTag = 18;
const keyTag = 10;
const createRevisionTag = 16;
const modRevisionTag = 24;
const versionTag = 32;
const valueTag = 42;
const leaseTag = 48;

/** The longest varint of a safe integer. */
const numberMaxBytes = 8;
/** Up to this length, a loop copies bytes faster than a view can be made for them. */
const loopMaxBytes = 64;
/** An entry adds 7 tags, 3 lengths of up to 5 bytes, up to 7 bytes for the create revision and 2 for the lease. */
const addedMaxBytes = 31;

/** The room that `writeEntry` needs for a record. */
export function entryMaxBytes({ header, value }: StoredRecord): number {
  return addedMaxBytes + header.length + value.length;
}

/** Writes the entry of a record at `start`, and returns its end. Returns null if the header is not that of a put. */
export function writeEntry(
  { header, value }: StoredRecord,
  memory: Uint8Array,
  start: number,
): number | null {
  const flags = header[0];
  const ageAt = skipVarint(header, 1);
  const versionAt = skipVarint(header, ageAt);
  const leaseAt = skipVarint(header, versionAt);
  const keyAt = flags === flagLease ? leaseAt + 8 : leaseAt;
  const modRevisionBytes = ageAt - 1;
  const versionBytes = leaseAt - versionAt;
  const keyBytes = header.length - keyAt;
  const createRevision = readVarint(header, 1) - readVarint(header, ageAt);
  const isPut = (flags === 0 || flags === flagLease) && keyBytes > 0 && createRevision >= 0;
  if (!isPut || modRevisionBytes > numberMaxBytes || versionBytes > numberMaxBytes) return null;
  const lease = flags === flagLease ? leaseField(leaseOf(header)) : null;
  const length =
    fieldBytes(keyBytes) +
    keyBytes +
    fieldBytes(createRevision) +
    (1 + modRevisionBytes) +
    (1 + versionBytes) +
    fieldBytes(value.length) +
    value.length +
    (lease?.length ?? 0);
  let at = writeField(memory, start, kvsTag, length);
  at = writeField(memory, at, keyTag, keyBytes);
  at = copy(header, keyAt, header.length, memory, at);
  at = writeField(memory, at, createRevisionTag, createRevision);
  // A header has these two numbers as protobuf's varints, and neither is 0 in a put.
  memory[at] = modRevisionTag;
  at = copy(header, 1, ageAt, memory, at + 1);
  memory[at] = versionTag;
  at = copy(header, versionAt, leaseAt, memory, at + 1);
  at = writeField(memory, at, valueTag, value.length);
  memory.set(value, at);
  at += value.length;
  if (lease === null) return at;
  memory.set(lease, at);
  return at + lease.length;
}

/** Finds the fields of the entry that `writeEntry` has written at `start`. */
export function entryAt(memory: Uint8Array, start: number): ListEntry {
  const fieldsAt = skipVarint(memory, start + 1);
  const end = fieldsAt + readVarint(memory, start + 1);
  const keyStart = skipVarint(memory, fieldsAt + 1);
  const keyEnd = keyStart + readVarint(memory, fieldsAt + 1);
  let at = keyEnd;
  while (at < end && (memory[at] as number) < valueTag) at = skipVarint(memory, at + 1);
  const hasValue = at < end && memory[at] === valueTag;
  const valueStart = hasValue ? skipVarint(memory, at + 1) : at;
  const valueEnd = hasValue ? valueStart + readVarint(memory, at + 1) : at;
  return { memory, start, keyStart, keyEnd, valueStart, valueEnd, end };
}

/** Scratch space for a lease id, which is converted in two 32-bit halves because bigint arithmetic is slow. */
const leaseView = new DataView(new ArrayBuffer(8));

export function leaseOfEntry({ memory, valueEnd, end }: ListEntry): bigint {
  if (valueEnd === end) return 0n;
  let low = 0;
  let high = 0;
  for (let at = end - 1; at > valueEnd; at -= 1) {
    high = (high << 7) | (low >>> 25);
    low = (low << 7) | ((memory[at] as number) & 0x7f);
  }
  leaseView.setInt32(0, high);
  leaseView.setInt32(4, low);
  return leaseView.getBigInt64(0);
}

function leaseField(lease: bigint): number[] {
  leaseView.setBigInt64(0, lease);
  let high = leaseView.getUint32(0);
  let low = leaseView.getUint32(4);
  const field = [leaseTag];
  while (high > 0 || low >= 128) {
    field.push((low & 0x7f) | 0x80);
    low = ((low >>> 7) | (high << 25)) >>> 0;
    high >>>= 7;
  }
  field.push(low);
  return field;
}

/** Returns the end of the copy. */
function copy(from: Uint8Array, start: number, end: number, to: Uint8Array, at: number): number {
  const length = end - start;
  if (length > loopMaxBytes) to.set(from.subarray(start, end), at);
  else for (let index = 0; index < length; index += 1) to[at + index] = from[start + index] as number;
  return at + length;
}

/** Protobuf omits a field whose value or length is 0. */
function fieldBytes(value: number): number {
  return value === 0 ? 0 : 1 + varintBytes(value);
}

function writeField(memory: Uint8Array, at: number, tag: number, value: number): number {
  if (value === 0) return at;
  memory[at] = tag;
  return writeVarint(memory, at + 1, value);
}

function skipVarint(bytes: Uint8Array, start: number): number {
  let at = start;
  while ((bytes[at] ?? 0) >= 0x80) at += 1;
  return at + 1;
}

function readVarint(bytes: Uint8Array, start: number): number {
  let value = 0;
  for (let at = start, scale = 1; ; at += 1, scale *= 128) {
    const byte = bytes[at] ?? 0;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
  }
}
