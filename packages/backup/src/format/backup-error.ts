import { carryAdvice, type Wording } from '@quorate/text';

/**
 * - `damaged`: an object is cut, altered, or under another name than it was written with.
 * - `missing`: an object or a part of a chain is not there.
 * - `key`: the key is wrong, absent, or given for an object that is not encrypted.
 * - `newer-format`: a newer release wrote the object.
 * - `moment`: the backup does not have the moment that was asked for.
 * - `ambiguous`: several clusters or timelines have that moment.
 */
export type BackupErrorCode = 'damaged' | 'missing' | 'key' | 'newer-format' | 'moment' | 'ambiguous';

/** Something is wrong with what a bucket holds, or with what was asked of it. */
export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly code: BackupErrorCode;

  constructor(code: BackupErrorCode, message: Wording, options?: ErrorOptions) {
    super(String(message), options);
    carryAdvice(this, message);
    this.code = code;
  }
}

export function damagedObject(name: string, found: string): BackupError {
  return new BackupError('damaged', `the object ${name} is damaged: ${found}`);
}
