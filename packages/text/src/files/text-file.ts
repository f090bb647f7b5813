import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { isError } from '@quorate/protocol/realms';

export type TextFileOptions = {
  /** Makes the error for a file that is not text. `problem` completes a sentence that begins with the file's name. */
  readonly refuse: (problem: string) => Error;
  /** Turns invalid bytes into U+FFFD, so that a comment may be in Latin-1. The caller must refuse U+FFFD in a value. */
  readonly allowsInvalidBytes?: boolean;
};

/** Completes a sentence that begins with the name of a file, or with a place in it. */
export const notUtf8 = 'has bytes that are not UTF-8; save the whole file as UTF-8';

/**
 * The decoder for a file or stream that begins with these bytes. As in `decode` of the WHATWG Encoding Standard, a byte
 * order mark names the encoding, and text without one is UTF-8.
 */
export function decoderFor(start: Uint8Array, { fatal = false } = {}): InstanceType<typeof TextDecoder> {
  return new TextDecoder(getBOMEncoding(start) ?? 'utf-8', { fatal });
}

/**
 * Decodes a file that a person has written, whole or in pieces. Its lines then end with `\n`, and lose the byte order marks
 * that concatenated files leave at their start.
 */
export class TextFileDecoder {
  readonly #options: TextFileOptions;
  #decoder: InstanceType<typeof TextDecoder> | null = null;
  #start: Uint8Array = new Uint8Array();
  /** The character before the next piece, which may begin with the rest of a line end or with a mark. */
  #previous = '\n';

  constructor(options: TextFileOptions) {
    this.#options = options;
  }

  /** As in `TextDecoder`, `stream` says that more pieces follow. */
  decode(piece: Uint8Array, { stream = false } = {}): string {
    const { refuse, allowsInvalidBytes = false } = this.#options;
    const bytes = this.#start.length === 0 ? piece : Uint8Array.from([...this.#start, ...piece]);
    // The byte order mark of UTF-16 has two bytes. To wait for more would block a program that waits for the answer to its line.
    const isTooShort = stream && this.#decoder === null && bytes.length < 2;
    this.#start = Uint8Array.from(isTooShort ? bytes : []);
    if (isTooShort) return '';
    this.#decoder ??= decoderFor(bytes, { fatal: !allowsInvalidBytes });
    let text: string;
    try {
      text = this.#previous + this.#decoder.decode(bytes, { stream });
    } catch (error) {
      throw isError(error) && error.name === 'TypeError' ? refuse(notUtf8) : error;
    }
    // UTF-16 without its mark is valid UTF-8, and would be taken for a password or for an unknown option.
    if (text.includes('\0'))
      throw refuse(
        'has NUL characters, so it is binary, or UTF-16 without a byte order mark; save the whole file as UTF-8',
      );
    text = text.replaceAll(/([\r\n])\ufeff+/g, '$1');
    this.#previous = text.slice(-1);
    return text.replaceAll(/\r\n?/g, '\n').slice(1);
  }
}

/** Decodes a whole file with a `TextFileDecoder`. */
export function decodeTextFile(bytes: Uint8Array, options: TextFileOptions): string {
  return new TextFileDecoder(options).decode(bytes);
}
