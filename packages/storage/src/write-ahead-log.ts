import assert from 'node:assert/strict';
import type { Entry, HardState, LogIndex, SnapshotDescription, Term } from '@quorate/raft';
import { type AppendPosition, checkWrite, type LogWrite } from './append-rules.ts';
import type { ConfigurationEntry, TermRun } from './entry-map.ts';
import { EntryReader } from './entry-reader.ts';
import type { FileSystem } from './file-system.ts';
import { LogImage } from './log-image.ts';
import type { SnapshotMarker } from './record.ts';
import { findLog, type FoundLog, type TornTail } from './recovery.ts';
import { removeIfPresent, segmentLimitBytes, segmentName } from './segment.ts';
import { SegmentSizes } from './segment-sizes.ts';
import { SegmentTail } from './segment-tail.ts';
import { StorageError, toStorageError } from './storage-error.ts';

export type WriteAheadLogOptions = {
  readonly fileSystem: FileSystem;
  /** The directory of the log, which must exist and contain nothing else. */
  readonly directory: string;
  /** Returns random integers in [0, bound) for salts. They need not be secret. */
  readonly random: { integer(bound: number): number };
  /**
   * The largest size of a segment, in bytes. The first segment has at most 1 MiB, and each next one is twice as large.
   * Disk space is allocated and freed by segments. From 4 KiB to 1 GiB, rounded up to a multiple of 4 KiB; default
   * 64 MiB.
   */
  readonly segmentMaxBytes?: number;
  /** With a clock, segments grow only while they fill within seconds, and shrink otherwise. */
  readonly clock?: { monotonicMs(): number };
  /** The most bytes of data in `recovered.entries`. Default 64 MiB. */
  readonly recoveredCacheMaxBytes?: number;
};

/** The content of the log when it was opened. All of it is durable, whether it was acknowledged before or not. */
export type RecoveredLog = {
  /** The commit index is the last one that reached the disk. It may lag, and never exceeds `lastIndex`. */
  readonly hardState: HardState;
  /** The newest entries, with up to `recoveredCacheMaxBytes` of data. `read` returns older ones. */
  readonly entries: readonly Entry[];
  /** The first entry that can be read; `lastIndex` + 1 if the log is empty. */
  readonly firstIndex: LogIndex;
  /** The last entry, or the last that was removed if the log is empty; 0 in a new log. */
  readonly lastIndex: LogIndex;
  /** The term of the entry before `firstIndex`; 0 if there never was one. */
  readonly previousTerm: Term;
  /** The terms of all entries from `firstIndex` on. */
  readonly terms: readonly TermRun[];
  /** All entries from `firstIndex` on that change the configuration. */
  readonly configurations: readonly ConfigurationEntry[];
  /** The last snapshot given to `removeThrough`, or null. */
  readonly snapshot: SnapshotDescription | null;
  /** The unfinished write that was removed, or null. It is normal after a crash. */
  readonly tornTail: TornTail | null;
};

const defaultSegmentMaxBytes = 64 * 1024 * 1024;
const defaultRecoveredCacheMaxBytes = 64 * 1024 * 1024;
const segmentLeastBytes = 4096;

/**
 * The durable log of one member: entries, hard state and snapshot markers. FORMAT.md describes its files.
 *
 * The caller of `append`, `removeThrough` and `close` must await each call before the next; an assertion checks that.
 * `read` may run at any time.
 *
 * When a write or a sync fails, it is unknown what is on the disk, and reading may return the page cache instead. So
 * the log then refuses all further calls with the error of the first failure. It is safe to open it again, because
 * opening writes the last records once more.
 */
export class WriteAheadLog {
  #recovered: RecoveredLog;
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #image: LogImage;
  readonly #tail: SegmentTail;
  readonly #reader: EntryReader;
  /** The newest hard state. Its commit index may not have reached the disk. */
  #hardState: HardState;
  #oldestSegment: number;
  #isBusy = false;
  #isClosed = false;
  #failure: StorageError | null = null;

  private constructor(parts: LogParts) {
    this.#recovered = parts.recovered;
    this.#fileSystem = parts.fileSystem;
    this.#directory = parts.directory;
    this.#image = parts.image;
    this.#tail = parts.tail;
    this.#reader = parts.reader;
    this.#hardState = parts.recovered.hardState;
    this.#oldestSegment = parts.oldestSegment;
  }

  /**
   * Opens the log in a directory, or creates one. After a crash it removes an unfinished write, completes a change of
   * segments, removes unneeded files, and makes all recovered records durable. Rejects with `damaged`, `newer-format`,
   * `disk-full`, `not-writable` or `disk-failed`.
   */
  static async open(options: WriteAheadLogOptions): Promise<WriteAheadLog> {
    const { fileSystem, directory, random } = options;
    const segmentMaxBytes = options.segmentMaxBytes ?? defaultSegmentMaxBytes;
    assert(segmentMaxBytes >= segmentLeastBytes && segmentMaxBytes <= segmentLimitBytes);
    const found = await findLog(fileSystem, directory);
    for (const name of found.leftovers) {
      await removeIfPresent(fileSystem, `${directory}/${name}`).catch((error: unknown) => {
        throw toStorageError(error, 'removing', `${directory}/${name}`);
      });
    }
    const sizes = new SegmentSizes(segmentMaxBytes, options.clock);
    const tail = await SegmentTail.open({ fileSystem, directory, random, sizes }, found);
    try {
      const reader = new EntryReader(fileSystem, directory, found.image.entries);
      const cacheMaxBytes = options.recoveredCacheMaxBytes ?? defaultRecoveredCacheMaxBytes;
      const recovered = describe(found, await reader.readNewest(cacheMaxBytes));
      const oldestSegment = found.segments[0]?.header.sequence ?? 1;
      const { image } = found;
      const parts = { recovered, fileSystem, directory, image, tail, reader, oldestSegment };
      const log = new WriteAheadLog(parts);
      await log.#removeSegments();
      return log;
    } catch (error) {
      await tail.close();
      throw error;
    }
  }

  /** The content of the log when it was opened. The first write clears its `entries`, which may be large. */
  get recovered(): RecoveredLog {
    return this.#recovered;
  }

  get firstIndex(): LogIndex {
    return this.#image.entries.firstIndex;
  }

  get lastIndex(): LogIndex {
    return this.#image.entries.lastIndex;
  }

  /** The approximate size of the entries on the disk. */
  get entryBytes(): number {
    return this.#image.entries.bytes;
  }

  /** The first of the newest entries that together take at most about `maxBytes`; `lastIndex` + 1 if there is none. */
  firstWithin(maxBytes: number): LogIndex {
    return this.#image.entries.firstWithin(maxBytes);
  }

  /**
   * Executes a list of writes in order, with one write to the file and one sync (and one more of each if a segment is
   * full). All are durable when the promise resolves. If no write of the list needs a sync, nothing is written, and the
   * commit index goes to the disk with the next write that does.
   *
   * An entry at an existing index replaces that entry and all after it. The term of an entry may not exceed that of the
   * hard state. After a crash the log may contain the first part of the list: for each write first its term and vote,
   * then its entries, and at the end the last commit index.
   *
   * Rejects with `disk-full`, `not-writable` or `disk-failed`, and so do all later calls.
   */
  async append(writes: readonly LogWrite[]): Promise<void> {
    this.#refuseIfUnusable();
    assert(!this.#isBusy, 'two writes to the log at a time');
    const position = { hardState: this.#hardState, lastIndex: this.#image.entries.lastIndex };
    let sync = false;
    for (const write of writes) {
      checkWrite(write, position, this.#image);
      sync ||= write.sync;
    }
    if (sync) await this.#exclusively(() => this.#write(writes, position));
    this.#hardState = position.hardState;
  }

  /**
   * Reads entries from `first` to `last`, but stops after the entry with which their data reaches `maxBytes`. It
   * returns at least one. `last` must not exceed `lastIndex`. Appends that run meanwhile have no effect. The data of
   * each entry has its own memory.
   *
   * Rejects with `compacted` if the log no longer contains `first`, with `damaged`, or with `disk-failed`.
   */
  async read(first: LogIndex, last: LogIndex, maxBytes: number): Promise<readonly Entry[]> {
    this.#refuseIfUnusable();
    return this.#reader.read(first, last, maxBytes);
  }

  /**
   * Records that `snapshot` is durable and that the entries up to `index` are no longer needed. Then deletes the
   * segments that contain only such entries. `index` is at most that of the snapshot.
   *
   * If the log does not contain the snapshot's last entry, the snapshot came from a leader and replaces the whole log
   * (Raft, section 7). Then `index` must be that of the snapshot.
   *
   * Rejects as `append` does.
   */
  async removeThrough(index: LogIndex, snapshot: SnapshotDescription): Promise<void> {
    this.#refuseIfUnusable();
    assert(!this.#isBusy, 'two writes to the log at a time');
    const marker = this.#planRemoval(index, snapshot);
    await this.#exclusively(() => this.#remove(marker));
  }

  /**
   * Writes the commit index once more and closes the files. That record proves to the next start that all earlier ones
   * were durable. After a failure it only closes the files.
   */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    assert(!this.#isBusy, 'the log is closed while it is being written');
    this.#isClosed = true;
    await this.#reader.settled();
    try {
      if (this.#failure !== null) return;
      this.#tail.begin();
      this.#tail.writer.commit(this.#hardState.commit);
      if (!this.#tail.fits) await this.#tail.carryOver();
      await this.#tail.flush();
    } finally {
      await this.#tail.close();
    }
  }

  async #write(writes: readonly LogWrite[], last: AppendPosition): Promise<void> {
    const tail = this.#tail;
    const { writer } = tail;
    let { term, vote } = this.#hardState;
    let { lastIndex } = this.#image.entries;
    tail.begin();
    for (const { hardState, entries } of writes) {
      if (hardState !== null && (hardState.term !== term || hardState.vote !== vote)) {
        ({ term, vote } = hardState);
        writer.vote(term, vote);
        if (!tail.fits) await tail.carryOver();
      }
      const first = entries[0];
      if (first === undefined) continue;
      if (first.index <= lastIndex) {
        writer.truncate(first.index);
        if (!tail.fits) await tail.carryOver();
      }
      for (const entry of entries) {
        writer.entry(entry);
        if (!tail.fits) await tail.carryOver();
      }
      lastIndex = (first.index + entries.length - 1) as LogIndex;
    }
    // Write the commit index after the entries. Otherwise a torn write could apply it to the entries that they replace.
    if (last.hardState.commit > this.#image.hardState.commit) {
      writer.commit(last.hardState.commit);
      if (!tail.fits) await tail.carryOver();
    }
    await tail.flush();
  }

  /** Checks the arguments of `removeThrough`, and creates the record. */
  #planRemoval(index: LogIndex, snapshot: SnapshotDescription): SnapshotMarker {
    const { entries } = this.#image;
    assert(snapshot.index >= (this.#image.snapshot?.index ?? 0), 'an older snapshot follows a newer one');
    assert(index <= snapshot.index, `entries up to ${index} are in no snapshot`);
    assert(index >= entries.firstIndex - 1, `entries up to ${index} have been removed already`);
    if (entries.termAt(snapshot.index) === snapshot.term) {
      const removedTerm = entries.termAt(index);
      assert(removedTerm !== null);
      return { removedThrough: index, removedTerm, reset: false, snapshot };
    }
    assert(index === snapshot.index, 'a snapshot that replaces the log removes all entries up to its own');
    assert(snapshot.index > this.#hardState.commit, 'a snapshot contradicts committed entries');
    return { removedThrough: index, removedTerm: snapshot.term, reset: true, snapshot };
  }

  async #remove(marker: SnapshotMarker): Promise<void> {
    const { writer } = this.#tail;
    this.#tail.begin();
    writer.snapshot(marker);
    if (!this.#tail.fits) await this.#tail.carryOver();
    await this.#tail.flush();
    const { commit } = this.#image.hardState;
    if (commit > this.#hardState.commit) this.#hardState = { ...this.#hardState, commit };
    // Wait for current reads, which may need a segment that is deleted. New reads cannot.
    await this.#reader.settled();
    await this.#removeSegments();
  }

  /** Deletes the oldest segments, as far as they contain no current entry. */
  async #removeSegments(): Promise<void> {
    const needed = this.#image.entries.oldestSegment ?? this.#tail.sequence;
    if (this.#oldestSegment === needed) return;
    try {
      for (; this.#oldestSegment < needed; this.#oldestSegment += 1) {
        await removeIfPresent(this.#fileSystem, `${this.#directory}/${segmentName(this.#oldestSegment)}`);
      }
      await this.#fileSystem.syncDirectory(this.#directory);
    } catch (error) {
      throw toStorageError(error, 'removing segments from', this.#directory);
    }
  }

  async #exclusively(work: () => Promise<void>): Promise<void> {
    this.#isBusy = true;
    if (this.#recovered.entries.length > 0) this.#recovered = { ...this.#recovered, entries: [] };
    try {
      await work();
    } catch (error) {
      this.#failure = toStorageError(error, 'writing', this.#directory);
      // Throw a broken invariant unchanged.
      throw error;
    } finally {
      this.#isBusy = false;
    }
  }

  #refuseIfUnusable(): void {
    if (this.#failure !== null) throw this.#failure;
    if (this.#isClosed) throw new StorageError('closed', `the log in ${this.#directory} is closed`);
  }
}

type LogParts = {
  readonly recovered: RecoveredLog;
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly image: LogImage;
  readonly tail: SegmentTail;
  readonly reader: EntryReader;
  readonly oldestSegment: number;
};

function describe(found: FoundLog, entries: readonly Entry[]): RecoveredLog {
  const { image, tornTail } = found;
  const { firstIndex, lastIndex, previousTerm, terms, configurations } = image.entries;
  const { hardState, snapshot } = image;
  return {
    hardState,
    entries,
    firstIndex,
    lastIndex,
    previousTerm,
    terms: [...terms],
    configurations: [...configurations],
    snapshot,
    tornTail,
  };
}
