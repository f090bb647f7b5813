import type { IndexFile } from './index-file.ts';
import type { RecordsOfState, RecordThread } from './record-thread.ts';

/** The bytes of one record. Do not change them. */
export type StoredRecord = { readonly header: Uint8Array; readonly value: Uint8Array };

/** A record and its position, which is its number among all records that were ever written, from 1. */
export type PositionedRecord = { readonly position: number } & StoredRecord;

/** A metadata entry: a named value about the whole store, such as its revision. */
export type Fact = { readonly name: string; readonly content: Uint8Array };

/** The changes of one transaction. */
export type EngineBatch = {
  /** New records, sorted by position. All positions are higher than those in the engine. */
  readonly records: readonly PositionedRecord[];
  /** Records to remove. Missing ones are ignored. */
  readonly removedPositions: readonly number[];
  /** Metadata entries to set. */
  readonly facts: readonly Fact[];
  /** Names of metadata entries to remove, none of which is in `facts`. Missing ones are ignored. */
  readonly removedFacts: readonly string[];
};

/**
 * The state of an engine's work on its files in the background.
 *
 * - `done`: there is no restriction.
 * - `behind`: there is much to do, so postpone work for which no client waits.
 * - `finishing`: postpone commits if possible, because they would prolong the work. It takes a few flushes to the disk.
 *
 * Reads are always possible.
 */
export type EngineUpkeep = 'done' | 'behind' | 'finishing';

/**
 * Stores the records and metadata of one store. Records are only appended and removed, which makes every engine fast.
 *
 * An engine knows nothing of keys and revisions. Methods that every request needs are synchronous. Errors are
 * EngineErrors. After a failed `commit` the engine must be closed.
 */
export interface Engine {
  /** Whether the data survives the end of the process. */
  readonly isPersistent: boolean;

  /** A file for a copy of the store's index. Absent or null if the engine has none. */
  readonly indexFile?: IndexFile | null | undefined;

  /**
   * Commits a batch atomically. Committed data survives the end of the process. A power failure may lose the latest
   * commits, but never a part of a commit. If a commit is lost, so are all later ones. `sync` makes earlier commits
   * durable.
   */
  commit(batch: EngineBatch): void;

  /** The state of the engine's background work on its files. */
  readonly upkeep: EngineUpkeep;

  /** Sets the listener for background failures that lose no data. By default they are emitted as process warnings. */
  onWarning?(listener: (warning: Error) => void): void;

  /** Returns a record, which the caller may keep, or null if there is none. */
  read(position: number): StoredRecord | null;

  /** The size of a record's value, or null if there is no such record. A large value must not make it slow. */
  valueBytes(position: number): number | null;

  /** Returns the first records at or after a position, in order and at most `maxRecords`. The caller may keep them. */
  readFrom(position: number, maxRecords: number): readonly PositionedRecord[];

  /**
   * Fetches records from the disk in the background, so that it is quick to read or remove them. Resolves with a subset
   * of the records, up to `maxBytes`, and never rejects. Returns null if prefetching is not worthwhile. Not every
   * engine implements it.
   */
  readAhead?(positions: readonly number[], maxBytes: number): Promise<readonly PositionedRecord[]> | null;

  /**
   * @internal Reads the files into the page cache in the background, once. It keeps no process alive. Resolves with the
   * number of bytes read, and reports a failure as a warning. Not every engine implements it.
   */
  preload?(options: PreloadOptions): Promise<number>;

  /** Opens a view of all committed data, which later commits do not change. Close it after use. */
  openView(): EngineView;

  /** Resolves when every commit made so far is durable. Costs a flush to the disk. */
  sync(): Promise<void>;

  /** The size of the files, and the part of it that is in use, in bytes. */
  size(): { readonly totalBytes: number; readonly inUseBytes: number };

  /**
   * If much space is free, returns some of it to the file system, which takes a millisecond or two. Returns true if it
   * did; another call may then return more. New records reuse the remaining free space.
   */
  shrink(): boolean;

  /** @internal Whether `shrink` must be called before more is written, so that the size of the files stays bounded. */
  readonly isShrinkOverdue?: boolean;

  /**
   * Rewrites the files without free space while the engine stays in use, and awaits `pause` between slices. It ends only
   * when no view is open. After a crash or a rejection with an EngineError, no data is lost. Absent if there are no files.
   */
  defragment?(pause: () => Promise<void>): Promise<void>;

  /** Closes the engine, whose views must be closed. The files may be opened again when the promise resolves. */
  close(): Promise<void>;
}

/** @internal */
export type PreloadOptions = {
  readonly delayMs: number;
  /** Must not keep the process alive, and must settle when `signal` aborts. */
  sleep(ms: number, signal: AbortSignal): Promise<void>;
  /** Is called after the delay. Nothing is read if the files are larger in total. */
  availableBytes(): number;
};

/** A consistent state of an engine. */
export interface EngineView {
  /** All metadata entries, in no particular order. */
  facts(): readonly Fact[];
  /** The headers of all records from a position on, in their order. The bytes are valid until the next step. */
  headers(firstPosition?: number): Iterable<{ readonly position: number; readonly header: Uint8Array }>;
  /** Like `headers`, but with the values. */
  records(firstPosition?: number): Iterable<PositionedRecord>;
  /**
   * Encodes all records in a worker thread, which may end before it has sent them all. Returns null if a thread is not
   * worthwhile. Throws if the thread cannot start. Not every engine implements it.
   */
  encodeInThread?(state: RecordsOfState): Pick<RecordThread, 'chunks' | 'close' | 'failure'> | null;
  close(): void;
}
