import type { StoredRecord } from '../engine.ts';
import { fileSystemError } from '../engine-directory.ts';
import { EngineError } from '../engine-error.ts';
import {
  type Commit,
  decodeCommit,
  decodeItem,
  headBytes,
  itemHeadBytes,
  type ItemKey,
  tableLengthIn,
  valueBytesIn,
} from './commit-format.ts';
import type { EngineFile, EngineFiles } from './engine-files.ts';

/** Recovery reads this much at a time: enough for the table of a large commit, or for many small commits. */
const scanBytes = 8 * 1024;
/** Reading an item of up to this size takes hardly longer than reading its head. */
const checkedItemMaxBytes = 4096;

export function segmentName(id: number): string {
  return `${String(id).padStart(10, '0')}.segment`;
}

/** The ids of the segments among these names, ascending. */
export function segmentIdsIn(names: readonly string[]): number[] {
  return names
    .flatMap((name) => (/^\d{10}\.segment$/.test(name) ? Number.parseInt(name, 10) : []))
    .sort((a, b) => a - b);
}

/** One open file of commits. Bytes with a wrong checksum are read twice, because one read may fail by chance. */
export class Segment {
  readonly id: number;
  readonly file: EngineFile;
  readonly #path: string;
  /** The end of its last commit, and how much of that is durable. */
  length = 0;
  durableLength = 0;
  /** The number of open views, and of read-ahead requests, that hold this segment. Only views may last long. */
  views = 0;
  reads = 0;

  constructor(files: EngineFiles, id: number, mode: 'read' | 'write' | 'create') {
    this.id = id;
    this.#path = `${files.directory}/${segmentName(id)}`;
    this.file = files.open(segmentName(id), mode);
  }

  get isHeld(): boolean {
    return this.views + this.reads > 0;
  }

  /** Unchecked bytes, with zeros beyond the end of the file. Throws an EngineError. */
  bytesAt(offset: number, length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    this.#read(bytes, offset);
    return bytes;
  }

  #read(target: Uint8Array, offset: number): number {
    try {
      return this.file.read(target, offset);
    } catch (error) {
      throw fileSystemError(error, this.#path);
    }
  }

  /** Null unless a commit with a sound table begins at `offset`, and ends by `end`. */
  commitAt(offset: number, end: number): Commit | null {
    const read = (): Commit | null => {
      const length = tableLengthIn(this.bytesAt(offset, headBytes));
      return offset + length > end ? null : decodeCommit(this.bytesAt(offset, length));
    };
    const commit = offset < end ? (read() ?? read()) : null;
    return commit !== null && offset + commit.length <= end ? commit : null;
  }

  /**
   * The commits from the start, up to `end` or the first that is not sound. Each commit is valid only until the next is
   * yielded.
   */
  *commitsUpTo(end: number): Generator<Commit> {
    const buffer = new Uint8Array(Math.min(scanBytes, end));
    let ahead = buffer.subarray(0, 0);
    for (let offset = 0; offset < end; ) {
      if (ahead.length < Math.max(headBytes, tableLengthIn(ahead)))
        ahead = buffer.subarray(0, this.#read(buffer, offset));
      const commit = decodeCommit(ahead.subarray(0, tableLengthIn(ahead))) ?? this.commitAt(offset, end);
      if (commit === null || offset + commit.length > end) return;
      yield commit;
      offset += commit.length;
      ahead = ahead.subarray(commit.length);
    }
  }

  /** Throws an EngineError. */
  itemAt(key: ItemKey, offset: number, length: number): StoredRecord {
    return (
      decodeItem(key, this.bytesAt(offset, length), 0, length) ??
      decodeItem(key, this.bytesAt(offset, length), 0, length) ??
      this.reportDamage(offset)
    );
  }

  /**
   * The size of an item's value. An item's checksum covers the value, so a small item is read whole. Of a large one
   * only the head is read, unless that is implausible. Throws an EngineError.
   */
  valueBytesAt(key: ItemKey, offset: number, length: number): number {
    if (length > checkedItemMaxBytes) {
      const bytes = valueBytesIn(this.bytesAt(offset, itemHeadBytes), length);
      if (bytes >= 0 && bytes < length - itemHeadBytes) return bytes;
    }
    return this.itemAt(key, offset, length).value.length;
  }

  reportDamage(offset: number): never {
    const path = this.#path;
    throw new EngineError('damaged', `${path} is damaged or cut off at byte ${offset}: a checksum is wrong`, {
      path,
    });
  }
}
