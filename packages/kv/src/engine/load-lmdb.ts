import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

/** Earlier releases corrupt the heap when the disk is full. */
const oldestVersion = '3.5.9';

let lmdb: typeof import('lmdb') | undefined;

/** Loads the optional peer `lmdb`, and needs no file once it has succeeded. Throws if it is missing or too old. */
export function loadLmdb(): typeof import('lmdb') {
  if (lmdb !== undefined) return lmdb;
  // The bundlers of users must not see this import, or they would try to include native code.
  // In a CommonJS bundle, `import.meta` is empty.
  const load = process.getBuiltinModule('node:module').createRequire(import.meta.url ?? process.argv[1]);
  const version = versionAt(path.dirname(load.resolve('lmdb')));
  if (version.localeCompare(oldestVersion, 'en', { numeric: true }) < 0)
    throw new Error(`lmdb ${version} is installed, but ${oldestVersion} or newer is needed`);
  lmdb = load('lmdb') as typeof import('lmdb');
  return lmdb;
}

/** The version of the package that contains `folder`. lmdb exports neither its manifest nor its own version. */
function versionAt(folder: string): string {
  const file = path.join(folder, 'package.json');
  if (!existsSync(file) && path.dirname(folder) !== folder) return versionAt(path.dirname(folder));
  return (JSON.parse(readFileSync(file, 'utf8')) as { readonly version: string }).version;
}
