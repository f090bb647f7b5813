import { accessSync, constants, existsSync, lstatSync, mkdirSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import type { Context } from '../context.ts';
import { homeOf } from '../home.ts';

/**
 * Where the plans of undos are kept. The temporary directory, which a reboot may empty, is only for users who cannot write
 * to their home, such as those of services and containers.
 */
export function defaultStateDirectory({ environment, directory, stderr }: Context): string {
  const variable = (name: string) => (environment[name] === '' ? undefined : environment[name]);
  const state =
    variable('XDG_STATE_HOME') ?? variable('LOCALAPPDATA') ?? join(homeOf(environment), '.local', 'state');
  const lasting = resolve(directory, state, 'quorate-undo');
  if (unlessRefused(() => canCreate(lasting)) === true) return lasting;
  const temporary = resolve(
    directory,
    variable('TMPDIR') ?? tmpdir(),
    `quorate-undo-${process.getuid?.() ?? 0}`,
  );
  // An undo of one transaction needs neither directory, and a larger one reports the error.
  if (unlessRefused(() => makePrivate(temporary)) !== true) return lasting;
  stderr.write(
    `warning: ${lasting} cannot be written, so plans are kept in ${temporary}, which a reboot may empty; --state-dir names a persistent directory\n`,
  );
  return temporary;
}

function canCreate(path: string): boolean {
  if (!existsSync(path) && dirname(path) !== path) return canCreate(dirname(path));
  accessSync(path, constants.W_OK);
  return statSync(path).isDirectory();
}

/** False if another user could put a plan there. */
function makePrivate(path: string): boolean {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  const stats = lstatSync(path);
  return stats.isDirectory() && stats.uid === process.getuid?.() && (stats.mode & 0o077) === 0;
}

/** Null if the operating system reports an error. */
function unlessRefused<Result>(call: () => Result): Result | null {
  try {
    return call();
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) return null;
    throw error;
  }
}
