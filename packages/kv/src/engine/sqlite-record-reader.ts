import type { DatabaseSync, StatementSync } from 'node:sqlite';
import type { PositionedRecord, StoredRecord } from './engine.ts';
import { EngineError } from './engine-error.ts';

/** Longer records are read one by one, because joining copies them. */
const joinedMaxBytes = 8192;
const digitZero = 0x30;
const comma = 0x2c;
const noBytes = new Uint8Array(0);

/**
 * Returns several records as one buffer, because allocating a buffer costs V8 more than reading a record costs SQLite.
 * Each record has its position and the lengths of its header and value, as decimal numbers that end with commas, and
 * then its bytes if it is short. The second column counts the rows that are left out, because damage has made them
 * NULL. With a bare `LIMIT ?`, SQLite would compile the statement again for each use.
 */
const joinRecords = (value: string): string => `
  SELECT CAST(group_concat(bytes, '') AS BLOB), sum(isMissing) FROM (
    SELECT octet_length(header) + octet_length(${value}) IS NULL AS isMissing,
      position || ',' || octet_length(header) || ',' || octet_length(${value}) || ',' ||
      iif(octet_length(header) + octet_length(${value}) <= ${joinedMaxBytes}, header || ${value}, '') AS bytes
    FROM record WHERE position >= ? AND position < ? ORDER BY position LIMIT +?)`;

/** Reads records through one connection. Its methods throw the errors of SQLite, or an EngineError. */
export class SqliteRecordReader {
  readonly #file: string;
  readonly #readOne: StatementSync;
  readonly #join: StatementSync;

  /** With `headers`, the values are not read, and are empty. */
  constructor(database: DatabaseSync, file: string, parts: 'records' | 'headers' = 'records') {
    const value = parts === 'records' ? 'value' : "x''";
    this.#file = file;
    // Cast to BLOB, because damage may have turned a column into text. The checksum sees the same raw bytes.
    const readOne = `SELECT CAST(header AS BLOB), CAST(${value} AS BLOB) FROM record WHERE position = ?`;
    this.#readOne = asArrays(database.prepare(readOne));
    this.#join = asArrays(database.prepare(joinRecords(value)));
  }

  read(position: number): StoredRecord | null {
    const row = this.#readOne.get(position) as [Uint8Array, Uint8Array] | undefined;
    return row === undefined ? null : { header: row[0], value: row[1] };
  }

  /** The first records from a position on. Long records are read lazily, so iterate within the same transaction. */
  *readFrom(first: number, maxRecords: number, end = Infinity): Iterable<PositionedRecord> {
    const row = this.#join.get(first, end, maxRecords);
    const [bytes, missing] = row as unknown as [Uint8Array | null, number | null];
    if (missing !== null && missing > 0) throw this.#damaged(first);
    if (bytes === null) return;
    let at = 0;
    const nextNumber = (): number => {
      let number = 0;
      for (let byte = bytes[at++] ?? comma; byte !== comma; byte = bytes[at++] ?? comma) {
        number = number * 10 + byte - digitZero;
      }
      return number;
    };
    while (at < bytes.length) {
      const position = nextNumber();
      if (!Number.isSafeInteger(position)) throw this.#damaged(first);
      const headerBytes = nextNumber();
      const valueBytes = nextNumber();
      if (headerBytes + valueBytes > joinedMaxBytes) {
        const record = this.read(position);
        if (record === null) throw this.#damaged(position);
        yield { position, header: record.header, value: record.value };
        continue;
      }
      const valueAt = at + headerBytes;
      const header = bytes.subarray(at, valueAt);
      at = valueAt + valueBytes;
      yield { position, header, value: valueBytes === 0 ? noBytes : bytes.subarray(valueAt, at) };
    }
  }

  #damaged(position: number): EngineError {
    const message = `${this.#file} has a damaged record at or after position ${position}`;
    return new EngineError('damaged', message, { path: this.#file });
  }
}

/** Arrays are faster than objects. */
export function asArrays(statement: StatementSync): StatementSync {
  statement.setReturnArrays(true);
  return statement;
}
