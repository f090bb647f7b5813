import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { hasSecretText, looksLikeKey } from '@quorate/text';
import type { Command } from 'commander';
import { usageError } from './cli-error.ts';

/** Resolves the path that the option or variable `source` gives. Refuses a key in its place, without quoting it. */
export function resolveFile(source: string, path: string, directory: string): string {
  const file = resolve(directory, path);
  if (!looksLikeKey(path) || existsSync(file)) return file;
  const content = hasSecretText(path) ? 'cluster secret' : 'key';
  throw usageError(`${source} names no file`, `Give the path of the file, not the ${content} itself.`);
}

/**
 * Makes a command and its subcommands refuse a key as the value of an option for a file. The check runs while the line
 * is parsed, because an unquoted key has further words, which commander's errors would quote.
 */
export function refuseKeysForPaths(command: Command, directory: string): void {
  for (const option of command.options) {
    if (!/<file>$/i.test(option.flags)) continue;
    command.on(`option:${option.name()}`, (path: string) =>
      resolveFile(`--${option.name()}`, path, directory),
    );
  }
  for (const inner of command.commands) refuseKeysForPaths(inner, directory);
}
