import { crc32 } from 'node:zlib';
import type { Entry, LogIndex, MemberId, SnapshotDescription, Term } from '@quorate/raft';
import { decodeConfiguration } from './configuration-codec.ts';

/**
 * A record, the unit of the log (FORMAT.md, "Record"):
 *
 *     0        4              8             12              12 + length    multiple of 8
 *     | crc 32 | length 24    | batch start | payload       | zeros        |
 *     |        | type 8       |          32 |               |              |
 *
 * The CRC is seeded with the segment's salt and covers everything after itself, the zeros included.
 */
export const recordHeaderBytes = 12;

/** The largest payload, whose length must fit in 24 bits. */
export const recordPayloadMaxBytes = 0xff_ffff;

/** The size of the term and the index, which precede the data in an entry's payload. */
export const entryPrefixBytes = 16;

/** The most bytes of data that one entry can carry: nearly 16 MiB. */
export const entryDataMaxBytes = recordPayloadMaxBytes - entryPrefixBytes;

/** The types of records. The numbers are part of the format. 0 is not a type, so that zeros are never a record. */
export const recordTypes = {
  checkpoint: 1,
  vote: 2,
  commit: 3,
  truncate: 4,
  noOp: 5,
  command: 6,
  configuration: 7,
  snapshot: 8,
  seal: 9,
} as const;

const recordTypeMax = 9;

/**
 * The state of the log before the first record of a segment. With this state, the log can be recovered even after the
 * older segments have been deleted.
 */
export type Checkpoint = {
  readonly term: Term;
  readonly vote: MemberId | null;
  readonly commit: LogIndex;
  /** The index of the last entry that is no longer needed. 0 if no entry was removed. */
  readonly removedThrough: LogIndex;
  /** The term of the entry at `removedThrough`. 0 if no entry was removed. */
  readonly removedTerm: Term;
  readonly lastIndex: LogIndex;
  readonly snapshot: SnapshotDescription | null;
};

/** Records that a snapshot was taken or installed, and that entries up to `removedThrough` are no longer needed. */
export type SnapshotMarker = {
  readonly removedThrough: LogIndex;
  readonly removedTerm: Term;
  /** True if the log did not contain the snapshot's last entry. The snapshot then replaces the whole log. */
  readonly reset: boolean;
  readonly snapshot: SnapshotDescription;
};

/** A record, decoded. */
export type LogRecord =
  | ({ readonly type: 'checkpoint' } & Checkpoint)
  | { readonly type: 'vote'; readonly term: Term; readonly vote: MemberId | null }
  | { readonly type: 'commit'; readonly index: LogIndex }
  /** A leader replaced the entries at index `from` and above. */
  | { readonly type: 'truncate'; readonly from: LogIndex }
  | { readonly type: 'entry'; readonly entry: Entry }
  | ({ readonly type: 'snapshot' } & SnapshotMarker)
  /** The segment ends here, and the next one exists. */
  | { readonly type: 'seal' };

/** One record in a buffer. Readers reuse the object for the next record, so do not keep it. */
export type RecordView = {
  /** The buffer that contains the record. */
  bytes: Uint8Array;
  /** A view of all of `bytes`. */
  view: DataView;
  /** Where the record starts in `bytes`. */
  at: number;
  /** Where the record starts in its segment. */
  offset: number;
  type: number;
  payloadBytes: number;
  /** Everything before this offset of the segment was durable when the record was written. */
  batchStart: number;
  crc: number;
};

export function emptyRecordView(bytes: Uint8Array): RecordView {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return { bytes, view, at: 0, offset: 0, type: 0, payloadBytes: 0, batchStart: 0, crc: 0 };
}

/** The size of a record in a segment, including its header and the zeros at its end. */
export function recordBytes(payloadBytes: number): number {
  return (recordHeaderBytes + payloadBytes + 7) & ~7;
}

/**
 * Reads a record header into `record`. The header starts at position `at` in the buffer, and at position `offset` in
 * the segment. The payload need not be in the buffer yet. Returns false if the header cannot be valid: its type is
 * unknown, or its `batchStart` (the offset at which the record's write began) is greater than `offset`.
 */
export function readRecordHeader(record: RecordView, at: number, offset: number): boolean {
  const word = record.view.getUint32(at + 4, true);
  record.at = at;
  record.offset = offset;
  record.crc = record.view.getUint32(at, true);
  record.type = word >>> 24;
  record.payloadBytes = word & recordPayloadMaxBytes;
  record.batchStart = record.view.getUint32(at + 8, true);
  return record.type !== 0 && record.type <= recordTypeMax && record.batchStart <= offset;
}

/** Whether a record is intact. Its header must have been read, and all of it must be in the buffer. */
export function recordIsIntact(record: RecordView, salt: number): boolean {
  return record.crc === recordCrc(record.bytes, record.at, recordBytes(record.payloadBytes), salt);
}

export function recordCrc(bytes: Uint8Array, at: number, length: number, salt: number): number {
  return crc32(bytes.subarray(at + 4, at + length), salt);
}

/**
 * Adds an intact record to a running `digest`, and returns the new digest. A digest is a checksum over the records of
 * one write. Pass 0 as `digest` for the first record.
 */
export function addToDigest(digest: number, record: RecordView): number {
  // Hash only the header: it contains the record's CRC, which already covers the payload.
  return crc32(record.bytes.subarray(record.at, record.at + recordHeaderBytes), digest);
}

/** Whether the record is an entry. `entryTerm` and `entryIndex` work only for entries. */
export function isEntry(type: number): boolean {
  return type === recordTypes.noOp || type === recordTypes.command || type === recordTypes.configuration;
}

export function entryTerm(record: RecordView): Term {
  return readNumber(record.view, record.at + recordHeaderBytes) as Term;
}

export function entryIndex(record: RecordView): LogIndex {
  return readNumber(record.view, record.at + recordHeaderBytes + 8) as LogIndex;
}

/** Decodes an intact record. The result shares no memory with the buffer. Throws a RangeError if the content is invalid. */
export function decodeRecord(record: RecordView): LogRecord {
  const { view } = record;
  const start = record.at + recordHeaderBytes;
  expectPayload(record);
  switch (record.type) {
    case recordTypes.checkpoint:
      return { type: 'checkpoint', ...decodeCheckpoint(record, start) };
    case recordTypes.vote:
      return { type: 'vote', term: readNumber(view, start) as Term, vote: readVote(view, start + 8) };
    case recordTypes.commit:
      return { type: 'commit', index: readNumber(view, start) as LogIndex };
    case recordTypes.truncate:
      return { type: 'truncate', from: readNumber(view, start) as LogIndex };
    case recordTypes.noOp:
    case recordTypes.command:
    case recordTypes.configuration:
      return { type: 'entry', entry: decodeEntry(record) };
    case recordTypes.snapshot:
      return {
        type: 'snapshot',
        removedThrough: readNumber(view, start) as LogIndex,
        removedTerm: readNumber(view, start + 8) as Term,
        reset: readNumber(view, start + 16) !== 0,
        snapshot: decodeSnapshot(record, 24),
      };
    case recordTypes.seal:
      return { type: 'seal' };
    default:
      throw new RangeError(`there is no record type ${record.type}`);
  }
}

/** Decodes an intact record that is an entry, as `decodeRecord` does. */
export function decodeEntry(record: RecordView): Entry {
  expectPayload(record);
  const index = entryIndex(record);
  const term = entryTerm(record);
  switch (record.type) {
    case recordTypes.noOp:
      return { kind: 'no-op', term, index };
    case recordTypes.command:
      return { kind: 'command', term, index, data: restOfPayload(record, entryPrefixBytes).slice() };
    case recordTypes.configuration: {
      const configuration = decodeConfiguration(restOfPayload(record, entryPrefixBytes));
      return { kind: 'configuration', term, index, configuration };
    }
    default:
      throw new RangeError(`record type ${record.type} is no entry`);
  }
}

/** The smallest payload of each type, by the type's number. */
const leastPayloadBytes = [0, 48, 16, 8, 8, 16, 16, 16, 40, 0];

function expectPayload(record: RecordView): void {
  const least = leastPayloadBytes[record.type] ?? 0;
  if (record.payloadBytes < least) {
    throw new RangeError(`a record of type ${record.type} has at least ${least} bytes`);
  }
}

function decodeCheckpoint(record: RecordView, start: number): Checkpoint {
  const { view } = record;
  return {
    term: readNumber(view, start) as Term,
    vote: readVote(view, start + 8),
    commit: readNumber(view, start + 16) as LogIndex,
    removedThrough: readNumber(view, start + 24) as LogIndex,
    removedTerm: readNumber(view, start + 32) as Term,
    lastIndex: readNumber(view, start + 40) as LogIndex,
    snapshot: record.payloadBytes > 48 ? decodeSnapshot(record, 48) : null,
  };
}

function decodeSnapshot(record: RecordView, from: number): SnapshotDescription {
  if (record.payloadBytes < from + 16) throw new RangeError('a snapshot description ends too early');
  const start = record.at + recordHeaderBytes + from;
  return {
    index: readNumber(record.view, start) as LogIndex,
    term: readNumber(record.view, start + 8) as Term,
    configuration: decodeConfiguration(restOfPayload(record, from + 16)),
  };
}

function restOfPayload(record: RecordView, from: number): Uint8Array {
  const start = record.at + recordHeaderBytes;
  return record.bytes.subarray(start + from, start + record.payloadBytes);
}

function readVote(view: DataView, at: number): MemberId | null {
  const vote = view.getBigUint64(at, true);
  return vote === 0n ? null : (vote as MemberId);
}

/** Terms and indexes have 64 bits in the file, and are safe integers in memory. */
function readNumber(view: DataView, at: number): number {
  const high = view.getUint32(at + 4, true);
  if (high > 0x1f_ffff) throw new RangeError('a term or an index exceeds 2^53 - 1');
  return high * 0x1_0000_0000 + view.getUint32(at, true);
}
