import type { File } from './file-system.ts';
import {
  emptyRecordView,
  recordHeaderBytes,
  type RecordView,
  readRecordHeader,
  recordBytes,
  recordIsIntact,
} from './record.ts';
import { damaged, toStorageError } from './storage-error.ts';

/** A part of a segment: from the start of a record to an offset that no record may cross. */
export type SegmentRange = {
  readonly file: File;
  readonly path: string;
  readonly salt: number;
  readonly from: number;
  readonly to: number;
  /** The number of bytes to read at once. Default 256 KiB. */
  readonly chunkBytes?: number;
};

/** Where reading ended. */
type ScanEnd = {
  readonly offset: number;
  /**
   * - `end`: there is no room for another record before the end of the range.
   * - `no-record`: there is no intact record at the offset.
   * - `stopped`: `visit` returned false. The offset is that of the next record.
   */
  readonly reason: 'end' | 'no-record' | 'stopped';
};

const chunkBytes = 256 * 1024;

/**
 * Reads consecutive records and calls `visit` for each intact one, until `visit` returns false or the next record is
 * not intact. Rejects with `damaged` if the file is too short, or with `disk-failed`.
 */
export async function scanRecords(
  range: SegmentRange,
  visit: (record: RecordView) => boolean,
): Promise<ScanEnd> {
  const window = new Window(range);
  const { record } = window;
  let offset = range.from;
  for (;;) {
    if (offset + recordHeaderBytes > range.to) return { offset, reason: 'end' };
    let at = window.find(offset, recordHeaderBytes);
    if (at < 0) at = await window.load(offset, recordHeaderBytes);
    if (!readRecordHeader(record, at, offset)) return { offset, reason: 'no-record' };
    const length = recordBytes(record.payloadBytes);
    if (offset + length > range.to) return { offset, reason: 'no-record' };
    if (window.find(offset, length) < 0) {
      at = await window.load(offset, length);
      readRecordHeader(record, at, offset);
    }
    if (!recordIsIntact(record, range.salt)) return { offset, reason: 'no-record' };
    offset += length;
    if (!visit(record)) return { offset, reason: 'stopped' };
  }
}

/** The bytes after the last intact record of a segment. */
export type TailRemains = {
  /** The end of the last byte that is not zero, or the start of the range if all are zero. */
  readonly dirtyEnd: number;
  /** The first intact record whose write began after `laterThan`, or null. */
  readonly laterRecord: number | null;
};

/**
 * Finds out whether the bytes after the last intact record are a torn write or damage (FORMAT.md, "Torn or damaged").
 * They are damaged if they contain an intact record whose write began after `laterThan`, because everything before that
 * write was durable. `laterThan` is the start of the range by default.
 */
export async function examineRemains(range: SegmentRange, laterThan = range.from): Promise<TailRemains> {
  const window = new Window(range);
  const { record } = window;
  let dirtyEnd = range.from;
  let laterRecord: number | null = null;
  for (let offset = range.from; offset < range.to; offset += 8) {
    const wanted = Math.min(recordHeaderBytes, range.to - offset);
    let at = window.find(offset, wanted);
    if (at < 0) at = await window.load(offset, wanted);
    const { view } = record;
    if (wanted >= 8 && view.getUint32(at, true) === 0 && view.getUint32(at + 4, true) === 0) {
      offset += window.zerosAt(at) - 8;
      continue;
    }
    for (let byte = Math.min(8, wanted) - 1; byte >= 0; byte -= 1) {
      if (record.bytes[at + byte] !== 0) {
        dirtyEnd = offset + byte + 1;
        break;
      }
    }
    if (laterRecord !== null || wanted < recordHeaderBytes) continue;
    if (!readRecordHeader(record, at, offset) || record.batchStart <= laterThan) continue;
    const length = recordBytes(record.payloadBytes);
    if (offset + length > range.to) continue;
    if (window.find(offset, length) < 0) {
      at = await window.load(offset, length);
      readRecordHeader(record, at, offset);
    }
    if (recordIsIntact(record, range.salt)) laterRecord = offset;
  }
  return { dirtyEnd, laterRecord };
}

/** Most of the last segment is zeros, which a comparison of whole blocks skips fastest. */
const zeros = Buffer.alloc(4096);

/** A buffer with a part of a segment. */
class Window {
  readonly record: RecordView;
  readonly #range: SegmentRange;
  #start = 0;
  #length = 0;

  constructor(range: SegmentRange) {
    this.#range = range;
    const size = Math.min(range.chunkBytes ?? chunkBytes, Math.max(range.to - range.from, 8));
    this.record = emptyRecordView(new Uint8Array(size));
  }

  /** The position of `offset` in the buffer, or -1 if the buffer does not hold `count` bytes from there on. */
  find(offset: number, count: number): number {
    const at = offset - this.#start;
    return at >= 0 && at + count <= this.#length ? at : -1;
  }

  /** The length of the run of zeros that starts at `at` in the buffer, rounded down to a multiple of 8. */
  zerosAt(at: number): number {
    const { bytes, view } = this.record;
    let end = at;
    while (end + zeros.length <= this.#length && zeros.equals(bytes.subarray(end, end + zeros.length))) {
      end += zeros.length;
    }
    while (end + 8 <= this.#length && view.getUint32(end) === 0 && view.getUint32(end + 4) === 0) end += 8;
    return end - at;
  }

  /** Reads at least `count` bytes from `offset` on, which then start at position 0 of the buffer. */
  async load(offset: number, count: number): Promise<number> {
    if (count > this.record.bytes.length) {
      const larger = emptyRecordView(new Uint8Array(count));
      this.record.bytes = larger.bytes;
      this.record.view = larger.view;
    }
    const { file, path, to } = this.#range;
    const target = this.record.bytes.subarray(0, Math.min(this.record.bytes.length, to - offset));
    this.#start = offset;
    this.#length = await file.read(target, offset).catch((error: unknown) => {
      throw toStorageError(error, 'reading', path);
    });
    if (this.#length < count) throw damaged(path, offset + this.#length, 'the file ends here, too early');
    return 0;
  }
}
