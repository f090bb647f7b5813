import { lstatSync } from 'node:fs';
import { mkdtemp, rename, rm } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { ignoreInGit } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import { CliError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { fileError } from '../file-error.ts';
import { expectDirectory } from '../snapshot/file-names.ts';

/** Throws unless the directory could be created. */
export function expectVacant(name: string, context: Context): void {
  expectDirectory(dirname(name), context);
  if (lstatSync(resolve(context.directory, name), { throwIfNoEntry: false }) === undefined) return;
  throw new CliError(`${name} exists already`, { hint: 'Remove it, or choose another --output-dir.' });
}

/**
 * Creates a directory that only its owner may read. `fill` works under another name, so the directory appears whole or
 * not at all. Only a process that is killed leaves `NAME.partial-*` behind.
 */
export async function createWhole<Result>(
  name: string,
  context: Context,
  fill: (path: string) => Promise<Result>,
): Promise<Result> {
  const path = resolve(context.directory, name);
  const fileSystem = new NodeFileSystem();
  let partial: string | null = null;
  try {
    partial = await mkdtemp(`${path}.partial-`);
    await ignoreInGit(fileSystem, partial);
    const result = await fill(partial);
    await fileSystem.syncDirectory(partial);
    expectVacant(name, context);
    await rename(partial, path);
    await fileSystem.syncDirectory(dirname(path));
    return result;
  } catch (error) {
    if (partial !== null) await rm(partial, { recursive: true, force: true });
    throw error instanceof Error && 'errno' in error ? fileError('cannot write', name, error) : error;
  }
}
