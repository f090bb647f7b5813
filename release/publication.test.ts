import assert from 'node:assert/strict';
import { test } from 'node:test';
import { billOfMaterials } from './bill-of-materials.ts';
import { checkTag } from './publication.ts';

const repository = 'https://example.com/owner/name';
const bare = { name: 'quorate', version: '1.0.0' };
const manifest = { ...bare, repository, publishedName: '@owner/quorate' };

test('a tag names the version or a prerelease of it', () => {
  for (const tag of ['v1.0.0', 'v1.0.0-rc.1', 'v1.0.0-beta.10']) checkTag(manifest, tag, repository);
  for (const tag of ['1.0.0', 'v1.0.1', 'v1.0.01', 'v1.0.1-rc.1', 'v1.0.0-', 'v1.0.0-rc.01']) {
    assert.throws(() => checkTag(manifest, tag, repository), /The tag must be v1\.0\.0 /, tag);
  }
});

test('the manifest must name the repository that publishes', () => {
  for (const wrong of [bare, { ...manifest, repository: 'https://example.com/Owner/name' }]) {
    assert.throws(() => checkTag(wrong, 'v1.0.0', repository), /Set "repository"/);
  }
});

test('the published name must be set, and must be a name', () => {
  const names = ['', '@owner', 'owner/quorate'].map((publishedName) => ({ ...manifest, publishedName }));
  for (const wrong of [{ ...bare, repository }, ...names]) {
    assert.throws(() => checkTag(wrong, 'v1.0.0', repository), /Set "publishedName"/);
  }
});

test('the CycloneDX file names the published package', () => {
  const { metadata } = JSON.parse(billOfMaterials({ ...manifest, license: 'Apache-2.0' }, []));
  assert.equal(metadata.component.purl, 'pkg:npm/%40owner/quorate@1.0.0');
});
