import { shellWord } from '@quorate/protocol/internal/findings';
import { decodeStrictly, printable } from '@quorate/protocol/printable';

const control = /[^\P{Cc}\n\t]/u;

export { shellWord };

/**
 * The end of a `quorate` command: its arguments, which may be any bytes. Bytes that a shell or a terminal cannot take are
 * escaped, which the command must be told.
 */
export function shellArguments(words: readonly Uint8Array[]): string {
  const texts = words.map(decodeStrictly);
  // A dash alone stands for standard input.
  const isPlain = texts.every((text) => text !== null && !control.test(text) && text !== '-');
  const written = isPlain ? texts.map((text) => text ?? '') : words.map(escapedWord);
  const start = written.some((text) => text.startsWith('-')) ? '-- ' : '';
  return `${isPlain ? '' : '--escaped '}${start}${written.map(shellWord).join(' ')}`;
}

function escapedWord(bytes: Uint8Array): string {
  const text = printable(bytes);
  return text === '-' ? '\\x2d' : text;
}

/** A whole command. `keys` are the arguments after the options. */
export function shellCommand(words: readonly string[], keys: readonly Uint8Array[] = []): string {
  const command = words.map(shellWord).join(' ');
  return keys.length === 0 ? command : `${command} ${shellArguments(keys)}`;
}
