import { type Command, refused, type RefusedCommand, type StorageHead } from './command.ts';

/**
 * What a command line means. After the line of a storage command comes its data, which is skipped if the command is
 * refused.
 */
export type ParsedLine =
  | Command
  | { readonly kind: 'storage-head'; readonly head: StorageHead; readonly dataBytes: number }
  | { readonly kind: 'skip'; readonly refusal: RefusedCommand; readonly dataBytes: number };

/** The longest key in bytes. */
export const keyMaxBytes = 250;

/** The largest valid data length. If a command states a larger length, it is refused and no data is skipped. */
export const dataMaxBytes = 2 ** 31 - 3;

export const unknownCommand: RefusedCommand = refused('ERROR');
export const badFormat = 'CLIENT_ERROR bad command line format';
