import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Manifest } from './release-manifest.ts';
import { root } from './root-package.ts';

export function readRootManifest(): Manifest {
  return JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest;
}

/** The name of the package on npm. It has no default, because `quorate` there belongs to another project. */
export function publishedNameOf({ publishedName }: Manifest): string {
  if (publishedName !== undefined && /^(?:@[a-z\d][\w.-]*\/)?[a-z\d][a-z\d._-]*$/.test(publishedName)) {
    return publishedName;
  }
  throw new Error(
    'Set "publishedName" in package.json to a name that you own on npm, such as @owner/quorate',
  );
}

/**
 * Throws unless the workflow of `repository`, such as `https://github.com/owner/name`, can publish `tag`. The tag is the version
 * of the manifest, as in `v1.0.0`, or a prerelease of that version, as in `v1.0.0-rc.1`.
 */
export function checkTag(manifest: Manifest, tag: string, repository: string): void {
  const { version } = manifest;
  if (tag.replace(/-[a-z]+\.(?:0|[1-9]\d*)$/, '') !== `v${version}`) {
    throw new Error(`The tag must be v${version} or a prerelease such as v${version}-rc.1, but is ${tag}`);
  }
  // npm refuses a package whose provenance names another repository than its manifest.
  if (manifest.repository !== repository) {
    throw new Error(`Set "repository" in package.json to "${repository}"`);
  }
  publishedNameOf(manifest);
}
