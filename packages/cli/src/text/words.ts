import { CliError, usageError } from '../cli-error.ts';
import { printable } from '@quorate/text/printable';

/** A word of a line. `bytes` may be any bytes, because of `\xNN`. `text` is the same bytes read as UTF-8. */
export type Word = {
  readonly bytes: Uint8Array;
  readonly text: string;
  /** True if a part of the word was quoted. Such a word is never an option, an operator or a keyword. */
  readonly isQuoted: boolean;
  /** The position of the word in the line. */
  readonly start: number;
};

const simpleEscapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', '0': '\0' };

/**
 * Splits a line into words at spaces, as a shell does. Text in `'single quotes'` is unchanged. Elsewhere, a backslash
 * begins `\n`, `\t`, `\r`, `\0` and `\xNN`, and before any other character it stands for that character. `#` at the
 * start of a word begins a comment. Throws a usage error if a quote is not closed.
 */
export function splitWords(line: string): readonly Word[] {
  const words: Word[] = [];
  let position = 0;
  for (;;) {
    while (/\s/.test(line[position] ?? '')) position += 1;
    if (position >= line.length || line[position] === '#') return words;
    const { word, end } = readWord(line, position);
    words.push(word);
    position = end;
  }
}

/** Writes bytes as one word that `splitWords` reads back. */
export function toWord(bytes: Uint8Array): string {
  return printable(bytes).replaceAll(/[\s"']|^#/gu, '\\$&') || "''";
}

/** Splits an unfinished line. The last word may be empty. Returns null if the line ends within a quote or an escape. */
export function splitUnfinished(line: string): readonly Word[] | null {
  try {
    // The dot extends the last word, or begins a new one after a space.
    const words = splitWords(`${line}.`);
    return words.map((word, index) => {
      if (index < words.length - 1) return word;
      return { ...word, bytes: word.bytes.subarray(0, -1), text: word.text.slice(0, -1) };
    });
  } catch (error) {
    if (error instanceof CliError) return null;
    throw error;
  }
}

/** Replaces escapes by the bytes that they stand for. Quotes and spaces have no special meaning. */
export function unescape(text: string): Uint8Array {
  const parts: Buffer[] = [];
  let position = 0;
  for (let next = text.indexOf('\\'); next !== -1; next = text.indexOf('\\', position)) {
    const { bytes, end } = readEscape(text, next);
    parts.push(Buffer.from(text.slice(position, next)), bytes);
    position = end;
  }
  return Buffer.concat([...parts, Buffer.from(text.slice(position))]);
}

function readWord(line: string, start: number): { word: Word; end: number } {
  const parts: Buffer[] = [];
  let position = start;
  let quote: string | null = null;
  let isQuoted = false;
  while (position < line.length) {
    const character = String.fromCodePoint(line.codePointAt(position) ?? 0);
    if (quote === null && /\s/.test(character)) break;
    if (character === quote) {
      quote = null;
      position += 1;
    } else if (quote === null && (character === '"' || character === "'")) {
      quote = character;
      isQuoted = true;
      position += 1;
    } else if (character === '\\' && quote !== "'") {
      const { bytes, end } = readEscape(line, position);
      parts.push(bytes);
      position = end;
    } else {
      parts.push(Buffer.from(character));
      position += character.length;
    }
  }
  if (quote !== null) throw usageError(`the quote ${quote} is not closed`);
  const bytes = Buffer.concat(parts);
  return { word: { bytes, text: bytes.toString(), isQuoted, start }, end: position };
}

function readEscape(line: string, position: number): { bytes: Buffer; end: number } {
  const next = line[position + 1];
  if (next === undefined) throw usageError('there is nothing after the last backslash');
  if (next === 'x') {
    const digits = line.slice(position + 2, position + 4);
    if (!/^[0-9a-f]{2}$/i.test(digits)) throw usageError('\\x must be followed by two hexadecimal digits');
    return { bytes: Buffer.from(digits, 'hex'), end: position + 4 };
  }
  const character = String.fromCodePoint(line.codePointAt(position + 1) ?? 0);
  return { bytes: Buffer.from(simpleEscapes[next] ?? character), end: position + 1 + character.length };
}
