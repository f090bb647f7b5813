import { shellWord } from '@quorate/text';
import { decodeStrictly, printable } from '@quorate/text/printable';

const control = /[^\P{Cc}\n\t]/u;

/** A word as `shellWord` writes it. */
const word = String.raw`(?:'[^']*'|\\.|[^\s'\\|<>])+`;
/** A command up to the end of its options, or any other word. The second skips quoted values, whose lines may look like commands. */
const commandOrWord = new RegExp(`^(quorate(?: (?!-- )${word})+)|${word}`, 'gm');
/** These commands call no running store. Some of them have a `--data-dir` with another meaning. */
const offlineCommand = /^quorate (?:backup|certs|help|migrate|recover|secret|serve|snapshot restore)\b/;

export { shellWord };

/** Adds `option`, such as `['--data-dir', '/data']`, to each `quorate` command that begins a line of the script and calls a store. */
export function withStoreOption(script: string, option: readonly string[]): string {
  return script.replace(commandOrWord, (text: string, command: string | undefined) =>
    command === undefined || offlineCommand.test(command) ? text : `${command} ${shellCommand(option)}`,
  );
}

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
