import type { Bytes, KeyRange } from '@quorate/client';
import { decodeStrictly, printable } from '@quorate/text/printable';
import type { Command } from 'commander';
import { CliError, usageError } from '../cli-error.ts';
import { withoutEmptyBounds } from '../empty-bounds.ts';
import { exitCodes } from '../exit-code.ts';
import { fromByteString } from '../text/byte-string.ts';
import { unescape } from '../text/words.ts';

/** `escaped`: arguments have escapes such as `\n`. */
export type EscapeOptions = { readonly escaped?: boolean };

/** The options that choose the keys of a command. */
export type KeyRangeOptions = EscapeOptions & {
  readonly prefix?: boolean;
  readonly fromKey?: boolean;
  readonly all?: boolean;
};

/** Adds the option that lets arguments be any bytes. */
export function withEscapes(command: Command): Command {
  return command.option(
    '--escaped',
    'arguments have \\n, \\t, \\\\ and \\xNN for special bytes, as in the output',
  );
}

/** Adds the arguments and options that name one key or several. */
export function withKeyRange(command: Command): Command {
  return withEscapes(
    command
      .argument('[key]', 'the key, or the first key of a range')
      .argument('[end]', 'the end of the range: every key from KEY up to END, without END')
      .option('--prefix', 'every key that starts with KEY')
      .option('--from-key', 'every key from KEY on')
      .option('--all', 'every key'),
  );
}

/** The bytes that an argument stands for. */
export function toBytes(argument: string, { escaped }: EscapeOptions): Bytes {
  return escaped === true ? unescape(argument) : fromByteString(argument);
}

/** The name of a user or a role that an argument stands for. */
export function toName(argument: string, options: EscapeOptions): string {
  const name = decodeStrictly(Buffer.from(toBytes(argument, options)));
  if (name === null) throw usageError('the name is not valid UTF-8');
  return name;
}

/** The keys that the arguments and options choose. Throws a usage error if they contradict each other. */
export function toKeyRange(
  keyText: string | undefined,
  endText: string | undefined,
  options: KeyRangeOptions,
): KeyRange {
  const ways = [endText !== undefined, options.prefix, options.fromKey, options.all].filter(Boolean).length;
  if (ways > 1) throw usageError('give only one of END, --prefix, --from-key and --all');
  if (options.all === true) {
    if (keyText !== undefined) throw usageError('--all takes no key');
    return { prefix: '' };
  }
  if (keyText === undefined) throw usageError('no key given', 'Give a key, or --all for every key.');
  const key = toBytes(keyText, options);
  if (endText !== undefined) return { from: key, to: toBytes(endText, options) };
  const isSeveral = options.prefix === true || options.fromKey === true;
  // An empty key often comes from an unset variable in a script: it must not select every key.
  if (key.length === 0 && isSeveral) throw usageError('the key is empty', 'Give --all for every key.');
  if (options.prefix === true) return { prefix: key };
  return options.fromKey === true ? { from: key } : { key };
}

/** Like `toKeyRange`, for keys that are deleted or granted. Only `--all` may stand for an empty bound. */
export function toBoundedRange(
  keyText: string | undefined,
  endText: string | undefined,
  options: KeyRangeOptions,
): KeyRange {
  const range = toKeyRange(keyText, endText, options);
  if (options.all === true) return range;
  return withoutEmptyBounds(range, "The first possible key is '\\x00', with --escaped.");
}

/** The error of a command that reads one key, if that does not exist. */
export function keyNotFound(key: Bytes): CliError {
  const name = printable(Buffer.from(key));
  return new CliError(`there is no key ${name}`, { exitCode: exitCodes.notFound.code });
}
