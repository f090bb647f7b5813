/** What the script needs of a package.json. Other fields stay as they are. */
export type Manifest = {
  readonly name: string;
  readonly version: string;
  readonly repository?: string;
  /** Only in the root: the name under which npm gets the package `quorate`. */
  readonly publishedName?: string;
  readonly [field: string]: unknown;
};

/** The manifest with `version` for itself and for the other packages of the repository, whose versions are in step. */
export function releaseManifest(manifest: Manifest, version: string): Manifest {
  const changed: Record<string, unknown> = {};
  for (const field of ['dependencies', 'devDependencies']) {
    const dependencies = manifest[field] as Readonly<Record<string, string>> | undefined;
    if (dependencies === undefined) continue;
    changed[field] = Object.fromEntries(
      Object.entries(dependencies).map(([name, old]) => [name, name.startsWith('@quorate/') ? version : old]),
    );
  }
  return { ...manifest, ...changed, version };
}

/** The addresses in the packed manifest. npm compares the repository with the one that the provenance names. */
export function addressesOf(repository: string): Record<string, unknown> {
  return {
    homepage: `${repository}#readme`,
    bugs: `${repository}/issues`,
    repository: { type: 'git', url: `git+${repository}.git` },
  };
}
