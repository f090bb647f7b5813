import type { ObjectContent } from './bucket.ts';

/** Compresses objects, encrypts them if there is a key, and binds them to their names (FORMAT.md, "Envelope"). */
export interface Sealer {
  /** False if anybody can read what `seal` returns. */
  readonly hasKey: boolean;
  /** The bytes to store under `name`. An error of `content` is passed on. */
  seal(name: string, content: ObjectContent): AsyncIterable<Uint8Array>;
  /**
   * The content of a stored object. Each piece is checked before it is returned, but only the end shows that none is missing.
   * Fails with a BackupError `damaged`, `key` or `newer-format`, or with an error of `sealed`.
   */
  open(name: string, sealed: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
  /**
   * Whether a stored object is encrypted, with whichever key. Reads only its header. Rejects with a BackupError `damaged` or
   * `newer-format`, or with an error of `sealed`.
   */
  isEncrypted(name: string, sealed: AsyncIterable<Uint8Array>): Promise<boolean>;
}
