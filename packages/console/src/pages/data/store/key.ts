import { shownName } from '../../../components/shown-name.ts';

/**
 * A key as a string with one character for each byte. Such strings sort like the bytes, and `btoa` makes base64 of them.
 */
export type Key = string;

const encoder = new TextEncoder();

export function keyOfBytes(bytes: Uint8Array): Key {
  let key = '';
  // A call takes only so many arguments.
  for (let start = 0; start < bytes.length; start += 8192) {
    key += String.fromCharCode(...bytes.subarray(start, start + 8192));
  }
  return key;
}

export function bytesOfKey(key: Key): Uint8Array {
  const bytes = new Uint8Array(key.length);
  for (let position = 0; position < key.length; position += 1) bytes[position] = key.charCodeAt(position);
  return bytes;
}

export function keyOfText(text: string): Key {
  return keyOfBytes(encoder.encode(text));
}

/** A key as text, with `\n`, `\t`, `\\` and `\xNN` for what is not printable, and for a space that would be hidden. */
export function shownKey(key: Key): string {
  return shownName(bytesOfKey(key));
}

const escape = /\\(?:x([0-9a-f]{2})|([\s\S]?))/gi;
const simpleEscapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', 0: '\0', '\\': '\\' };

/** Reads what `shownKey` returns, and what people type. Throws an error that says what is wrong. */
export function parseKey(text: string): Key {
  let key = '';
  let end = 0;
  for (const { 0: whole, 1: digits, 2: letter = '', index } of text.matchAll(escape)) {
    key += keyOfText(text.slice(end, index));
    const character =
      digits === undefined ? simpleEscapes[letter] : String.fromCharCode(parseInt(digits, 16));
    if (character === undefined) {
      throw new Error(
        `${whole} is not an escape: write \\\\ for a backslash, and \\x00 to \\xff for any byte`,
      );
    }
    key += character;
    end = index + whole.length;
  }
  return key + keyOfText(text.slice(end));
}

/** Like `parseKey`, but a text with a backslash that is no escape stands for itself. */
export function typedKey(text: string): Key {
  try {
    return parseKey(text);
  } catch {
    return keyOfText(text);
  }
}
