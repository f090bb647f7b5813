import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Manifest, releaseManifest } from './release-manifest.ts';
import { checkReleaseNumber, readHistory } from './release-number.ts';

/** Sets the version of all packages and of the chart. Running it again changes nothing. */

const root = join(import.meta.dirname, '..');
const usage = 'Usage: npm run release -- prepare VERSION, such as 1.3.0';

type RootManifest = Manifest & { readonly workspaces: readonly string[] };

function readManifest<Kind extends Manifest>(directory: string): Kind {
  return JSON.parse(readFileSync(join(root, directory, 'package.json'), 'utf8')) as Kind;
}

function writeManifest(directory: string, manifest: Manifest): void {
  writeFileSync(join(root, directory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
}

function main([version = '']: readonly string[]): void {
  if (!/^\d+\.\d+\.\d+(-[\w.]+)?$/.test(version)) throw new Error(usage);
  checkReleaseNumber(version, readHistory(root));
  const rootManifest = readManifest<RootManifest>('.');
  const { workspaces, repository } = rootManifest;
  for (const directory of [...workspaces, '.'])
    writeManifest(directory, releaseManifest(readManifest(directory), version));
  const chart = join(root, 'deploy/helm/quorate/Chart.yaml');
  writeFileSync(
    chart,
    readFileSync(chart, 'utf8').replaceAll(/^(version|appVersion): .*/gm, `$1: ${version}`),
  );
  execFileSync('npm', ['install', '--package-lock-only', '--ignore-scripts', '--no-audit', '--no-fund'], {
    cwd: root,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  console.log(`All packages have version ${version}. release/README.md says how to publish a release.`);
  if (repository === undefined) {
    console.log('Provenance needs the address of the repository: set "repository" in package.json first.');
  }
}

try {
  main(process.argv.slice(2));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
