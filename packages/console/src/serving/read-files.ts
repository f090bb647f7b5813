import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** The contents of the console's files, by their paths. */
export type Contents = ReadonlyMap<string, Uint8Array>;

/** The part of `bundle.ts` that is used here. */
type Bundler = { currentBundle(): Promise<Contents> };

/**
 * Returns the same map until a file has changed. In a checkout, the files are made when they are needed, and again after
 * a change. The package `quorate` contains them instead: see release/inlined-files.ts.
 */
export async function readFiles(): Promise<Contents> {
  const { href } = pathToFileURL(join(import.meta.dirname, '../../bundle.ts'));
  return ((await import(href)) as Bundler).currentBundle();
}
