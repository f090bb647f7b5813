// The script `prepare`. To install a git URL, npm runs `npm install` in a temporary clone, with the variable below, and then
// packs the clone without running `prepack`. A developer's clone runs the sources as they are, and needs no build.
import { execSync } from 'node:child_process';
import { lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';

const {
  _PACOTE_NO_PREPARE_: isForGit,
  npm_config_global: global,
  npm_config_location: location,
} = process.env;

if (isForGit && (global === 'true' || location === 'global')) prepareForGlobalInstall();
else if (isForGit) {
  await import('./build.ts');
  const { packedFiles, removeDeadLinks } = await import('./manual.ts');
  removeDeadLinks('.', packedFiles('.'));
}

/**
 * With `--global`, npm passes that flag on. So it has installed nothing in the clone, and has replaced the directory for the
 * package by a link to the clone, which it deletes later. It would report success and leave no command.
 */
function prepareForGlobalInstall() {
  const target = join(execSync('npm root --global', { encoding: 'utf8' }).trim(), 'quorate');
  const env = { ...process.env, npm_config_global: 'false', npm_config_location: 'project' };
  // This runs the script again, which then builds.
  execSync('npm ci --prefix=. --include=dev --include=optional', { env, stdio: 'inherit' });
  if (
    lstatSync(target, { throwIfNoEntry: false })?.isSymbolicLink() &&
    realpathSync(target) === realpathSync('.')
  ) {
    unlinkSync(target);
    mkdirSync(target);
  }
}
