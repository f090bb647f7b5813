import { realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

/**
 * Resolves the symbolic links in an absolute path. A part that cannot be resolved stays as it is: it may not exist yet,
 * and the code that opens the path reports any other cause.
 */
export async function resolveLinks(path: string): Promise<string> {
  const parent = dirname(path);
  if (parent === path) return path;
  return realpath(path).catch(async () => join(await resolveLinks(parent), basename(path)));
}
