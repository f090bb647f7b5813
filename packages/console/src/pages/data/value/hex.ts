const bytesInLine = 16;

/** Lines with the offset, the bytes, and the characters that they are in ASCII. */
export function hexDump(bytes: Uint8Array): string {
  return linesOf(bytes)
    .map((line, number) => {
      const offset = (number * bytesInLine).toString(16).padStart(6, '0');
      const characters = Array.from(line, (byte) =>
        byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '·',
      ).join('');
      return `${offset}  ${hexOf(line).padEnd(bytesInLine * 3)} ${characters}`;
    })
    .join('\n');
}

/** The bytes alone, for a person to edit. */
export function hexLines(bytes: Uint8Array): string {
  return linesOf(bytes).map(hexOf).join('\n');
}

/** Reads what `hexLines` returns. Throws an error that says what is wrong. */
export function parseHex(text: string): Uint8Array {
  const digits = text.replaceAll(/\s/g, '');
  const wrong = /[^0-9a-f]/i.exec(digits);
  if (wrong !== null) throw new Error(`"${wrong[0]}" is not a hexadecimal digit`);
  if (digits.length % 2 !== 0) throw new Error('the last byte has only one digit');
  return Uint8Array.from({ length: digits.length / 2 }, (_, index) =>
    Number.parseInt(digits.slice(2 * index, 2 * index + 2), 16),
  );
}

function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ');
}

function linesOf(bytes: Uint8Array): readonly Uint8Array[] {
  return Array.from({ length: Math.ceil(bytes.length / bytesInLine) }, (_, line) =>
    bytes.subarray(line * bytesInLine, (line + 1) * bytesInLine),
  );
}
