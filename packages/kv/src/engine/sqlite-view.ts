import { availableParallelism } from 'node:os';
import { DatabaseSync } from 'node:sqlite';
import type { EngineView, Fact, PositionedRecord } from './engine.ts';
import { type RecordsOfState, RecordThread } from './record-thread.ts';
import { sqliteError } from './sqlite-error.ts';
import { asArrays, SqliteRecordReader } from './sqlite-record-reader.ts';

const busyTimeoutMs = 5000;
/** A row that earlier releases wrote to cause a flush. It is not a metadata entry. */
const syncRowName = 'synced';
/** Reading fewer records takes no longer than starting a thread. */
const threadMinRecords = 50_000;
const recordsPerRead = 128;

/** A separate connection whose read transaction sees one state of the database. */
export class SqliteView implements EngineView {
  /** Called when the view is closed. */
  released: (() => void) | null = null;
  readonly #file: string;
  readonly #database: DatabaseSync;
  readonly #metadata: readonly Fact[];
  readonly #threads: Set<RecordThread>;

  /** Adds the threads that it starts to `threads`. Each removes itself when it ends. */
  static open(file: string, threads: Set<RecordThread>): SqliteView {
    let database: DatabaseSync | null = null;
    try {
      database = new DatabaseSync(file, { readOnly: true, timeout: busyTimeoutMs });
      database.exec('BEGIN');
      // The transaction sees the state at its first read, so read the metadata entries now.
      const facts = database.prepare('SELECT name, content FROM fact WHERE name <> ?');
      const rows = asArrays(facts).all(syncRowName) as unknown as [string, Uint8Array][];
      const metadata = rows.map(([name, content]) => ({ name, content }));
      return new SqliteView(file, database, metadata, threads);
    } catch (error) {
      database?.close();
      throw sqliteError(error, file);
    }
  }

  private constructor(
    file: string,
    database: DatabaseSync,
    metadata: readonly Fact[],
    threads: Set<RecordThread>,
  ) {
    this.#file = file;
    this.#database = database;
    this.#metadata = metadata;
    this.#threads = threads;
  }

  facts(): readonly Fact[] {
    return this.#metadata;
  }

  headers(firstPosition = 1): Iterable<{ readonly position: number; readonly header: Uint8Array }> {
    return this.#read('headers', firstPosition);
  }

  records(firstPosition = 1, endPosition?: number): Iterable<PositionedRecord> {
    return this.#read('records', firstPosition, endPosition);
  }

  encodeInThread(state: RecordsOfState): RecordThread | null {
    if (availableParallelism() === 1 || state.nextPosition < threadMinRecords) return null;
    const thread = RecordThread.start(this.#file, state);
    this.#threads.add(thread);
    void thread.ended.then(() => this.#threads.delete(thread));
    return thread;
  }

  *#read(parts: 'records' | 'headers', first: number, end?: number): Iterable<PositionedRecord> {
    try {
      const reader = new SqliteRecordReader(this.#database, this.#file, parts);
      for (let from = -1, next = first; next !== from; ) {
        from = next;
        for (const record of reader.readFrom(from, recordsPerRead, end)) {
          next = record.position + 1;
          yield record;
        }
      }
    } catch (error) {
      throw sqliteError(error, this.#file);
    }
  }

  close(): void {
    this.#database.close();
    this.released?.();
  }
}
