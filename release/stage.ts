import { execSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { packedFiles, removeDeadLinks } from './manual.ts';

/**
 * Packs the built package in `source` into the folder `destination`, and returns the path of the file. It works on a
 * copy, so the checkout stays as it is whatever fails.
 */
export function packStaged(source: string, destination: string): string {
  const files = packedFiles(source);
  const staging = mkdtempSync(join(tmpdir(), 'quorate-pack-'));
  try {
    for (const name of files) cpSync(join(source, name), join(staging, name));
    removeDeadLinks(staging, files);
    stripManifest(staging);
    mkdirSync(destination, { recursive: true });
    // An npm that runs this script passes its own flags on, such as --workspaces and --json.
    const own = Object.entries(process.env).filter(([name]) => !/^npm_config_(?!cache$)/i.test(name));
    const env = { ...Object.fromEntries(own), npm_config_pack_destination: resolve(destination) };
    const name = execSync('npm pack --loglevel=error', { cwd: staging, env, encoding: 'utf8' });
    return resolve(destination, name.trim());
  } finally {
    rmSync(staging, { recursive: true });
  }
}

/** Rewrites the manifest of a copy for users. npm would warn them of the scripts, and Yarn of the workspaces. */
export function stripManifest(copy: string): void {
  const file = join(copy, 'package.json');
  const manifest = JSON.parse(readFileSync(file, 'utf8'));
  for (const field of ['scripts', 'workspaces', 'overrides', 'allowScripts']) delete manifest[field];
  // bin/pinned-node.js reads this version.
  const node = manifest.devDependencies?.node;
  manifest.devDependencies = node === undefined ? undefined : { node };
  // In the checkout, this would make `npm ci` on Node.js 20 warn of every package.
  manifest.engines ??= { node: '^22.18.0 || >=24' };
  writeFileSync(file, `${JSON.stringify(manifest, null, 2)}\n`);
}
