import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '../../..');

type LockedPackage = { readonly version: string; readonly license: string };
type Component = {
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  readonly licenses: readonly { readonly license?: { readonly id: string }; readonly expression?: string }[];
};

/** The components of a CycloneDX file, as sorted lines `NAME VERSION PURL LICENSE`. */
export function listedLibraries(text: string): readonly string[] {
  const { components } = JSON.parse(text) as { readonly components: readonly Component[] };
  return components
    .map(({ name, version, purl, licenses: [first] }) =>
      [name, version, purl, first?.license?.id ?? first?.expression].join(' '),
    )
    .sort();
}

/** The folders of the libraries whose modules the bundler's comments name in the scripts of `directory`, and in their threads. */
export function commentedFolders(directory: string): readonly string[] {
  const comment = /(?:^\s*|\\n)\/\/ ((?:[\w@./-]+\/)?node_modules\/(?:@[^/]+\/)?[^/]+)\//gm;
  return globSync('*.js', { cwd: directory }).flatMap((name) =>
    Array.from(readFileSync(join(directory, name), 'utf8').matchAll(comment), ([, folder = '']) => folder),
  );
}

/** The console's script has no comments. So these are the folders of the libraries whose licenses the console serves. */
export function consoleFolders(licenses: string): readonly string[] {
  const locked = lockedPackages();
  return licenses
    .split('\n\n')
    .map((paragraph) => `node_modules/${paragraph.trim()}`)
    .filter((folder) => Object.hasOwn(locked, folder));
}

/** What package-lock.json says of the libraries in these folders, in the lines of `listedLibraries`. */
export function lockedLibraries(folders: readonly string[]): readonly string[] {
  const locked = lockedPackages();
  const lines = folders.map((folder) => {
    const name = folder.replace(/.*node_modules\//, '');
    const { version, license } = locked[folder] ?? {};
    return `${name} ${version} pkg:npm/${name.replace('@', '%40')}@${version} ${license}`;
  });
  return [...new Set(lines)].sort();
}

function lockedPackages(): Readonly<Record<string, LockedPackage>> {
  return JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')).packages;
}
