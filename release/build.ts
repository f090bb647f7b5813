// Builds dist/: the package `quorate`, from which the image, the executable and the Debian package are made.
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import manifest from '../package.json' with { type: 'json' };
import { billName, billOfMaterials, npmComponent } from './bill-of-materials.ts';
import { bundlePackage } from './bundle.ts';
import { librariesOf } from './contained-libraries.ts';
import { writeDeclarations } from './declarations.ts';
import { dist, entries } from './root-package.ts';
import { licenseOf } from './licenses.ts';

mkdirSync(dist, { recursive: true });
for (const built of globSync(['*.js', '*.cjs', '*.js.map', 'types'], { cwd: dist }))
  rmSync(join(dist, built), { recursive: true });
const [modules] = await Promise.all([bundlePackage(), writeDeclarations()]);
// The CommonJS declarations describe these files. Both formats share one copy of the code.
for (const name of entries.map((entry) => basename(entry.default, '.js'))) {
  writeFileSync(join(dist, `${name}.cjs`), `module.exports = require('./${name}.js');\n`);
}
const libraries = librariesOf(modules);
// Many libraries have the same license word for word, so each text appears once, below the names of all of them.
const byLicense = Map.groupBy(libraries, ({ directory }) => licenseOf('', directory));
const licenses = Array.from(
  byLicense,
  ([license, group]) => group.map(({ name, version }) => `${name} ${version}`).join('\n') + license,
);
writeFileSync(join(dist, 'contained-licenses.txt'), licenses.join(''));
writeFileSync(join(dist, billName), billOfMaterials(manifest, libraries.map(npmComponent)));
