import { execFileSync } from 'node:child_process';
import { root } from './root-package.ts';

/** Writes packages/console/dist/files. Returns the paths of the modules and style sheets that those files contain. */
export function buildConsole(): readonly string[] {
  const printed = execFileSync(process.execPath, ['packages/console/bundle.ts'], {
    cwd: root,
    encoding: 'utf8',
  });
  return JSON.parse(printed);
}
