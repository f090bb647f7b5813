import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import manifest from '../package.json' with { type: 'json' };
import { root } from './root-package.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const remedy = `run "npm run release -- prepare ${manifest.version}"`;

/** A packed file, a Debian package, an image or an npm specifier with the number of a release. */
const numberedName = /\bquorate[-_:@]v?\d+\.\d+\.\d+/g;

test('the Helm chart has the current version', () => {
  const lines = read('deploy/helm/quorate/Chart.yaml').match(/^(?:version|appVersion): .*/gm);
  assert.deepEqual(lines, [`version: ${manifest.version}`, `appVersion: ${manifest.version}`], remedy);
});

test('every package has the current version, also in the lock file', () => {
  const { version, packages } = JSON.parse(read('package-lock.json'));
  assert.equal(version, manifest.version, remedy);
  const outdated = ['', ...manifest.workspaces].filter(
    (path) =>
      packages[path].version !== manifest.version ||
      JSON.parse(read(join(path, 'package.json'))).version !== manifest.version,
  );
  assert.deepEqual(outdated, [], remedy);
});

test('no page or deployment file names a file or an image by a version, which the next release would outdate', () => {
  // The changelog describes particular releases, so it keeps their numbers.
  const paths = globSync(
    [
      '{README,CONTRIBUTING,SECURITY}.md',
      'docs/README.md',
      'docs/{getting-started,guides,internals,operating,reference}/*.md',
      '{examples,release,packages/*}/README.md',
      'deploy/**/*.{md,yaml}',
    ],
    { cwd: root },
  );
  assert.ok(paths.includes(join('docs', 'getting-started', 'install.md')));
  const copies = paths.flatMap((path) =>
    (read(path).match(numberedName) ?? []).map((name) => `${path}: ${name}`),
  );
  assert.deepEqual(copies, [], 'write VERSION in place of the number');
});

test('the page on stability names every adapter, and the releases of BullMQ that the tests use', () => {
  const page = read('docs/reference/stability.md');
  const adapters = Object.entries(manifest.exports)
    .filter(([, target]) => JSON.stringify(target).includes('packages/adapters/'))
    .map(([subpath]) => `\`quorate${subpath.slice(1)}\``);
  const { devDependencies } = JSON.parse(read('packages/adapters/package.json'));
  const releases = ['bullmq', 'bullmq-oldest', 'bullmq-5'].map((name) =>
    devDependencies[name].replace('npm:bullmq@', ''),
  );
  assert.deepEqual(
    [...adapters, ...releases].filter((text) => !page.includes(text)),
    [],
  );
});
