import { blockBytes, type File, type FileSystem } from './file-system.ts';
import type { LogImage } from './log-image.ts';
import { addToDigest, emptyRecordView, readRecordHeader, recordBytes } from './record.ts';
import { RecordWriter } from './record-writer.ts';
import type { FoundLog, FoundSegment } from './recovery.ts';
import {
  installSegment,
  prepareSpare,
  sealBytes,
  segmentHeaderBytes,
  type SegmentHeader,
  type SpareSegment,
  segmentName,
} from './segment.ts';
import { scanRecords } from './segment-reader.ts';
import type { SegmentSizes } from './segment-sizes.ts';
import { damaged, StorageError, toStorageError } from './storage-error.ts';

type SegmentTailOptions = {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly random: { integer(bound: number): number };
  readonly sizes: SegmentSizes;
};

const copyBytes = 1024 * 1024;

/** The segment that is being written. */
type Segment = {
  readonly header: SegmentHeader;
  readonly path: string;
  readonly file: File;
  /** The offset of the next write. Everything before is durable. */
  end: number;
  /** The CRC of the last record. */
  lastCrc: number;
};

/**
 * The end of the log. One write at a time: call `begin`, add records to `writer` and call `carryOver` after each one
 * unless it `fits`, then call `flush`. After a rejection only `close` may be called.
 */
export class SegmentTail {
  readonly writer = new RecordWriter();
  readonly #options: SegmentTailOptions;
  readonly #image: LogImage;
  readonly #openedSequence: number;
  #segment: Segment;
  /** The file for the next segment. Its preparation starts when the current segment is half full. */
  #spare: Promise<SpareSegment | StorageError> | null = null;
  readonly #closing = new AbortController();

  private constructor(options: SegmentTailOptions, image: LogImage, segment: Segment) {
    this.#options = options;
    this.#image = image;
    this.#openedSequence = segment.header.sequence;
    this.#segment = segment;
  }

  /** Opens the end of the log, or starts a new log. All records that recovery found are durable afterwards. */
  static async open(options: SegmentTailOptions, found: FoundLog): Promise<SegmentTail> {
    const last = found.segments.at(-1);
    if (last === undefined) return SegmentTail.#create(options, found.image);
    const segment = await openFound(last, options.fileSystem);
    const tail = new SegmentTail(options, found.image, segment);
    try {
      await tail.#repair(found, last);
      return tail;
    } catch (error) {
      await tail.close();
      throw toStorageError(error, 'repairing', segment.path);
    }
  }

  static async #create(options: SegmentTailOptions, image: LogImage): Promise<SegmentTail> {
    const first = new NextSegment(options, image, 1, 0);
    const capacity = Math.max(regularCapacity(options, 0), first.leastCapacity);
    const spare = await prepareSpare(options.fileSystem, options.directory, capacity);
    return new SegmentTail(options, image, await first.install(spare, null));
  }

  get sequence(): number {
    return this.#segment.header.sequence;
  }

  begin(): void {
    this.writer.start(this.#segment.header.salt, this.#segment.end);
  }

  /** Whether the records in `writer` fit in the segment. */
  get fits(): boolean {
    return this.#segment.end + this.writer.length + sealBytes <= this.#segment.header.capacity;
  }

  /** Flushes all records before the last one, which did not fit, and moves that one to the next segment. */
  async carryOver(): Promise<void> {
    const { writer } = this;
    const recordLength = writer.length - writer.lastRecordAt;
    await this.#flush(writer.lastRecordAt);
    await this.#changeSegment(recordLength);
    writer.restartWithLastRecord(this.#segment.header.salt, this.#segment.end);
  }

  /** Writes the records in `writer`, makes them durable, and applies them to the image. */
  async flush(): Promise<void> {
    await this.#flush(this.writer.length);
    const { end, header } = this.#segment;
    if (end > header.capacity / 2) this.#spare ??= this.#prepareSpare();
  }

  /** Closes the files. Flushed records are safe. */
  async close(): Promise<void> {
    this.#closing.abort();
    const spare = await this.#spare;
    this.#spare = null;
    if (spare !== null && !(spare instanceof StorageError)) await spare.file.close();
    await this.#segment.file.close();
  }

  async #flush(length: number): Promise<void> {
    if (length === 0) return;
    const segment = this.#segment;
    const { bytes } = this.writer;
    try {
      await segment.file.write(bytes.subarray(0, length), segment.end);
      await segment.file.sync();
    } catch (error) {
      throw toStorageError(error, 'writing', segment.path);
    }
    // The image reads the written bytes, as recovery would, so that both interpret records in the same way.
    const record = emptyRecordView(bytes);
    for (let at = 0; at < length; at += recordBytes(record.payloadBytes)) {
      readRecordHeader(record, at, segment.end + at);
      this.#image.apply(record, segment.header.sequence, segment.path);
    }
    segment.lastCrc = record.crc;
    segment.end += length;
  }

  /** Continues in a new segment, in the order of FORMAT.md, "Changing segments". */
  async #changeSegment(recordLength: number): Promise<void> {
    const full = this.#segment;
    const next = new NextSegment(this.#options, this.#image, this.sequence + 1, recordLength);
    const capacity = Math.max(this.#nextCapacity, next.leastCapacity);
    this.#segment = await next.install(await this.#takeSpare(capacity), full);
    try {
      await writeSeal(full);
    } finally {
      await full.file.close();
    }
  }

  /**
   * Segment sizes start small again each time the log is opened. Otherwise a short-lived program would prepare a spare
   * of the largest size at every start, and every torn write would leave a segment of that size almost empty.
   */
  get #nextCapacity(): number {
    return regularCapacity(this.#options, this.sequence + 1 - this.#openedSequence);
  }

  async #takeSpare(capacity: number): Promise<SpareSegment> {
    const prepared = await this.#spare;
    this.#spare = null;
    if (prepared !== null && !(prepared instanceof StorageError)) {
      if (prepared.capacity >= capacity) return prepared;
      await prepared.file.close();
    }
    // If the preparation in the background failed, try again: the disk may have space now.
    return prepareSpare(this.#options.fileSystem, this.#options.directory, capacity);
  }

  /** Never rejects. An error is ignored until the spare is needed. */
  #prepareSpare(): Promise<SpareSegment | StorageError> {
    const { fileSystem, directory } = this.#options;
    const capacity = this.#nextCapacity;
    return prepareSpare(fileSystem, directory, capacity, this.#closing.signal).catch((error: unknown) =>
      toStorageError(error, 'preparing a segment in', directory),
    );
  }

  async #repair(found: FoundLog, last: FoundSegment): Promise<void> {
    // Names and bytes that recovery found may be in the operating system's cache only, so make them durable.
    await this.#options.fileSystem.syncDirectory(this.#options.directory);
    await rewrite(this.#segment, last);
    // While the last segment is empty, the previous segment's seal may not be durable either.
    const previous = found.segments.at(-2);
    if (previous !== undefined && last.isEmpty) await sealAgain(previous, this.#options.fileSystem);
    // Continue in a new segment after a torn write. In the same segment its bytes could later look like valid records.
    if (found.tornTail !== null) await this.#changeSegment(0);
  }
}

/** Creates the segment after the current one. */
class NextSegment {
  /** The smallest size that the new segment may have. */
  readonly leastCapacity: number;
  readonly #options: SegmentTailOptions;
  readonly #image: LogImage;
  readonly #sequence: number;
  readonly #salt: number;
  readonly #checkpoint: RecordWriter;

  /** `recordLength` is the size of a record that must fit after the checkpoint. */
  constructor(options: SegmentTailOptions, image: LogImage, sequence: number, recordLength: number) {
    this.#options = options;
    this.#image = image;
    this.#sequence = sequence;
    this.#salt = options.random.integer(2 ** 32);
    this.#checkpoint = new RecordWriter();
    this.#checkpoint.start(this.#salt, segmentHeaderBytes);
    this.#checkpoint.checkpoint(image.checkpoint());
    const least = segmentHeaderBytes + this.#checkpoint.length + recordLength + sealBytes;
    this.leastCapacity = wholeBlocks(least);
  }

  async install(spare: SpareSegment, previous: Segment | null): Promise<Segment> {
    const { fileSystem, directory } = this.#options;
    const header: SegmentHeader = {
      sequence: this.#sequence,
      salt: this.#salt,
      capacity: spare.capacity,
      previousEnd: previous?.end ?? 0,
      previousCrc: previous?.lastCrc ?? 0,
    };
    const { bytes, length } = this.#checkpoint;
    try {
      await installSegment(fileSystem, directory, spare, header, bytes.subarray(0, length));
    } catch (error) {
      await spare.file.close();
      throw error;
    }
    const path = `${directory}/${segmentName(this.#sequence)}`;
    const record = emptyRecordView(bytes);
    readRecordHeader(record, 0, segmentHeaderBytes);
    this.#image.apply(record, this.#sequence, path);
    return {
      header,
      path,
      file: spare.file,
      end: segmentHeaderBytes + length,
      lastCrc: record.crc,
    };
  }
}

function regularCapacity(options: SegmentTailOptions, earlierSegments: number): number {
  return wholeBlocks(options.sizes.of(earlierSegments + 1));
}

function wholeBlocks(bytes: number): number {
  return Math.ceil(bytes / blockBytes) * blockBytes;
}

async function openFound(found: FoundSegment, fileSystem: FileSystem): Promise<Segment> {
  const { path, header, end, lastCrc } = found;
  try {
    return { header, path, file: await fileSystem.open(path, 'write'), end, lastCrc };
  } catch (error) {
    throw toStorageError(error, 'opening', path);
  }
}

/**
 * Writes the last batch again and makes it durable. After a failed sync the cache may show bytes that never reached the
 * disk, and after a crash of the process the last write may not be synced.
 *
 * Only the records that recovery found are written. If the disk misreads once, the wrong bytes must not replace the
 * right ones, even if they are intact records from another location.
 */
async function rewrite(segment: Segment, found: FoundSegment): Promise<void> {
  const { lastBatchStart: from, lastBatchDigest } = found;
  const { file, end, path, header } = segment;
  const bytes = new Uint8Array(end - from);
  const range = { file, path, salt: header.salt, from, to: end, chunkBytes: copyBytes };
  let digest = 0;
  const scan = await scanRecords(range, (record) => {
    digest = addToDigest(digest, record);
    const length = recordBytes(record.payloadBytes);
    bytes.set(record.bytes.subarray(record.at, record.at + length), record.offset - from);
    return true;
  });
  if (scan.offset !== end) {
    throw damaged(path, scan.offset, 'the record was intact when it was read before, and is not any more');
  }
  if (digest !== lastBatchDigest) {
    throw damaged(path, from, 'the last write held other records when it was read before');
  }
  try {
    await file.write(bytes, from);
    await file.sync();
  } catch (error) {
    throw toStorageError(error, 'repairing', path);
  }
}

/** Ends a segment. From then on the next segment must exist. */
async function writeSeal(segment: Segment): Promise<void> {
  const writer = new RecordWriter();
  writer.start(segment.header.salt, segment.end);
  writer.seal();
  try {
    await segment.file.write(writer.bytes.subarray(0, writer.length), segment.end);
    await segment.file.sync();
  } catch (error) {
    throw toStorageError(error, 'sealing', segment.path);
  }
}

async function sealAgain(found: FoundSegment, fileSystem: FileSystem): Promise<void> {
  const segment = await openFound(found, fileSystem);
  try {
    await writeSeal(segment);
  } finally {
    await segment.file.close();
  }
}
