/**
 * The errors of a data directory. Each message says what was found, what was expected, and what to do.
 *
 * - `locked`: another running process uses the data directory.
 * - `wrong-cluster`, `wrong-member`: the data directory belongs to another cluster or member.
 * - `newer-format`: a newer version of Quorate wrote it.
 * - `damaged`: durable bytes have changed or are missing. Nothing was modified.
 * - `disk-full`: no space is left. Nothing acknowledged is lost; free space, then start again.
 * - `not-writable`: there is no permission, or the file system is read-only.
 * - `disk-failed`: another disk operation failed. After a failed write or sync it is unknown what is on the disk, so
 *   the log refuses all further calls.
 * - `compacted`: the requested entries are no longer in the log (see `WriteAheadLog.removeThrough`).
 * - `closed`: the log was closed.
 * - `not-empty`: a directory that must be empty is not. Nothing was modified.
 */
export type StorageErrorCode =
  | 'locked'
  | 'wrong-cluster'
  | 'wrong-member'
  | 'newer-format'
  | 'damaged'
  | 'disk-full'
  | 'not-writable'
  | 'disk-failed'
  | 'compacted'
  | 'closed'
  | 'not-empty';

/** The location and the reason of an error. `offset` is in bytes from the start of `file`. */
type StorageErrorDetail = {
  readonly file?: string;
  readonly offset?: number;
  readonly reason?: string;
  readonly holder?: string;
  readonly cause?: unknown;
};

/** An operating error of the storage. A broken invariant is an AssertionError instead. */
export class StorageError extends Error {
  override readonly name = 'StorageError';
  readonly code: StorageErrorCode;
  readonly file: string | null;
  readonly offset: number | null;
  /** The message without location and advice. */
  readonly reason: string;
  /** For the code `locked`: who holds the lock, such as `process 7`. */
  readonly holder: string | null;

  constructor(code: StorageErrorCode, message: string, detail: StorageErrorDetail = {}) {
    super(message, detail.cause === undefined ? undefined : { cause: detail.cause });
    this.code = code;
    this.file = detail.file ?? null;
    this.offset = detail.offset ?? null;
    this.reason = detail.reason ?? message;
    this.holder = detail.holder ?? null;
  }
}

/** Turns an error of a `FileSystem` call into a `StorageError`, unless it is one already. */
export function toStorageError(error: unknown, doing: string, file: string): StorageError {
  if (error instanceof StorageError) return error;
  const reason = isError(error) ? error.message : String(error);
  switch (diskErrorCode(error) ?? 'unknown') {
    case 'ENOSPC':
    case 'EDQUOT':
      return new StorageError(
        'disk-full',
        `no space left on the disk while ${doing} ${file}: free some space, then start the member again; nothing acknowledged is lost (${reason})`,
        { file, cause: error },
      );
    case 'EACCES':
    case 'EPERM':
    case 'EROFS':
      return new StorageError(
        'not-writable',
        `not permitted while ${doing} ${file}: give this user read and write access to the data directory, or choose another (${reason})`,
        { file, cause: error },
      );
    case 'EMFILE':
    case 'ENFILE':
      return new StorageError(
        'disk-failed',
        `too many files and connections are open while ${doing} ${file}: raise the limit (ulimit -n, LimitNOFILE) or find what leaves them open, then start the member again; nothing acknowledged is lost (${reason})`,
        { file, cause: error },
      );
    case 'ERR_ACCESS_DENIED':
      return new StorageError(
        'disk-failed',
        `the permission model of Node.js forbids a call while ${doing} ${file}: allow the call if Node.js has a flag for it, or run without the permission model (${reason})`,
        { file, cause: error },
      );
    default:
      return new StorageError(
        'disk-failed',
        `the disk failed while ${doing} ${file}: check the disk, then start the member again (${reason})`,
        { file, cause: error },
      );
  }
}

/** Also recognizes Node's errors under Jest, where they come from another realm and fail `instanceof Error`. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || Object.prototype.toString.call(value) === '[object Error]';
}

/** The POSIX code of a `FileSystem` error, or null. */
export function diskErrorCode(error: unknown): string | null {
  return isError(error) && 'code' in error && typeof error.code === 'string' ? error.code : null;
}

/** Creates a `damaged` error with the advice that all of them share. */
export function damaged(file: string, offset: number | null, found: string): StorageError {
  const where = offset === null ? file : `${file} at offset ${offset}`;
  return new StorageError(
    'damaged',
    `damaged data: ${where}: ${found}. Nothing was modified. Keep a copy of the data directory, look at its log with \`quorate inspect wal\`, then remove this member from the cluster and add it again with an empty directory`,
    offset === null ? { file, reason: found } : { file, offset, reason: found },
  );
}

/** Creates the error for a file whose format version is higher than `newest`, the last that this release reads. */
export function newerFormat(file: string, version: number, newest: number): StorageError {
  return new StorageError(
    'newer-format',
    `${file} has format version ${version}, and this version of Quorate reads up to ${newest}: start the member with the version that wrote it, or a newer one`,
    { file },
  );
}
