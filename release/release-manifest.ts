/** What the script needs of a package.json. Other fields stay as they are. */
export type Manifest = {
  readonly name: string;
  readonly version: string;
  readonly private?: boolean;
  readonly repository?: string;
  /** Only in the root: the name under which npm gets the package `quorate`. */
  readonly publishedName?: string;
  readonly [field: string]: unknown;
};

export type Release = {
  readonly version: string;
  /** The names of all packages of the repository, whose versions are in step. */
  readonly names: ReadonlySet<string>;
  /** The web address of the repository, such as `https://github.com/owner/name`, if it has one. */
  readonly repository: string | undefined;
};

const dependencyFields = ['dependencies', 'devDependencies', 'optionalDependencies', 'peerDependencies'];

/** The manifest of the package in `directory`, as the release wants it. */
export function releaseManifest(manifest: Manifest, directory: string, release: Release): Manifest {
  const changed: Record<string, unknown> = { ...manifest, version: release.version };
  for (const field of dependencyFields) {
    const dependencies = manifest[field] as Readonly<Record<string, string>> | undefined;
    if (dependencies === undefined) continue;
    changed[field] = Object.fromEntries(
      Object.entries(dependencies).map(([name, version]) => [
        name,
        release.names.has(name) ? release.version : version,
      ]),
    );
  }
  if (manifest.private !== true) {
    Object.assign(changed, {
      license: 'Apache-2.0',
      publishConfig: { access: 'public', provenance: true },
      // The root keeps the plain address, which the scripts and the site read. Its packed copy gets the long form.
      ...(directory === '.' ? {} : addressesOf(directory, release.repository)),
    });
  }
  return { ...changed, name: manifest.name, version: release.version };
}

/** npm compares the repository with the one that the provenance names. */
export function addressesOf(directory: string, repository: string | undefined): Record<string, unknown> {
  if (repository === undefined) return {};
  const isRoot = directory === '.';
  return {
    homepage: isRoot ? `${repository}#readme` : `${repository}/tree/HEAD/${directory}#readme`,
    bugs: `${repository}/issues`,
    repository: { type: 'git', url: `git+${repository}.git`, ...(isRoot ? {} : { directory }) },
  };
}
