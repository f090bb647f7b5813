import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A package of others, of which a bundle contains code. */
export type Library = {
  readonly name: string;
  readonly version: string;
  /** An SPDX expression. */
  readonly license: string;
  readonly directory: string;
};

/** The libraries to which these files belong, each version once, ordered by name and version. */
export function librariesOf(files: readonly string[]): readonly Library[] {
  const directories = files.flatMap(
    (file) => /^[^\0]*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file.replaceAll('\\', '/')) ?? [],
  );
  const libraries = new Map<string, Library>();
  for (const directory of new Set(directories)) {
    const { name, version, license } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
    if (typeof license !== 'string') throw new Error(`the package.json in ${directory} names no license`);
    libraries.set(`${name} ${version}`, { name, version, license, directory });
  }
  return [...libraries].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, library]) => library);
}
