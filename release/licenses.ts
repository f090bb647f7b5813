import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const rule = `\n${'-'.repeat(80)}\n\n`;

/** The license in `directory`, under a heading. It must go wherever the code goes. */
export function licenseOf(name: string, directory: string): string {
  // The npm package of Node.js has the license in a package for each platform.
  const [license] = globSync(['LICEN[CS]E*', 'node_modules/node-*/LICENSE'], { cwd: directory });
  // Some packages of AWS's SDK lack the file. All have the same license.
  if (license === undefined && /@aws-sdk.(?!core$)/.test(directory))
    return licenseOf(name, join(directory, '../core'));
  if (license === undefined) throw new Error(`there is no license in ${directory}: run npm ci`);
  return `${name}\n\n${readFileSync(join(directory, license), 'utf8')}${rule}`;
}
