import type { Bytes } from '@quorate/client';

/*
 * Arguments of commands are strings, but a word of the shell may be any bytes. Bytes that are not valid UTF-8 are
 * represented by lone low surrogates, U+DC80 for 0x80 and so on, which valid text never contains.
 */

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const loneSurrogate = /[\udc80-\udcff]/;

/** A string that `fromByteString` turns back into exactly these bytes. */
export function toByteString(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch {
    // The bytes are not UTF-8 as a whole, so each byte above ASCII becomes a surrogate.
    return [...bytes].map((byte) => String.fromCharCode(byte < 0x80 ? byte : 0xdc00 + byte)).join('');
  }
}

/** The bytes of an argument: UTF-8, unless it is a byte string. */
export function fromByteString(text: string): Bytes {
  if (!loneSurrogate.test(text) || text.isWellFormed()) return text;
  return Uint8Array.from(text, (character) => character.charCodeAt(0) & 0xff);
}
