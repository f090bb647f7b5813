import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { CliError, usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';

/** The type of what a path names. `unknown` if that fails: opening the file then reports the error. */
type PathType = 'nothing' | 'directory' | 'file' | 'unknown';

function typeOf(name: string, { directory }: Context): PathType {
  try {
    const found = statSync(resolve(directory, name), { throwIfNoEntry: false });
    if (found === undefined) return 'nothing';
    return found.isDirectory() ? 'directory' : 'file';
  } catch {
    return 'unknown';
  }
}

export function expectDirectory(name: string, context: Context): void {
  const found = typeOf(name, context);
  if (found === 'nothing') throw new CliError(`there is no directory ${name}`, { hint: 'Create it first.' });
  if (found === 'file') throw new CliError(`${name} is not a directory`);
}

export function expectFile(name: string, context: Context): void {
  if (typeOf(name, context) === 'nothing') throw new CliError(`there is no file ${name}`);
  refuseDirectory(name, context);
}

export function refuseDirectory(name: string, context: Context): void {
  if (typeOf(name, context) === 'directory') {
    throw usageError(`${name} is a directory`, 'Name a file in it.');
  }
}
