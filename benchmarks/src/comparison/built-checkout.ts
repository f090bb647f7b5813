import { execFile } from 'node:child_process';
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';

/**
 * Builds a checkout into a new directory, as users install it. Its sources would need more memory, and more CPU at the
 * start. Resolves to the directory, which has `bin/quorate.js`.
 */
export async function buildCheckout(checkout: string, directory: string): Promise<string> {
  const builder = pathToFileURL(join(checkout, 'tests/runner/built-command.ts')).href;
  const script = 'import(process.argv[1]).then(({ buildCommand }) => buildCommand(process.argv[2]))';
  await promisify(execFile)(process.execPath, ['--eval', script, builder, directory]);
  await symlink(join(checkout, 'node_modules'), join(directory, 'node_modules'), 'junction'); // For lmdb.
  return directory;
}
