import type { EngineBatch } from '../engine.ts';
import { fileSystemError } from '../engine-directory.ts';
import { EngineError } from '../engine-error.ts';
import { type Commit, encodeCommit, hasAllItems, lengthsOf } from './commit-format.ts';
import type { EngineFiles } from './engine-files.ts';
import { manifestName, readManifest, writeManifest } from './manifest.ts';
import { Segment, segmentIdsIn, segmentName } from './segment.ts';

/** A larger commit gets a buffer of its own instead of the reused one. */
const keptBufferMaxBytes = 4 * 1024 * 1024;

/** Is told of each commit in the order of the log, when it is recovered or appended. */
export interface CommitListener {
  committed(commit: Commit, segmentId: number, offset: number): void;
}

/** The commits of an engine, in a sequence of files. FORMAT.md has the rules of durability. All errors are EngineErrors. */
export class SegmentLog {
  /** By id, the oldest first. */
  readonly segments = new Map<number, Segment>();
  /** The total bytes of `segments`, and the bytes appended since the last request for a sync. */
  length = 0;
  unsyncedBytes = 0;
  readonly #files: EngineFiles;
  readonly #listener: CommitListener;
  /** Null if the next commit begins a segment. */
  #tail: Segment | null = null;
  /** Segments to delete once the manifest no longer lists them, and no view or read holds them. */
  #retired: Segment[] = [];
  #lastId = 0;
  #link = 0;
  #isChanged = true;
  #buffer = new Uint8Array(0);
  #syncing: Promise<void> = Promise.resolve();
  #isSyncWaiting = false;
  /** A failed flush is permanent, because the content of the disk is unknown after it. */
  #failure: EngineError | null = null;

  constructor(files: EngineFiles, listener: CommitListener) {
    this.#files = files;
    this.#listener = listener;
  }

  get tailLength(): number {
    return this.#tail?.length ?? 0;
  }

  get retiredBytes(): number {
    return this.#retired.reduce((sum, { length }) => sum + length, 0);
  }

  /** Whether an open view prevents the deletion of a cleaned segment. */
  get waitsForView(): boolean {
    return this.#retired.some(({ views }) => views > 0);
  }

  /** Reads the files. With the mode `read` it changes none, and only `closeFiles` may follow. */
  recover(mode: 'read' | 'write'): void {
    try {
      const names = this.#files.list();
      const ids = segmentIdsIn(names);
      this.#readDurable(names.includes(manifestName), ids, mode);
      if (this.#tail !== null) this.#readUndurable(this.#tail, mode);
      const lastListedId = this.#tail?.id ?? 0;
      for (const id of ids.filter((each) => !this.segments.has(each))) {
        const segment = new Segment(this.#files, id, mode);
        this.#retired.push(segment);
        if (id > lastListedId) this.#readUndurable(segment, mode);
        if (segment.length > 0) this.#add(this.#retired.pop() ?? segment);
      }
      this.#lastId = ids.at(-1) ?? 0;
      // Never overwrite a torn commit: the stale bytes after it could pass for the continuation of a new commit.
      if (this.#tail?.id !== this.#lastId || this.#tail.file.size() > this.#tail.length) this.#tail = null;
    } catch (error) {
      this.closeFiles();
      throw this.#toEngineError(error);
    }
  }

  /** After an error nothing has changed, and the next commit takes the place of this one. */
  append(batch: EngineBatch): void {
    this.check();
    const { table, whole } = lengthsOf(batch);
    if (whole > this.#buffer.length && whole <= keptBufferMaxBytes)
      this.#buffer = new Uint8Array(whole + (whole >> 2));
    const bytes = whole <= this.#buffer.length ? this.#buffer.subarray(0, whole) : new Uint8Array(whole);
    const commit = encodeCommit(batch, this.#link, table, bytes);
    const tail = this.#tail ?? this.beginSegment();
    try {
      tail.file.write(bytes, tail.length);
    } catch (error) {
      throw this.#toEngineError(error);
    }
    this.unsyncedBytes += whole;
    this.#accept(tail, commit);
  }

  beginSegment(): Segment {
    try {
      return this.#add(new Segment(this.#files, (this.#lastId += 1), 'create'));
    } catch (error) {
      throw this.#toEngineError(error);
    }
  }

  /**
   * Gives up the oldest segment, which must not be the only one. Its removal rows can be dropped, because they affect
   * no item in a later segment.
   */
  retire(segment: Segment): void {
    this.segments.delete(segment.id);
    this.length -= segment.length;
    this.#retired.push(segment);
    this.#isChanged = true;
    this.syncSoon();
  }

  /** Makes all commits durable, and removes the files that nothing needs then. A failure is thrown by the next call. */
  syncSoon(): void {
    this.unsyncedBytes = 0;
    if (this.#isSyncWaiting) return;
    this.#isSyncWaiting = true;
    this.#syncing = this.#syncing
      .then(async () => this.#flush())
      .catch((error: unknown) => void (this.#failure = this.#toEngineError(error)));
  }

  async sync(): Promise<void> {
    this.syncSoon();
    await this.#syncing;
    this.check();
  }

  /** Throws if a flush has failed, or the files are closed. */
  check(): void {
    if (this.#failure !== null) throw this.#failure;
  }

  closeFiles(): void {
    for (const { file } of [...this.segments.values(), ...this.#retired.splice(0)]) file.close();
    this.segments.clear();
    this.#failure ??= new EngineError('failed', `the engine in ${this.#files.directory} is closed`);
  }

  #readDurable(hasManifest: boolean, ids: readonly number[], mode: 'read' | 'write'): void {
    if (!hasManifest && (ids[0] ?? 1) > 1) throw this.#missing(manifestName);
    if (!hasManifest) return;
    const { link, segments } = readManifest(this.#files);
    for (const { id, length } of segments) {
      if (!ids.includes(id)) throw this.#missing(segmentName(id));
      const segment = this.#add(new Segment(this.#files, id, mode));
      for (const commit of segment.commitsUpTo(Math.min(length, segment.file.size()))) {
        if (this.length > 0 && commit.previous !== this.#link) break;
        this.#accept(segment, commit);
      }
      if (segment.length < length) segment.reportDamage(segment.length);
      segment.durableLength = length;
    }
    if (this.length > 0 && this.#link !== link) this.#tail?.reportDamage(this.#tail.length);
    this.#link = link;
  }

  /** Takes the commits that are whole and continue the log. */
  #readUndurable(segment: Segment, mode: 'read' | 'write'): void {
    for (const end = segment.file.size(); ; ) {
      const commit = segment.commitAt(segment.length, end);
      if (commit?.previous !== this.#link) return;
      const read = (): Uint8Array | null => {
        const found = segment.bytesAt(segment.length, commit.length);
        found.set(commit.table);
        return hasAllItems(commit, found) ? found : null;
      };
      const bytes = read() ?? read();
      if (bytes === null) return;
      // Rewrite the commit: after a failed flush, the page cache may hold bytes that no later flush would write.
      if (mode === 'write') segment.file.write(bytes, segment.length);
      this.#accept(segment, commit);
    }
  }

  #add(segment: Segment): Segment {
    this.segments.set(segment.id, segment);
    return (this.#tail = segment);
  }

  #accept(segment: Segment, commit: Commit): void {
    this.#listener.committed(commit, segment.id, segment.length);
    segment.length += commit.length;
    this.length += commit.length;
    this.#link = commit.link;
    this.#isChanged = true;
  }

  async #flush(): Promise<void> {
    this.#isSyncWaiting = false;
    if (this.#failure !== null) return;
    const removable = this.#retired.filter(({ isHeld }) => !isHeld);
    if (this.#isChanged) {
      this.#isChanged = false;
      const link = this.#link;
      const segments = Array.from(this.segments.values(), (segment) => ({
        id: segment.id,
        length: segment.length,
        segment,
      }));
      for (const { segment, length } of segments) {
        if (segment.durableLength < length) await segment.file.sync();
        segment.durableLength = length;
      }
      // A deleted file can still be written and flushed through its descriptor.
      const ids = segmentIdsIn(this.#files.list());
      for (const { id } of segments) if (!ids.includes(id)) throw this.#missing(segmentName(id));
      await writeManifest(this.#files, { link, segments });
    }
    this.#retired = this.#retired.filter((segment) => !removable.includes(segment));
    for (const { file } of removable) file.close();
    for (const { id } of removable) await this.#files.remove(segmentName(id));
    // A later process may use these names again.
    if (removable.length > 0) await this.#files.syncDirectory();
  }

  #missing(name: string): EngineError {
    const path = `${this.#files.directory}/${name}`;
    return new EngineError('damaged', `${path} is missing`, { path });
  }

  #toEngineError(error: unknown): EngineError {
    return error instanceof EngineError ? error : fileSystemError(error, this.#files.directory);
  }
}
