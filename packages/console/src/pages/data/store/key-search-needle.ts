import { decodeStrictly } from '@quorate/text/printable';
import { bytesOfKey, type Key, keyOfText, shownKey, typedKey } from './key.ts';

/** A match with the text around it. */
export type Excerpt = readonly [before: string, match: string, after: string];

/** One meaning of what was typed. If it is no text, its pattern matches bytes. */
type Reading = { readonly pattern: RegExp; readonly isText: boolean; readonly hasEscapes: boolean };

/** It also takes bytes that are not text. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * What a user looks for, in any case. It matches with its escapes read, as keys are shown, and also as it was typed, as
 * values are shown.
 */
export class Needle {
  readonly #readings: readonly Reading[];

  constructor(text: string) {
    const literal = keyOfText(text);
    this.#readings = [...new Set([literal, typedKey(text)])].map((bytes) => {
      const decoded = decodeStrictly(bytesOfKey(bytes));
      const pattern = decoded === null ? patternOfBytes(bytes) : new RegExp(quoted(decoded), 'iu');
      return { pattern, isText: decoded !== null, hasEscapes: bytes !== literal };
    });
  }

  find(bytes: Key): Excerpt | null {
    for (const { pattern, isText, hasEscapes } of this.#readings) {
      // ASCII is not decoded: that would take most of the time.
      const text = isText && /[\x80-\xff]/.test(bytes) ? decoder.decode(bytesOfKey(bytes)) : bytes;
      const match = pattern.exec(text);
      if (match === null) continue;
      const end = match.index + match[0].length;
      const shown = (part: string): string => (hasEscapes ? shownKey(isText ? keyOfText(part) : part) : part);
      const before = text.slice(Math.max(0, match.index - 40), match.index);
      return [shown(before), shown(match[0]), shown(text.slice(end, end + 80))];
    }
    return null;
  }
}

/** Among bytes that are not text, only the letters of ASCII have a case. */
function patternOfBytes(bytes: Key): RegExp {
  return new RegExp(
    quoted(bytes).replaceAll(/[a-z]/gi, (each) => `[${each.toLowerCase()}${each.toUpperCase()}]`),
  );
}

function quoted(text: string): string {
  return text.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&');
}
