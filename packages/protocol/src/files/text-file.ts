import { isError } from '../realms.ts';

/** The text of a file, without what depends on the editor that saved it. */
export type TextFile = {
  /** Lines end with `\n` and begin with no byte order mark. U+FFFD stands for bytes that are not text. */
  readonly text: string;
  /** Why the text may differ from what was written. It completes a sentence that begins with the file's name. */
  readonly problem: string | null;
};

/**
 * Decodes a file that a person has written: UTF-8 or UTF-16, with any line ends. Files that were concatenated have byte
 * order marks in the middle. A mark within a line stays, because it may belong to a value.
 */
export function decodeTextFile(bytes: Uint8Array): TextFile {
  const encoding = encodingOf(bytes);
  const decoded = new TextDecoder(encoding).decode(bytes);
  const text = decoded.replaceAll(/\r\n?/g, '\n').replaceAll(/(?<=^|\n)\ufeff+/g, '');
  return { text, problem: problemOf(bytes, encoding, text) };
}

/** The number of bytes at the start of a file that decide its encoding. */
const sampleMaxBytes = 64;

/** The encoding of a file that begins with these bytes, as `TextDecoder` names it. */
export function encodingOf(start: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (start[0] === 0xff && start[1] === 0xfe) return 'utf-16le';
  if (start[0] === 0xfe && start[1] === 0xff) return 'utf-16be';
  // Without a mark, UTF-16 shows in the high byte of Latin, Greek, Cyrillic or Arabic letters, which is below the tab.
  const sample = start.subarray(0, sampleMaxBytes);
  const highBytesAt = (parity: number): number =>
    sample.filter((byte, index) => byte < 0x09 && index % 2 === parity).length;
  const surplus = highBytesAt(1) - highBytesAt(0);
  if (Math.abs(surplus) * 10 <= sample.length) return 'utf-8';
  return surplus > 0 ? 'utf-16le' : 'utf-16be';
}

function problemOf(bytes: Uint8Array, encoding: string, text: string): string | null {
  const at = (index: number): string =>
    `in line ${text.slice(0, index).split('\n').length}; save the whole file as UTF-8`;
  // `>>` of Windows PowerShell appends UTF-16 to any file.
  const wide = text.search(/(?:[ -~]\0{1,3}){4}/);
  if (wide !== -1) return `has UTF-32, or UTF-16 after another encoding, ${at(wide)}`;
  const replaced = text.indexOf('\ufffd');
  if (replaced === -1 || isValid(bytes, encoding)) return null;
  return `is not valid ${encoding.toUpperCase()} ${at(replaced)}`;
}

function isValid(bytes: Uint8Array, encoding: string): boolean {
  try {
    new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return true;
  } catch (error) {
    if (isError(error) && error.name === 'TypeError') return false;
    throw error;
  }
}
