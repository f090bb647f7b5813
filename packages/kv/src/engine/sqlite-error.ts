import { isError } from '@quorate/protocol/realms';
import { diskFull, EngineError, type EngineErrorCode } from './engine-error.ts';

/** The errors for SQLite's primary result codes, which are the low byte of its extended ones. */
const engineCodes: Readonly<Record<number, EngineErrorCode>> = {
  3: 'not-writable', // SQLITE_PERM
  5: 'locked', // SQLITE_BUSY
  6: 'locked', // SQLITE_LOCKED
  8: 'not-writable', // SQLITE_READONLY
  11: 'damaged', // SQLITE_CORRUPT
  13: 'disk-full', // SQLITE_FULL
  14: 'not-writable', // SQLITE_CANTOPEN
  26: 'damaged', // SQLITE_NOTADB
};

/** SQLite reports a full disk also as SQLITE_IOERR or SQLITE_CANTOPEN, when it opens the files beside the database. */
const hints: Readonly<Record<number, string>> = {
  10: '; check that the disk works and has space, then start the member again',
  14: '; check that the directory is writable and the disk has space, and that the process may open more files, then start the member again',
};

/** Converts an error of SQLite into an EngineError. Returns other errors unchanged. */
export function sqliteError(error: unknown, file: string): Error {
  if (!isError(error)) {
    return new EngineError('failed', `${file} cannot be used`, { path: file, cause: error });
  }
  if (error instanceof EngineError || !('errcode' in error) || typeof error.errcode !== 'number') {
    return error;
  }
  const primary = error.errcode & 0xff;
  const code = engineCodes[primary] ?? 'failed';
  if (code === 'disk-full') return diskFull(file, error);
  return new EngineError(code, `${file}: ${error.message}${hints[primary] ?? ''}`, {
    path: file,
    cause: error,
  });
}
