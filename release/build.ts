// Builds dist/: the package `quorate`, from which the image, the executable and the Debian package are made.
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { bundlePackage } from './bundle.ts';
import { writeDeclarations } from './declarations.ts';
import { dist, entries, root } from './root-package.ts';
import { licensesOf } from './licenses.ts';

mkdirSync(dist, { recursive: true });
for (const built of globSync(['*.js', '*.cjs', '*.js.map', 'types'], { cwd: dist }))
  rmSync(join(dist, built), { recursive: true });
const [modules] = await Promise.all([bundlePackage(), writeDeclarations()]);
// The CommonJS declarations describe these files. Both formats share one copy of the code.
for (const name of entries.map((entry) => basename(entry.default, '.js'))) {
  writeFileSync(join(dist, `${name}.cjs`), `module.exports = require('./${name}.js');\n`);
}
// The reports of `quorate bench` contain uPlot, and the script of a thread contains bcrypt.js.
// The console names what it contains in a file of its own.
writeFileSync(
  join(dist, 'contained-licenses.txt'),
  licensesOf([...modules, join(root, 'node_modules/uplot'), join(root, 'node_modules/bcryptjs')]),
);
