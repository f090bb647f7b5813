import { execSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { packedFiles, removeDeadLinks } from './manual.ts';
import { addressesOf } from './release-manifest.ts';

/**
 * Packs the built package in `source` into the folder `destination`, and returns the path of the file. It works on a
 * copy, so the checkout stays as it is whatever fails. `name` replaces the name of the package.
 */
export function packStaged(source: string, destination: string, name?: string): string {
  const files = packedFiles(source);
  const staging = mkdtempSync(join(tmpdir(), 'quorate-pack-'));
  try {
    for (const path of files) cpSync(join(source, path), join(staging, path));
    removeDeadLinks(staging, files);
    stripManifest(staging, name);
    mkdirSync(destination, { recursive: true });
    // An npm that runs this script passes its own flags on, such as --workspaces and --json.
    const own = Object.entries(process.env).filter(([key]) => !/^npm_config_(?!cache$)/i.test(key));
    const env = { ...Object.fromEntries(own), npm_config_pack_destination: resolve(destination) };
    const file = execSync('npm pack --loglevel=error', { cwd: staging, env, encoding: 'utf8' });
    return resolve(destination, file.trim());
  } finally {
    rmSync(staging, { recursive: true });
  }
}

/** Rewrites the manifest of a copy for users. npm would warn them of the scripts, and Yarn of the workspaces. */
export function stripManifest(copy: string, name?: string): void {
  const file = join(copy, 'package.json');
  const manifest = JSON.parse(readFileSync(file, 'utf8'));
  for (const field of ['scripts', 'workspaces', 'overrides', 'allowScripts', 'publishedName'])
    delete manifest[field];
  if (name !== undefined) manifest.name = name;
  if (typeof manifest.repository === 'string') Object.assign(manifest, addressesOf(manifest.repository));
  // bin/pinned-node.js reads this version.
  const node = manifest.devDependencies?.node;
  manifest.devDependencies = node === undefined ? undefined : { node };
  writeFileSync(file, `${JSON.stringify(manifest, null, 2)}\n`);
}
