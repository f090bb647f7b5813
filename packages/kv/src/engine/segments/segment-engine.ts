import { DiskIndexFile } from '../disk-index-file.ts';
import type {
  Engine,
  EngineBatch,
  EngineView,
  Fact,
  PositionedRecord,
  PreloadOptions,
  StoredRecord,
} from '../engine.ts';
import { ensureDirectory, type FileOwner } from '../engine-directory.ts';
import { diskFull, EngineError } from '../engine-error.ts';
import type { IndexFile } from '../index-file.ts';
import { Preloader } from '../preloader.ts';
import { readAheadMinDataBytes, readAheadMinRecords, ReadThread } from '../read-thread.ts';
import { decodeItem } from './commit-format.ts';
import { DiskFiles } from './disk-files.ts';
import type { EngineFiles } from './engine-files.ts';
import { ItemIndex } from './item-index.ts';
import { readMetadata, readRecords, segmentOf } from './read-items.ts';
import type { Segment } from './segment.ts';
import { SegmentCleaner } from './segment-cleaner.ts';
import { SegmentLog } from './segment-log.ts';
import type { SegmentReadRequest } from './segment-read-worker.ts';

const defaultSegmentMinBytes = 4 * 1024 * 1024;
/** Segments grow with the data, so that few files are open. Offsets have 32 bits. */
const segmentShare = 1 / 16;
const segmentMaxBytes = 1024 * 1024 * 1024;
/**
 * Cleaning begins when the log is `cleanFromRatio` times the live data, and moves `movedPerNewByte` bytes for each new
 * byte. So the log stays below twice the live data.
 */
const cleanFromRatio = 1.5;
const movedPerNewByte = 4;
/** Unflushed data is limited to this many minimum-size segments, which bounds what recovery must verify. */
const unsyncedSegmentsMax = 4;
/** A defragmentation leaves this much disk space free for the member's writes. */
const defragmentReserveBytes = 32 * 1024 * 1024;

/** An engine that appends each commit to a file, and finds records by a table in memory. FORMAT.md describes the files. */
export class SegmentEngine implements Engine {
  readonly isPersistent = true;
  readonly upkeep = 'done';
  readonly indexFile: IndexFile | null;
  readonly #files: EngineFiles;
  readonly #index = new ItemIndex();
  readonly #log: SegmentLog;
  readonly #cleaner: SegmentCleaner;
  readonly #segmentMinBytes: number;
  readonly #readThread: ReadThread<SegmentReadRequest>;
  readonly #preloader = new Preloader((warning) => this.#warn(warning));
  #warn = (warning: Error): void => process.emitWarning(warning);
  /** The bytes that cleaning must still move to keep up with the commits. */
  #owedBytes = 0;
  #closing: Promise<void> | null = null;

  /** Creates the directory if necessary. The caller keeps other processes out of it. Throws an EngineError. */
  static open(options: { readonly directory: string; readonly owner?: FileOwner | null }): SegmentEngine {
    const { directory, owner } = options;
    ensureDirectory(directory, owner);
    return SegmentEngine.openOn(new DiskFiles(directory, owner), new DiskIndexFile(directory, owner));
  }

  /** Like `open`, on any disk. */
  static openOn(
    files: EngineFiles,
    indexFile: IndexFile | null,
    segmentMinBytes = defaultSegmentMinBytes,
  ): SegmentEngine {
    const engine = new SegmentEngine(files, indexFile, segmentMinBytes);
    engine.#log.recover('write');
    return engine;
  }

  /** The metadata in a directory, which it does not change. Throws an EngineError. */
  static metadataIn(directory: string): readonly Fact[] {
    const index = new ItemIndex();
    const log = new SegmentLog(new DiskFiles(directory), index);
    log.recover('read');
    try {
      return readMetadata(log.segments, index.metadata);
    } finally {
      log.closeFiles();
    }
  }

  private constructor(files: EngineFiles, indexFile: IndexFile | null, segmentMinBytes: number) {
    this.indexFile = indexFile;
    this.#files = files;
    this.#log = new SegmentLog(files, this.#index);
    this.#cleaner = new SegmentCleaner(this.#log, this.#index);
    this.#segmentMinBytes = segmentMinBytes;
    this.#readThread = new ReadThread('engine/segments/segment-read-worker', files.directory, (warning) =>
      this.#warn(warning),
    );
  }

  onWarning(listener: (warning: Error) => void): void {
    this.#warn = listener;
  }

  commit(batch: EngineBatch): void {
    this.#log.check();
    // Skip a no-op, because startup reads every commit. The next `sync` makes the earlier commit with the same content
    // durable, as it would this one.
    if (this.#changesNothing(batch)) return;
    this.#prepareAppend();
    const { length } = this.#log;
    this.#log.append(batch);
    const newBytes = Math.min(this.#log.length - length, this.#segmentMinBytes);
    this.#owedBytes = Math.max(this.#owedBytes, movedPerNewByte * newBytes);
    // The installation of a snapshot empties the engine, and does not call `shrink`.
    if (this.#isWasteful && !this.#index.hasItemsIn(this.#oldestId)) this.#cleaner.step(0);
  }

  read(position: number): StoredRecord | null {
    const location = this.#index.records.get(position);
    return (
      location && segmentOf(this.#log.segments, location).itemAt(position, location.offset, location.length)
    );
  }

  valueBytes(position: number): number | null {
    const location = this.#index.records.get(position);
    if (location === null) return null;
    return segmentOf(this.#log.segments, location).valueBytesAt(position, location.offset, location.length);
  }

  readFrom(position: number, maxRecords: number): readonly PositionedRecord[] {
    return [...readRecords(this.#log.segments, this.#index.records.from(position).take(maxRecords))];
  }

  readAhead(positions: readonly number[], maxBytes: number): Promise<readonly PositionedRecord[]> | null {
    // With `maxBytes` 0 the caller is about to remove the records, and this engine needs no read for that.
    if (maxBytes === 0 || this.#closing !== null) return null;
    if (positions.length < readAheadMinRecords || this.#index.liveBytes < readAheadMinDataBytes) return null;
    const items: number[] = [];
    for (const position of positions) {
      const location = this.#index.records.get(position);
      if (location === null) continue;
      const { descriptor } = segmentOf(this.#log.segments, location).file;
      if (descriptor === undefined) return null;
      items.push(position, descriptor, location.offset, location.length);
    }
    const reading = this.#readThread.read({ items, maxBytes });
    if (reading === null) return null;
    const segments = this.#holdSegments('reads');
    return reading.finally(() => this.#release(segments, 'reads'));
  }

  preload(options: PreloadOptions): Promise<number> {
    return this.#preloader.run(options, () =>
      Array.from(this.#log.segments.values(), ({ id, length }) => ({
        bytes: length,
        // Hold the segments for one read only, so that a cleaned one is deleted soon.
        withDescriptor: async (read) => {
          const descriptor = this.#log.segments.get(id)?.file.descriptor;
          if (descriptor === undefined) return 0;
          const segments = this.#holdSegments('reads');
          return read(descriptor).finally(() => this.#release(segments, 'reads'));
        },
      })),
    );
  }

  openView(): EngineView {
    const segments = this.#holdSegments('views');
    const metadata = new Map(this.#index.metadata);
    const locations = this.#index.records.copy();
    const records = (first = 1): Iterable<PositionedRecord> => readRecords(segments, locations.from(first));
    const close = (): void => this.#release(segments, 'views');
    return { facts: () => readMetadata(segments, metadata), headers: records, records, close };
  }

  async sync(): Promise<void> {
    await (this.#closing ?? this.#log.sync());
  }

  size(): { totalBytes: number; inUseBytes: number } {
    return { totalBytes: this.#log.length + this.#log.retiredBytes, inUseBytes: this.#index.liveBytes };
  }

  get isShrinkOverdue(): boolean {
    return this.#owedBytes > 0;
  }

  shrink(): boolean {
    // A view that pins a cleaned segment also pins the later ones, so more cleaning would only take more space.
    if (!this.#isWasteful || this.#log.waitsForView) {
      this.#owedBytes = 0;
      return false;
    }
    this.#clean();
    return true;
  }

  async defragment(pause: () => Promise<void>): Promise<void> {
    const rest = async (): Promise<void> => {
      await pause();
      if (this.#closing !== null) throw new EngineError('failed', 'the engine is being closed');
    };
    await rest();
    const older = [...this.#log.segments.values()];
    const { id } = this.#log.beginSegment();
    while (this.#oldestId < id) {
      if (this.#files.freeBytes() < defragmentReserveBytes) throw diskFull(this.#files.directory);
      this.#clean();
      await rest();
    }
    while (older.some(({ isHeld }) => isHeld)) await rest();
    await this.sync();
  }

  async close(): Promise<void> {
    await (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    const lastPreload = this.#preloader.stop();
    try {
      await this.#log.sync();
    } finally {
      await lastPreload;
      await this.#readThread.end();
      this.#log.closeFiles();
      this.indexFile?.close();
    }
  }

  #changesNothing({ records, removedPositions, facts, removedFacts }: EngineBatch): boolean {
    if (records.length + removedPositions.length > 0) return false;
    if (removedFacts.some((name) => this.#index.metadata.has(name))) return false;
    return facts.every(({ name, content }) => {
      const location = this.#index.locationOf(name);
      if (location === null) return false;
      const bytes = segmentOf(this.#log.segments, location).bytesAt(location.offset, location.length);
      // A damaged item counts as changed, so that the commit replaces it.
      const stored = decodeItem(name, bytes, 0, bytes.length);
      return stored !== null && Buffer.compare(stored.value, content) === 0;
    });
  }

  /** Keeps the files of the present segments open until `#release`, also if they are cleaned meanwhile. */
  #holdSegments(holders: 'views' | 'reads'): Map<number, Segment> {
    for (const segment of this.#log.segments.values()) segment[holders] += 1;
    return new Map(this.#log.segments);
  }

  #release(segments: Map<number, Segment>, holders: 'views' | 'reads'): void {
    for (const segment of segments.values()) segment[holders] -= 1;
    if (
      this.#closing === null &&
      segments.values().some(({ id, isHeld }) => !isHeld && !this.#log.segments.has(id))
    )
      this.#log.syncSoon();
    segments.clear();
  }

  get #oldestId(): number {
    return this.#log.segments.keys().next().value ?? Infinity;
  }

  get #isWasteful(): boolean {
    return this.#log.length > cleanFromRatio * this.#index.liveBytes + this.#segmentMinBytes;
  }

  #clean(): void {
    this.#prepareAppend();
    this.#owedBytes = Math.max(0, this.#owedBytes - this.#cleaner.step(this.#segmentMinBytes / 4));
  }

  #prepareAppend(): void {
    const log = this.#log;
    const fullBytes = Math.min(
      segmentMaxBytes,
      Math.max(this.#segmentMinBytes, segmentShare * this.#index.liveBytes),
    );
    if (log.tailLength >= fullBytes) log.beginSegment();
    if (log.unsyncedBytes >= unsyncedSegmentsMax * this.#segmentMinBytes) log.syncSoon();
  }
}
