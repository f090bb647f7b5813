// Builds the files that the package `@quorate/console` serves, and the list of the libraries in them.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { billName, billOfMaterials, npmComponent } from './bill-of-materials.ts';
import { librariesOf } from './contained-libraries.ts';
import { root } from './root-package.ts';

/** Writes packages/console/dist/files. Returns the paths of the modules and style sheets that those files contain. */
export function buildConsole(): readonly string[] {
  const printed = execFileSync(process.execPath, ['packages/console/bundle.ts'], {
    cwd: root,
    encoding: 'utf8',
  });
  return JSON.parse(printed);
}

if (import.meta.main) {
  const directory = join(root, 'packages/console');
  const manifest = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  const components = librariesOf(buildConsole()).map(npmComponent);
  writeFileSync(join(directory, 'dist', billName), billOfMaterials(manifest, components));
}
