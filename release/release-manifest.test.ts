import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Release, releaseManifest } from './release-manifest.ts';

const release: Release = { version: '0.2.0', names: new Set(['one', 'two']), repository: undefined };

test('versions of the repository stay in step, and others stay as they are', () => {
  const manifest = { name: 'one', version: '0.1.0', dependencies: { two: '0.1.0', pino: '10.4.0' } };
  const { version, dependencies } = releaseManifest(manifest, 'packages/one', release);
  assert.equal(version, '0.2.0');
  assert.deepEqual(dependencies, { two: '0.2.0', pino: '10.4.0' });
});

test('a public package can be published by a newcomer to npm, and names its repository if there is one', () => {
  const manifest = { name: 'one', version: '0.1.0' };
  const anonymous = releaseManifest(manifest, 'packages/one', release);
  assert.deepEqual(anonymous['publishConfig'], { access: 'public', provenance: true });
  assert.equal('repository' in anonymous, false);
  const named = releaseManifest(manifest, 'packages/one', {
    ...release,
    repository: 'https://example.com/a/b',
  });
  const repository = { type: 'git', url: 'git+https://example.com/a/b.git', directory: 'packages/one' };
  assert.deepEqual(named.repository, repository);
  assert.equal(named['bugs'], 'https://example.com/a/b/issues');
});

test('the root keeps the plain address of the repository, which the next run reads', () => {
  const repository = 'https://example.com/a/b';
  const manifest = { name: 'one', version: '0.1.0', repository };
  assert.equal(releaseManifest(manifest, '.', { ...release, repository }).repository, repository);
});

test('a private package gets nothing but the version', () => {
  const manifest = { name: 'one', version: '0.1.0', private: true };
  assert.deepEqual(releaseManifest(manifest, 'packages/one', release), { ...manifest, version: '0.2.0' });
});
