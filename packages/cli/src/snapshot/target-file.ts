import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { expectDirectory, refuseDirectory } from './file-names.ts';

export type FormatOptions = { readonly format?: 'quorate' | 'etcd'; readonly disableAuth?: boolean };

export function checkFormat({ format, disableAuth }: FormatOptions): void {
  if (disableAuth === true && format !== 'etcd') {
    throw usageError("--disable-auth is only for files in etcd's format");
  }
}

/** The path of a snapshot file to make. Throws if it cannot be made there. */
export function targetPath(file: string, context: Context): string {
  refuseDirectory(file, context);
  expectDirectory(dirname(file), context);
  const path = resolve(context.directory, file);
  const dataDir = dataDirectoryAround(realpathSync(dirname(path)));
  if (dataDir !== null) {
    throw usageError(
      `${file} is inside the data directory ${dataDir}, and would be lost with it`,
      'Give a path outside that directory, best on another disk.',
    );
  }
  return path;
}

/** The data directory of a member that is `folder` or contains it. Null if there is none. */
function dataDirectoryAround(folder: string): string | null {
  if (['identity.json', 'lock'].every((name) => existsSync(join(folder, name)))) return folder;
  return dirname(folder) === folder ? null : dataDirectoryAround(dirname(folder));
}
