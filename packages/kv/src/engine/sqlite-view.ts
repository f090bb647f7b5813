import { availableParallelism } from 'node:os';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import type { EngineView, Fact, PositionedRecord } from './engine.ts';
import { type RecordsOfState, RecordThread } from './record-thread.ts';
import { sqliteError } from './sqlite-error.ts';

const busyTimeoutMs = 5000;
/** A row that earlier releases wrote to cause a flush. It is not a metadata entry. */
const syncRowName = 'synced';
/** Reading less than this takes no longer than the start of a thread. */
const threadMinRecords = 50_000;

/** `records` reads so many at a time. Those that are longer than `joinedMaxBytes` it reads one by one. */
const joinedRecords = 128;
const joinedMaxBytes = 8192;
/**
 * Reads several records as one row: their positions and lengths, and the bytes of all that are short. A buffer costs V8
 * more than SQLite needs for the record in it.
 */
const joinRecords = `
  SELECT json_group_array(position), json_group_array(headerBytes), json_group_array(valueBytes),
    CAST(group_concat(bytes, '') AS BLOB)
  FROM (
    SELECT position, length(header) AS headerBytes, length(value) AS valueBytes,
      iif(length(header) + length(value) <= ${joinedMaxBytes}, header || value, '') AS bytes
    FROM record WHERE position >= ? AND position < ? ORDER BY position LIMIT ${joinedRecords})`;
type JoinedRecords = [positions: string, headerBytes: string, valueBytes: string, bytes: Uint8Array | null];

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

  *headers(firstPosition = 1): Iterable<{ readonly position: number; readonly header: Uint8Array }> {
    // Reading several rows at once is a third faster, and headers are small.
    const query = 'SELECT position, header FROM record WHERE position >= ? ORDER BY position LIMIT 500';
    const statement = asArrays(this.#prepare(query));
    let next = firstPosition;
    for (;;) {
      const rows = this.#guard(() => statement.all(next)) as unknown as [number, Uint8Array][];
      if (rows.length === 0) return;
      for (const [position, header] of rows) {
        yield { position, header };
        next = position + 1;
      }
    }
  }

  *records(firstPosition = 1, endPosition = Number.MAX_SAFE_INTEGER): Iterable<PositionedRecord> {
    const join = asArrays(this.#prepare(joinRecords));
    const read = asArrays(this.#prepare('SELECT header, value FROM record WHERE position = ?'));
    let next = firstPosition;
    for (;;) {
      const row = this.#guard(() => join.get(next, endPosition)) as unknown as JoinedRecords;
      const bytes = row[3] ?? new Uint8Array(0);
      const positions = JSON.parse(row[0]) as number[];
      const headerLengths = JSON.parse(row[1]) as number[];
      const valueLengths = JSON.parse(row[2]) as number[];
      if (positions.length === 0) return;
      let at = 0;
      for (let index = 0; index < positions.length; index++) {
        const position = positions[index] as number;
        const headerBytes = headerLengths[index] as number;
        const valueBytes = valueLengths[index] as number;
        next = position + 1;
        if (headerBytes + valueBytes > joinedMaxBytes) {
          const [header, value] = this.#guard(() => read.get(position)) as unknown as [
            Uint8Array,
            Uint8Array,
          ];
          yield { position, header, value };
          continue;
        }
        const valueAt = at + headerBytes;
        const end = valueAt + valueBytes;
        yield { position, header: bytes.subarray(at, valueAt), value: bytes.subarray(valueAt, end) };
        at = end;
      }
    }
  }

  encodeInThread(state: RecordsOfState): RecordThread | null {
    if (availableParallelism() === 1 || state.nextPosition < threadMinRecords) return null;
    const thread = RecordThread.start(this.#file, state);
    this.#threads.add(thread);
    void thread.ended.then(() => this.#threads.delete(thread));
    return thread;
  }

  #prepare(query: string): StatementSync {
    return this.#guard(() => this.#database.prepare(query));
  }

  #guard<Result>(work: () => Result): Result {
    try {
      return work();
    } catch (error) {
      throw sqliteError(error, this.#file);
    }
  }

  close(): void {
    this.#database.close();
    this.released?.();
  }
}

/** Arrays are faster than objects. */
export function asArrays(statement: StatementSync): StatementSync {
  statement.setReturnArrays(true);
  return statement;
}
