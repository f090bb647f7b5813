// Packs every public package into dist/packages, and prints the files, each after those that it depends on.
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import manifest from '../package.json' with { type: 'json' };
import { dist, root } from './root-package.ts';
import { packStaged } from './stage.ts';

const { env } = process;

if (env['npm_lifecycle_event'] !== 'postpack') {
  for (const folder of [...manifest.workspaces, '.'].map((name) => join(root, name))) {
    if (JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).private === true) continue;
    console.log(packStaged(folder, join(dist, 'packages')));
  }
} else if (env['npm_command'] === 'pack' && env['npm_config_dry_run'] !== 'true') {
  // `npm pack` cannot be pointed at a staging folder, so the file that it has just written is replaced.
  packStaged(root, resolve(env['INIT_CWD'] ?? '.', env['npm_config_pack_destination'] ?? '.'));
}
