import { isError } from '@quorate/protocol/realms';

/**
 * The errors of an engine.
 *
 * - `disk-full`: there is no space for a commit.
 * - `not-writable`: the directory or the file is missing or not writable.
 * - `locked`: another process uses the file.
 * - `damaged`: the content of the file is invalid.
 * - `newer-format`: a later release wrote the file.
 * - `failed`: any other error.
 */
export type EngineErrorCode = 'disk-full' | 'not-writable' | 'locked' | 'damaged' | 'newer-format' | 'failed';

/** An operating error of an engine. The store cannot be used after it. */
export class EngineError extends Error {
  override readonly name = 'EngineError';
  readonly code: EngineErrorCode;
  /** The file or directory in question, if there is one. */
  readonly path: string | null;

  constructor(code: EngineErrorCode, message: string, options: { path?: string; cause?: unknown } = {}) {
    super(message, options.cause === undefined ? {} : { cause: options.cause });
    this.code = code;
    this.path = options.path ?? null;
  }
}

/** Creates the error for a full disk. */
export function diskFull(path: string, cause?: unknown): EngineError {
  const reason = isError(cause) ? ` (${cause.message})` : '';
  return new EngineError(
    'disk-full',
    `no space left on the disk for ${path}: free some space, then start the member again; nothing acknowledged is lost${reason}`,
    { path, cause },
  );
}
