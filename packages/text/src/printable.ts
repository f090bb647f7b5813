const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Characters that move the cursor, change the state of a terminal, or are invisible. */
const unprintable = /[\p{Cc}\p{Cf}\p{Co}\p{Cn}\p{Zl}\p{Zp}]/gu;

const escapes: ReadonlyMap<number, string> = new Map([
  [0x09, '\\t'],
  [0x0a, '\\n'],
  [0x0d, '\\r'],
  [0x5c, '\\\\'],
]);

/** Decodes UTF-8. Returns null if the bytes are not valid UTF-8. */
export function decodeStrictly(bytes: Uint8Array): string | null {
  try {
    return decoder.decode(bytes);
  } catch {
    // Callers expect other bytes, too.
    return null;
  }
}

/**
 * Bytes as one line of text that is safe to print at a terminal. Printable UTF-8 is unchanged. Other bytes become `\t`,
 * `\n`, `\r` or `\xNN`, and a backslash is doubled, so that `unescape` can restore the bytes.
 */
export function printable(bytes: Uint8Array): string {
  const text = decodeStrictly(bytes);
  if (text !== null) return text.replaceAll('\\', '\\\\').replaceAll(unprintable, printableCharacter);
  return [...bytes].map(printableByte).join('');
}

/** True if a terminal can show the bytes unchanged: UTF-8 text without control characters except line ends and tabs. */
export function isPlainText(bytes: Uint8Array): boolean {
  const text = decodeStrictly(bytes);
  return text !== null && text.replaceAll(/[\n\t]/g, '').search(unprintable) === -1;
}

function printableCharacter(character: string): string {
  return escapes.get(character.charCodeAt(0)) ?? [...encoder.encode(character)].map(hex).join('');
}

function printableByte(byte: number): string {
  const escape = escapes.get(byte);
  if (escape !== undefined) return escape;
  return byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : hex(byte);
}

function hex(byte: number): string {
  return `\\x${byte.toString(16).padStart(2, '0')}`;
}
