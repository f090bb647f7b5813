/**
 * The reason why a snapshot cannot be installed.
 *
 * - `newer-format`: a later release made it.
 * - `damaged`: its content is invalid or incomplete.
 */
export type SnapshotErrorCode = 'newer-format' | 'damaged';

/** The error of a snapshot whose content cannot be installed. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
  readonly code: SnapshotErrorCode;

  constructor(code: SnapshotErrorCode, message: string, options: { cause?: unknown } = {}) {
    super(message, options);
    this.code = code;
  }
}
