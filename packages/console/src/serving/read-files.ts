import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** The contents of the console's files, by their paths. */
export type Contents = ReadonlyMap<string, Uint8Array>;

/** The part of `bundle.ts` that is used here. */
type Bundler = { currentBundle(): Promise<Contents> };

let built: Contents | null = null;

/**
 * Returns the same map until a file has changed. In a checkout, the files are made when they are needed, and again after
 * a change. The package `quorate` contains them instead: see release/inlined-files.ts.
 */
export async function readFiles(): Promise<Contents> {
  if (import.meta.filename.endsWith('.ts')) {
    const { href } = pathToFileURL(join(import.meta.dirname, '../../bundle.ts'));
    return ((await import(href)) as Bundler).currentBundle();
  }
  built ??= await readBuilt();
  return built;
}

async function readBuilt(): Promise<Contents> {
  const directory = join(import.meta.dirname, '../files');
  const names = await readdir(directory);
  return new Map(
    await Promise.all(names.map(async (name) => [name, await readFile(join(directory, name))] as const)),
  );
}
