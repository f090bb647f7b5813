// Runs after `npm pack`, which cannot be pointed at a staging folder, and replaces the file that it has just written.
import { resolve } from 'node:path';
import { root } from './root-package.ts';
import { packStaged } from './stage.ts';

const { env } = process;

if (env['npm_command'] === 'pack' && env['npm_config_dry_run'] !== 'true') {
  packStaged(root, resolve(env['INIT_CWD'] ?? '.', env['npm_config_pack_destination'] ?? '.'));
}
