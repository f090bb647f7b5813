import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { bundlePackage } from '../../release/bundle.ts';
import { root } from '../../release/root-package.ts';

/**
 * Builds the command into an empty directory, as the package `quorate` has it, and returns the file to run. It starts
 * with a third of the CPU time that the sources need, and the tests start it hundreds of times.
 */
export async function buildCommand(directory: string): Promise<string> {
  cpSync(join(root, 'bin'), join(directory, 'bin'), { recursive: true });
  // With `bin` in PATH, a shell finds the command by its name.
  cpSync(join(root, 'bin/quorate.js'), join(directory, 'bin/quorate'));
  cpSync(join(root, 'package.json'), join(directory, 'package.json'));
  await bundlePackage(join(directory, 'dist'));
  return join(directory, 'bin/quorate.js');
}
