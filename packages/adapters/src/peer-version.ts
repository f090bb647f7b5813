import { readFileSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import util from 'node:util';

/**
 * Throws if the program has only releases of the package `peer` that are older than `oldest`. The manifest allows every
 * release, so that a project which does not use the adapter can install Quorate.
 */
export function checkPeerVersion(adapter: string, peer: string, oldest: string): void {
  const found = versionsOf(peer);
  if (found.length === 0 || found.some((version) => !isOlder(version, oldest))) return;
  throw new Error(
    `${adapter} needs ${peer} ${oldest} or newer, but ${found[0]} is installed: upgrade ${peer}`,
  );
}

/** Warns if the program has the package `peer` only in other major versions than `major`. */
export function warnOfPeerMajor(adapter: string, peer: string, major: number): void {
  const found = versionsOf(peer);
  if (found.length === 0 || found.some((version) => Number.parseInt(version, 10) === major)) return;
  process.emitWarning(
    `${adapter} is made for ${peer} ${major}, but ${found[0]} is installed, which may ignore it or work wrongly: install ${peer}@${major}`,
    'QuorateWarning',
  );
}

/**
 * An adapter does not import its peer, and a project may have several copies of it. So the copies count that the files on
 * the call stack would import. None may be found, as in a bundle or with another framework of the same interface.
 */
function versionsOf(peer: string): string[] {
  return [...callingFolders()].flatMap((folder) => installedVersion(peer, folder) ?? []);
}

function callingFolders(): ReadonlySet<string> {
  // Other runtimes may lack this function.
  const sites = typeof util.getCallSites === 'function' ? util.getCallSites() : [];
  const files = sites.map(({ scriptName }) =>
    scriptName.startsWith('file:') ? fileURLToPath(scriptName) : scriptName,
  );
  return new Set(files.filter((file) => isAbsolute(file)).map((file) => dirname(file)));
}

/** The version of the package that a file in `folder` would import, or null. */
function installedVersion(name: string, folder: string): string | null {
  try {
    const manifest = readFileSync(join(folder, 'node_modules', name, 'package.json'), 'utf8');
    return (JSON.parse(manifest) as { readonly version?: string }).version ?? null;
  } catch {
    // It is not here, or the program may not read this folder.
    return dirname(folder) === folder ? null : installedVersion(name, dirname(folder));
  }
}

/** A prerelease counts as its release. */
function isOlder(version: string, than: string): boolean {
  const own = version.split('.').map((part) => Number.parseInt(part, 10));
  const differences = than.split('.').map((part, index) => (own[index] ?? 0) - Number(part));
  return (differences.find((difference) => difference !== 0) ?? 0) < 0;
}
