import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Removes the mark that makes a class with private fields differ from every other class. So the client of the package
 * `quorate` has the same type as that of `@quorate/client`, and the adapters of either accept both.
 */
export function structural(declarations: string): string {
  return declarations.replaceAll(/^\s*#private;\r?\n/gm, '');
}

// Changes the declarations in the directory that the command line names.
if (import.meta.main) {
  const [, , directory = '.'] = process.argv;
  for (const name of globSync('**/*.d.ts', { cwd: directory })) {
    const file = join(directory, name);
    writeFileSync(file, structural(readFileSync(file, 'utf8')));
  }
}
